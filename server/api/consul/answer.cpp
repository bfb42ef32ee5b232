#include "server/api/consul/answer.hpp"

#include <algorithm>
#include <cstddef>
#include <new>
#include <set>
#include <utility>

#include "proto/consul/index.hpp"
#include "proto/consul/list_hash.hpp"
#include "proto/consul/write.hpp"
#include "proto/model/ascii.hpp"
#include "proto/model/sorting.hpp"
#include "proto/model/tags.hpp"
#include "server/api/consul/listed.hpp"
#include "server/api/http/content.hpp"

namespace muster::api::consul {
namespace {

using Kind = Question::Kind;
using muster::v1::JsonWriter;
using Items = std::vector<const ListPart::Item*>;

void write_services(const Items& items, JsonWriter& out) {
  out.open_object();
  for (std::size_t at = 0; at < items.size();) {
    const ListPart::Item& first = *items[at];
    std::set<std::string> tags;
    for (; at < items.size() && items[at]->service == first.service; ++at)
      tags.insert(items[at]->tags.begin(), items[at]->tags.end());
    out.key(first.key).raw(model::tags_text(std::vector(tags.begin(), tags.end())));
  }
  out.close_object();
}

void write_nodes(Items items, JsonWriter& out) {
  model::stable_sort(items, [](const auto* a, const auto* b) { return a->key < b->key; });
  out.open_array();
  for (std::size_t at = 0; at < items.size(); ++at)
    if (at == 0 || items[at - 1]->key != items[at]->key) out.raw(items[at]->text);
  out.close_array();
}

/// An agent has one instance for each id.
Items first_of_each_id(Items items) {
  model::stable_sort(items, [](const auto* a, const auto* b) { return a->service_id < b->service_id; });
  Items out;
  for (const ListPart::Item* item : items)
    if (out.empty() || out.back()->service_id != item->service_id ||
        (out.back()->service == item->service && out.back()->address == item->address))
      out.push_back(item);
  return out;
}

/// Ids repeat on other hosts and in other services, but the keys of an object must differ.
void write_by_id(const Items& items, bool of_many_hosts, JsonWriter& out) {
  std::set<std::string> used;
  out.open_object();
  for (const ListPart::Item* item : items) {
    std::string key = item->key;
    if (of_many_hosts && used.contains(key)) key.append("@").append(item->address);
    while (!used.insert(key).second) key.insert(0, model::to_lower(item->service) + "/");
    out.key(key).raw(item->text);
  }
  out.close_object();
}

std::string with_node(const ListSource& source, std::string_view services) {
  if (source.segments.empty()) return source.question.kind == Kind::node ? "null" : R"({"Node":null,"Services":null})";
  std::string text;
  JsonWriter out(text);
  wire::write_node(out.open_object().key("Node"), listed_of(*source.segments.front()->entries.front()),
                   source.datacenter);
  out.key("Services").raw(services).close_object();
  return text;
}

using Pieces = std::vector<std::string_view>;

std::size_t size_of_pieces(const Pieces& pieces) {
  std::size_t size = 0;
  for (const std::string_view piece : pieces) size += piece.size();
  return size;
}

std::string joined_pieces(const Pieces& pieces) {
  std::string text;
  text.reserve(size_of_pieces(pieces));
  for (const std::string_view piece : pieces) text += piece;
  return text;
}

/// Compressing needs up to two more copies of the body. If a memory limit has no room for those, it is sent as it is.
std::string compressed_or_empty(const Pieces& pieces) {
  try {
    return pieces.size() == 1 ? gzip(pieces.front()) : gzip(joined_pieces(pieces));
  } catch (const std::bad_alloc&) {
    return {};
  }
}

}  // namespace

Answer::Answer(const ListSource& source, const Answer* last, std::uint64_t now_s)
    : has_instances(!source.segments.empty()) {
  if (last != nullptr) shares = last->shares;
  encode_parts(source, last != nullptr ? &last->parts : nullptr);
  WeightSummary weights;
  for (const auto& part : parts) weights.add(part->weights);
  if (std::exchange(shares, weights.shares()) != weights.shares()) encode_parts(source, nullptr);
  join_parts(source);
  if (plain.empty()) plain = {text};

  hash = wire::hash_of_list(plain);
  for (const auto& part : parts) {
    hash += part->definitions;
    bytes += part->bytes;
    worst_status = worse_status(worst_status, part->worst_status);
  }
  if (last != nullptr && last->hash == hash) {
    counter = last->counter;
    has_collided = last->has_collided;
    compressed = last->compressed;
  } else {
    counter = std::max(last != nullptr ? last->counter + 1 : 0, now_s);
    has_collided = last != nullptr && wire::Index::collide(last->hash, hash);
    sent_bytes = size_of_pieces(plain);
    if (sent_bytes >= gzip_bytes_min) compressed = compressed_or_empty(plain);
  }
  bytes += sizeof(Answer) + parts.bytes() + text.capacity() + compressed.size();
}

void Answer::encode_parts(const ListSource& source, const SegmentParts<ListPart>* known) {
  PartEncoder encoder(source, shares);
  parts = {encoder.segments(), known, [&](const core::Segment& segment) { return encoder.encode(segment); },
           [&](const ListPart& part) { return encoder.is_valid(part); }};
}

/// Lists the pieces of a long array in `plain`, and writes any other body to `text`.
void Answer::join_parts(const ListSource& source) {
  const Kind kind = source.question.kind;
  Items items;
  for (const auto& part : parts)
    for (const ListPart::Item& item : part->items) items.push_back(&item);
  JsonWriter out(text);
  if (kind == Kind::services) {
    write_services(items, out);
  } else if (kind == Kind::nodes || kind == Kind::members) {
    write_nodes(std::move(items), out);
  } else if (kind == Kind::agent_service || kind == Kind::agent_services || kind == Kind::agent_checks ||
             kind == Kind::node) {
    write_by_id(source.question.agents.empty() ? items : first_of_each_id(items), kind != Kind::node, out);
  } else {
    for (const auto& part : parts)
      if (!part->elements.empty()) plain.insert(plain.end(), {plain.empty() ? "[" : ",", part->elements});
    plain.emplace_back(plain.empty() ? "[]" : "]");
    if (kind == Kind::node_services || size_of_pieces(plain) < gzip_bytes_min)
      text = joined_pieces(std::exchange(plain, {}));
  }
  if (kind == Kind::node || kind == Kind::node_services) text = with_node(source, text);
}

Response answer_response(const AnswerPtr& answer, bool accepts_gzip, std::uint64_t index) {
  Response out;
  out.content_type = json_type;
  out.header_lines.reserve(160);
  out.header_lines =
      "Vary: Accept-Encoding\r\nX-Consul-KnownLeader: true\r\nX-Consul-LastContact: 0\r\nX-Consul-Index: ";
  out.header_lines.append(std::to_string(index)).append("\r\n");
  if (accepts_gzip && !answer->compressed.empty()) {
    out.header_lines += "Content-Encoding: gzip\r\n";
    out.shared.push_back({nullptr, answer->compressed});
  } else {
    out.shared.reserve(answer->plain.size());
    for (const std::string_view piece : answer->plain) out.shared.push_back({nullptr, piece});
  }
  out.shared.front().owner = answer;
  return out;
}

}  // namespace muster::api::consul
