#include "server/api/consul/lists.hpp"

#include <xxhash.h>

#include <algorithm>
#include <set>
#include <utility>

#include "proto/consul/write.hpp"
#include "proto/model/ascii.hpp"
#include "proto/model/tags.hpp"
#include "server/api/consul/listed.hpp"
#include "server/api/http/content.hpp"

namespace muster::api::consul {
namespace {

using Kind = Question::Kind;
using muster::v1::JsonWriter;

/// A list of all services that takes longer than this gets a tenth of the time at most.
constexpr core::Monotonic cheap_encoding{20'000};
constexpr int time_per_encoding = 10;
/// Compressing more would keep heartbeats waiting.
constexpr std::size_t compressed_bytes_max = 4 << 20;

bool is_selected(const wire::Listed& listed, const Question& question) {
  const auto passes = [](const wire::Health& health) { return health.status == wire::passing; };
  return (!question.passing || std::ranges::all_of(listed.health, passes)) &&
         std::ranges::all_of(question.tags, [&](const auto& tag) { return model::has_tag(listed.service.tags, tag); });
}

/// What one service adds to the list of services or of checks, without the brackets around that.
std::string part_of_all(const Question& question, const core::ServiceView& service) {
  std::string text, name;
  std::set<std::string> tags;
  JsonWriter out(text);
  service.for_each([&](const core::EntryPtr& entry) {
    const wire::Listed listed = listed_of(*entry);
    if (question.kind == Kind::services) {
      if (name.empty()) name = listed.service.name;
      return tags.insert(listed.service.tags.begin(), listed.service.tags.end());
    }
    for (const wire::Health& health : listed.health)
      if (question.name == "any" || question.name == health.status) wire::write_health(out, listed.service, health);
  });
  if (question.kind == Kind::services) out.key(name).raw(model::tags_text(std::vector(tags.begin(), tags.end())));
  return text;
}

std::size_t bytes_of(const Answer& answer) {
  return answer.plain ? answer.plain->size() : 0;
}

}  // namespace

std::uint64_t index_seconds(core::WallMs wall_ms) {
  constexpr core::WallMs beginning_s = 1'767'225'600;
  return static_cast<std::uint64_t>(std::max<core::WallMs>(wall_ms / 1000 - beginning_s, 1));
}

std::shared_ptr<Answer> Lists::find(Question question) {
  if (const auto known = answers_.find(question); known != answers_.end()) return known->second;
  if (answers_.size() >= used_ + unused_max) make_room();
  auto answer = std::make_shared<Answer>(Answer{question});
  return answers_.emplace(std::move(question), std::move(answer)).first->second;
}

void Lists::make_room() {
  std::erase_if(answers_, [](const auto& item) { return item.second.use_count() == 1; });
  used_ = answers_.size();
  bytes_ = 0;
  for (const auto& [question, answer] : answers_) answer->plain = answer->compressed = nullptr;
}

bool Lists::refresh(Answer& answer) {
  const Question& question = answer.question;
  const bool of_one = question.is_of_one_service();
  const core::ServiceViewPtr service = of_one ? registry_.service(question.name) : nullptr;
  const std::uint64_t revision = !of_one ? registry_.core().revision() : service ? service->revision + 1 : 0;
  if (answer.plain && answer.revision == revision) return true;
  const core::Monotonic began = registry_.monotonic();
  if (answer.plain && began < answer.kept_until) return false;
  std::string text = of_one                         ? encode_service(question, service.get())
                     : question.kind <= Kind::state ? encode_all(question)
                                                    : encode_nodes(question);
  answer.revision = revision;
  const std::uint64_t hash = XXH3_64bits(text.data(), text.size());
  if (const core::Monotonic cost = registry_.monotonic() - began; !of_one && cost > cheap_encoding)
    answer.kept_until = began + cost * time_per_encoding;
  if (answer.plain && hash == answer.hash) return true;
  if (std::exchange(answer.hash, hash) != hash)
    answer.counter = std::max(answer.counter + 1, index_seconds(registry_.wall_ms()));
  if (bytes_ - bytes_of(answer) + text.size() > bytes_max) make_room();
  bytes_ += text.size() - bytes_of(answer);
  answer.plain = std::make_shared<const std::string>(std::move(text));
  answer.compressed = nullptr;
  return true;
}

Response Lists::response(Answer& answer, bool accepts_gzip) {
  Response out;
  out.content_type = json_type;
  const std::size_t size = answer.plain->size();
  const bool compresses = accepts_gzip && size >= gzip_bytes_min && size <= compressed_bytes_max;
  if (compresses && !answer.compressed) answer.compressed = std::make_shared<const std::string>(gzip(*answer.plain));
  const auto& body = compresses ? answer.compressed : answer.plain;
  out.header_lines = compresses ? "Vary: Accept-Encoding\r\nContent-Encoding: gzip\r\n" : "Vary: Accept-Encoding\r\n";
  out.shared.push_back({body, *body});
  return out;
}

std::string Lists::encode_service(const Question& question, const core::ServiceView* service) const {
  std::string text;
  JsonWriter out(text);
  out.open_array();
  if (service != nullptr)
    service->for_each([&](const core::EntryPtr& entry) {
      const wire::Listed listed = listed_of(*entry);
      if (!is_selected(listed, question)) return;
      if (question.kind == Kind::health) return wire::write_health_entry(out, listed, settings_.datacenter);
      if (question.kind == Kind::catalog) return wire::write_catalog_entry(out, listed, settings_.datacenter);
      for (const wire::Health& health : listed.health) wire::write_health(out, listed.service, health);
    });
  out.close_array();
  return text;
}

/// Programs follow the list of services and that of all checks. So the view of each service keeps its parts of them.
std::string Lists::encode_all(const Question& question) const {
  const bool is_object = question.kind == Kind::services, is_kept = is_object || question.name == "any";
  const std::size_t slot = slots_[is_object ? 0 : 1];
  std::string text = is_object ? "{" : "[";
  for (const core::ServiceSummary& summary : core::in_order(*registry_.services())) {
    const core::ServiceViewPtr service = registry_.service(*summary.name);
    core::Bodies::Value value = is_kept ? service->bodies.find(slot) : nullptr;
    if (!value) value = std::make_shared<const std::string>(part_of_all(question, *service));
    if (is_kept) service->bodies.put(slot, value);
    const auto& part = *static_cast<const std::string*>(value.get());
    text.append(text.size() > 1 && !part.empty() ? "," : "").append(part);
  }
  text += is_object ? '}' : ']';
  return text;
}

/// A node is an address that instances have.
std::string Lists::encode_nodes(const Question& question) const {
  const bool wants_all = question.kind == Kind::nodes;
  std::map<std::string, wire::Listed> found;  // by address if all are wanted, else by id
  model::PayloadView payload;
  const core::RegistryViewPtr all = registry_.registry();
  for (const core::SegmentPtr& segment : all->segments) {
    for (const core::EntryPtr& entry : segment->entries) {
      model::unpack(*entry->record.registration->payload, payload);
      const auto is_wanted = [&](std::string_view name) { return model::equal_ignoring_case(name, question.name); };
      if (!wants_all && !is_wanted(payload.address) && !is_wanted(payload.host_name)) continue;
      wire::Listed listed = listed_of(*entry);
      if (!wants_all && !is_wanted(listed.service.address)) continue;
      std::string key = wants_all ? listed.service.address : listed.service.id;
      if (!wants_all && found.contains(key)) key.insert(0, *entry->service + "/");
      found.emplace(std::move(key), std::move(listed));
    }
  }
  std::string text;
  JsonWriter out(text);
  if (question.kind == Kind::node) {
    if (found.empty()) return "null";
    wire::write_node(out.open_object().key("Node"), found.begin()->second, settings_.datacenter);
    out.key("Services").open_object();
    for (const auto& [id, listed] : found) wire::write_service(out.key(id), listed.service, settings_.datacenter);
    out.close_object().close_object();
    return text;
  }
  out.open_array();
  for (const auto& [key, listed] : found) {
    if (wants_all)
      wire::write_node(out, listed, settings_.datacenter);
    else
      for (const wire::Health& health : listed.health) wire::write_health(out, listed.service, health);
  }
  out.close_array();
  return text;
}

}  // namespace muster::api::consul
