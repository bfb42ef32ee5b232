#include "server/api/consul/lists.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include <map>

#include "proto/consul/index.hpp"
#include "proto/consul/mapping.hpp"
#include "proto/model/ascii.hpp"
#include "server/api/consul/listed.hpp"
#include "server/core/values/record.hpp"

namespace muster::api::consul {
namespace {

constexpr EncodingCost cost_of_listed = loop_cost_max / std::int64_t{Lists::loop_instances_max};
/// A client that polls without an index sees that of a list grow when the list is forgotten.
constexpr std::chrono::minutes answer_idle_max{5};

/// One of them is the name of its node.
void possible_node_names(const core::Entry& entry, const std::function<void(std::string_view)>& add) {
  thread_local model::PayloadView payload;
  if (!model::unpack(*entry.record.registration->payload, payload)) return;
  add(model::to_lower(payload.address));
  if (payload.host_name != payload.address) add(model::to_lower(payload.host_name));
  if (const auto node = core::registered_value(payload, wire::node_key)) add(model::to_lower(*node));
}

Segments as_segments(core::ListView instances) {
  if (instances.empty()) return {};
  auto segment = std::make_shared<core::Segment>();
  segment->entries = std::move(instances);
  return {std::move(segment)};
}

/// Ordered by their ids.
Segments instances_of_node(const core::ListView& candidates, const Question& question) {
  std::multimap<std::string, core::EntryPtr> by_id;
  for (const core::EntryPtr& entry : candidates) {
    if (!question.readable.shows(*entry->service)) continue;
    if (const wire::Service service = registered_service(*entry);
        model::equal_ignoring_case(service.node_name(), question.name))
      by_id.emplace(service.id, entry);
  }
  core::ListView out;
  for (const auto& [id, entry] : by_id) out.push_back(entry);
  return as_segments(std::move(out));
}

}  // namespace

Lists::Lists(Registry& registry, Background& background, const Settings& settings, std::size_t slot)
    : registry_(registry),
      settings_(settings),
      nodes_(slot, possible_node_names),
      cache_(registry, background, answer_idle_max) {}

ListState Lists::state_of(const Question& question) const {
  if (!question.is_of_one_service()) return {.numbers = {registry_.core().revision()}};
  const core::ServiceViewPtr view = service(question.name);
  return view ? ListState{.numbers = {view->revision + 1, view->hash.low}} : ListState{};
}

Encoding Lists::encoding_of(const Question& question) {
  ListSource source{question, {}, settings_.datacenter};
  std::optional<InstanceIndex> nodes;  // if the encoding must find the instances of a node itself
  if (question.is_of_one_service()) {
    source.segments = segments_of(service(question.name));
  } else {
    const core::RegistryViewPtr all = source.registry = registry_.registry();
    source.uses_aliases = settings_.alias_odd_names;
    if (question.kind < Question::Kind::node) {
      source.segments = all->segments;
    } else if (nodes_.cost(all, all->segments) > loop_cost_max) {
      nodes = nodes_;
    } else {
      const core::ListView found = nodes_.find(all, all->segments, question.name, loop_instances_max);
      if (found.size() < loop_instances_max)
        source.segments = instances_of_node(found, question);
      else
        nodes = nodes_;
    }
  }
  const EncodingCost cost = nodes ? EncodingCost::max() : encoding_cost(source.segments, cost_of_listed);
  auto make = [from = std::move(source), nodes,
               now_s = wire::index_seconds(registry_.wall_ms())](const ListPtr& earlier) mutable {
    const std::string& name = from.question.name;
    if (nodes)
      from.segments = instances_of_node(nodes->find(from.registry, from.registry->segments, name), from.question);
    return std::make_shared<const Answer>(from, static_cast<const Answer*>(earlier.get()), now_s);
  };
  return {cost, std::move(make), ListPriority::essential};
}

void Lists::read(const Question& question, const std::string& key, LiveList::Done done) {
  cache_.at(key)->read(state_of(question), [&] { return encoding_of(question); }, std::move(done));
}

LiveList::Followed Lists::follow(const Question& question, const std::string& key, core::Monotonic since,
                                 const std::shared_ptr<WatchGroup>& group, const std::optional<ListState>& known) {
  return cache_.at(key)->follow(state_of(question), [&] { return encoding_of(question); }, since, group, known);
}

AnswerPtr Lists::encode(Question question, core::ListView instances) const {
  return std::make_shared<const Answer>(
      ListSource{std::move(question), as_segments(std::move(instances)), settings_.datacenter}, nullptr, 0);
}

}  // namespace muster::api::consul
