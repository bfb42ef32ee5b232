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
      ++newly_ended_;
    }
  }
  if (!ended_.empty()) subscription_->wake_at(registry_.monotonic());
}

void Agents::on_time() {
  const core::Node& core = registry_.core();
  // It looks past more records than have ended, so that forgotten ones cannot pile up behind those that the core keeps.
  constexpr std::size_t passed_per_ended = 3;
  std::size_t to_pass = std::min(1 + passed_per_ended * std::exchange(newly_ended_, 0), ended_.size());
  for (; !ended_.empty() && to_pass > 0; ended_.pop_front()) {
    if (core.ended(ended_.front())) {
      ended_.push_back(ended_.front());
      --to_pass;
    } else if (!core.instance(ended_.front()).entry) {
      remove(ended_.front());
    }
  }
}

void Agents::add(const core::Entry& entry) {
  if (!entry.record.registration || !core::is_checked(entry.record)) return;
  const wire::Service service = registered_service(entry);
  remove(entry.key());
  if (service.agent.empty()) return;
  std::set<Name> names{{By::agent, service.agent}, {By::service_id, service.id}, {By::service_id, entry.id}};
  if (!service.loopback.empty()) names.emplace(By::loopback, service.loopback);
  names.emplace(By::node, model::to_lower(service.node_name()));
  for (const model::Check& check : service.checks) names.emplace(By::check_id, check.id);
  auto& [key, places] = *names_.try_emplace(entry.key()).first;
  places.reserve(names.size());
  for (const Name& name : names) {
    places.push_back(keys_.try_emplace(name).first);
    places.back()->second.insert(key);
  }
}

void Agents::remove(const core::Key& key) {
  const auto known = names_.extract(key);
  if (!known) return;
  for (const KeysByName::iterator& place : known.mapped()) {
    place->second.erase(key);
    if (place->second.empty()) keys_.erase(place);
  }
}

const Agents::Keys& Agents::keys(By by, const std::string& name) const {
  static const Keys none;
  const auto found = keys_.find({by, name});
  return found == keys_.end() ? none : found->second;
}

std::set<core::Key> Agents::keys(By by, const std::string& name, std::initializer_list<Name> others) const {
  std::set<core::Key> out;
  for (const Name& other : others) {
    const auto *fewer = &keys(by, name), *more = &keys(other.first, other.second);
    if (fewer->size() > more->size()) std::swap(fewer, more);
    for (const core::Key& key : *fewer)
      if (more->contains(key)) out.insert(key);
  }
  return out;
}

std::vector<core::Key> Agents::own_keys(const Exchange& exchange) const {
  const Keys& of_host = keys(By::agent, exchange.host);
  std::vector<core::Key> out(of_host.begin(), of_host.end());
  if (const std::string& address = exchange.request.caller->address; address != exchange.host)
    for (const core::Key& key : keys(By::agent, address)) out.push_back(key);
  return out;
}

std::size_t Agents::own_count(const Exchange& exchange) const {
  const std::string& address = exchange.request.caller->address;
  return keys(By::agent, exchange.host).size() + (address == exchange.host ? 0 : keys(By::agent, address).size());
}

std::vector<Agents::Name> Agents::names_of_caller(const Exchange& exchange) const {
  const std::string& address = exchange.request.caller->address;
  std::vector<Name> out{{By::agent, exchange.host}};
  if (address != exchange.host) out.emplace_back(By::agent, address);
  // The node's host may have got another address. Without peers, there is only one loopback.
  if (is_localhost(address) && registry_.core().refill().single) out.emplace_back(By::loopback, address);
  return out;
}

Agents::Match Agents::choose(By by, const std::string& id, const Exchange& exchange,
                             const IsAllowed& is_allowed) const {
  for (const Name& caller : names_of_caller(exchange)) {
    std::set<core::Key> own = keys(by, id, {caller});
    std::erase_if(own, std::not_fn(is_allowed));
    if (!own.empty()) return choose_own(own, caller.second);
  }
  const core::Node& core = registry_.core();
  Match out;
  std::size_t count = 0;
  for (const core::Key& key : keys(by, id)) {
    if (!is_allowed(key)) continue;
    const core::EntryPtr entry = core.instance(key).entry;
    if (entry) out.entry = entry;
    if (entry || core.ended(key)) ++count;
    if (out.entry && count > 1) return {.entry = nullptr, .is_ambiguous = true};
  }
  return out;
}

Agents::Match Agents::choose_own(const std::set<core::Key>& own, const std::string& caller) const {
  const auto incarnation_of = [](const core::Entry& entry) { return entry.record.registration->incarnation; };
  core::EntryPtr last, at_caller;
  std::size_t count = 0;
  for (const core::Key& key : own) {
    const core::EntryPtr entry = registry_.core().instance(key).entry;
    if (!entry) continue;
    // In Consul, a check's id belongs to the service of the host that has registered it last.
    if (key.id.ends_with("@" + caller) && (!at_caller || incarnation_of(*entry) > incarnation_of(*at_caller)))
      at_caller = entry;
    last = entry;
    ++count;
  }
  if (at_caller) return {at_caller, true};
  return {count > 1 ? nullptr : last, true, count > 1};
}

}  // namespace muster::api::consul
