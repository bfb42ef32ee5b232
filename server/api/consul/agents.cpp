#include "server/api/consul/agents.hpp"

#include <algorithm>

#include "proto/model/ascii.hpp"
#include "server/api/consul/listed.hpp"
#include "server/core/values/checked_record.hpp"

namespace muster::api::consul {

Agents::Agents(Registry& registry) : registry_(registry), subscription_(registry.subscribe(*this, nullptr)) {
  const core::RegistryViewPtr restored = registry.registry();
  for (const core::SegmentPtr& segment : restored->segments)
    for (const core::EntryPtr& entry : segment->entries) add(*entry);
  for (const core::EntryPtr& entry : registry.core().all_ended()) {
    add(*entry);
    if (names_.contains(entry->key())) ended_.push_back(entry->key());
  }
}

void Agents::on_changes(const std::vector<core::Change>& changes) {
  for (const core::Change& change : changes) {
    const core::Entry& entry = *change.entry;
    if (entry.action != core::Action::deleted) {
      if (change.earlier && core::is_checked(change.earlier->record)) remove(entry.key());
      add(entry);
    } else if (!names_.empty() && names_.contains(entry.key())) {
      ended_.push_back(entry.key());
    }
  }
  if (!ended_.empty()) subscription_->wake_at(registry_.monotonic());
}

void Agents::on_time() {
  const core::Node& core = registry_.core();
  for (; !ended_.empty() && !core.ended(ended_.front()); ended_.pop_front())
    if (!core.instance(ended_.front()).entry) remove(ended_.front());
  // A drain can keep a record for a year, and must not hold up the others.
  if (!ended_.empty()) {
    ended_.push_back(ended_.front());
    ended_.pop_front();
  }
}

void Agents::add(const core::Entry& entry) {
  if (!entry.record.registration || !core::is_checked(entry.record)) return;
  const wire::Service service = registered_service(entry);
  remove(entry.key());
  if (service.agent.empty()) return;
  std::set<Name>& names = names_[entry.key()];
  names = {{By::agent, service.agent}, {By::service_id, service.id}, {By::service_id, entry.id}};
  if (!service.loopback.empty()) names.emplace(By::loopback, service.loopback);
  names.emplace(By::node, model::to_lower(service.node_name()));
  if (is_in_maintenance(entry.record, host_maintenance_prefix)) names.emplace(By::agent_in_maintenance, service.agent);
  for (const model::Check& check : service.checks) names.emplace(By::check_id, check.id);
  for (const Name& name : names) keys_[name].insert(entry.key());
}

void Agents::remove(const core::Key& key) {
  const auto known = names_.extract(key);
  if (!known) return;
  for (const Name& name : known.mapped()) {
    const auto place = keys_.find(name);
    place->second.erase(key);
    if (place->second.empty()) keys_.erase(place);
  }
}

std::vector<core::Key> Agents::keys(By by, const std::string& name) const {
  const auto found = keys_.find({by, name});
  return found == keys_.end() ? std::vector<core::Key>() : std::vector(found->second.begin(), found->second.end());
}

std::vector<core::Key> Agents::own_keys(const Exchange& exchange) const {
  std::vector<core::Key> out = keys(By::agent, exchange.host);
  if (const std::string& address = exchange.request.caller->address; address != exchange.host)
    for (const core::Key& key : keys(By::agent, address)) out.push_back(key);
  return out;
}

Agents::Match Agents::choose(const std::vector<core::Key>& candidates, const Exchange& exchange) const {
  const std::string& address = exchange.request.caller->address;
  Match match = choose_for(candidates, {By::agent, exchange.host});
  if (!match.is_own && address != exchange.host) match = choose_for(candidates, {By::agent, address});
  // The node's host may have got another address. Without peers, there is only one loopback.
  if (!match.is_own && is_localhost(address) && registry_.core().refill().single)
    match = choose_for(candidates, {By::loopback, address});
  return match;
}

Agents::Match Agents::choose_for(const std::vector<core::Key>& candidates, const Name& agent) const {
  const core::Node& core = registry_.core();
  const std::string& caller = agent.second;
  const auto is_own = [&](const core::Key& key) { return names_.at(key).contains(agent); };
  Match out{.entry = nullptr, .is_own = std::ranges::any_of(candidates, is_own)};
  const auto incarnation_of = [](const core::Entry& entry) { return entry.record.registration->incarnation; };
  core::EntryPtr at_caller;
  std::size_t count = 0;
  for (const core::Key& key : candidates) {
    if (out.is_own && !is_own(key)) continue;
    const core::EntryPtr entry = core.instance(key).entry;
    // In Consul, a check's id belongs to the service of the host that has registered it last.
    const bool is_at_caller = entry && out.is_own && key.id.ends_with("@" + caller);
    if (is_at_caller && (!at_caller || incarnation_of(*entry) > incarnation_of(*at_caller))) at_caller = entry;
    if (entry) out.entry = entry;
    if (entry || (!out.is_own && core.ended(key))) ++count;
  }
  if (at_caller) return {at_caller, true};
  out.is_ambiguous = out.entry && count > 1;
  if (out.is_ambiguous) out.entry = nullptr;
  return out;
}

}  // namespace muster::api::consul
