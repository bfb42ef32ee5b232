#include "server/api/consul/unknown_removals.hpp"

#include <xxhash.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "proto/consul/mapping.hpp"
#include "server/api/consul/listed.hpp"
#include "server/api/http/reserved_services.hpp"
#include "server/core/base/hybrid_clock.hpp"
#include "server/core/values/owner_writes.hpp"
#include "server/core/values/registration_parts.hpp"

namespace muster::api::consul {

bool has_id_of_its_host(const core::Entry& entry) {
  const wire::Service service = registered_service(entry);
  return wire::has_default_id(service) &&
         (is_localhost(service.address) ||
          service.agent == model::addresses_in(*entry.record.registration->payload).address);
}

UnknownRemovals::UnknownRemovals(Registry& registry, const Access& access, const Agents& agents)
    : registry_(registry), access_(access), agents_(agents), subscription_(registry.subscribe(*this, nullptr)) {
  const core::RegistryViewPtr restored = registry.registry();
  for (const core::SegmentPtr& segment : restored->segments)
    for (const core::EntryPtr& entry : segment->entries)
      if (core::is_checked(entry->record)) changed_.insert(entry->key());
  subscription_->wake_at(registry_.monotonic());
}

/// The form is stored. It has a hash, since the request's id may be no valid one.
core::Key UnknownRemovals::key_of(Agents::By by, const std::string& id, const std::string& agent) {
  const std::string text = agent + " " + id;
  return {consul_notes_service,
          (by == Agents::By::check_id ? "check-" : "service-") + std::to_string(XXH3_64bits(text.data(), text.size()))};
}

std::array<core::Key, 2> UnknownRemovals::keys_of_team(Agents::By by, const std::string& id, const std::string& agent,
                                                       const std::string& identity) {
  const core::Key key = key_of(by, id, agent);
  return {core::Key{key.service, key.id + "-team"}, core::Key{key.service, key.id + "-by-" + identity}};
}

/// The time of the last request for this id by a caller that may change the service, or 0.
core::Incarnation UnknownRemovals::asked_ms(Agents::By by, const std::string& id, const std::string& agent,
                                            const std::string& service) const {
  const core::Node& node = registry_.core();
  core::Incarnation out = node.removed_ms(key_of(by, id, agent));
  if (access_.has_tokens() && node.removed_ms(keys_of_team(by, id, agent, {})[0]) > out)
    for (const std::string& identity : access_.authors_of(service))
      out = std::max(out, node.removed_ms(keys_of_team(by, id, agent, identity)[1]));
  return out;
}

void UnknownRemovals::on_changes(const std::vector<core::Change>& changes) {
  for (const core::Change& change : changes)
    if (change.entry->record.registration && core::is_checked(change.entry->record))
      changed_.insert(change.entry->key());
  if (!changed_.empty()) subscription_->wake_at(registry_.monotonic());
}

void UnknownRemovals::on_time() {
  if (!registry_.ready() && !changed_.empty())
    return subscription_->wake_at(registry_.monotonic() + std::chrono::milliseconds(100));
  for (const core::Key& key : std::exchange(changed_, {}))
    if (const core::EntryPtr entry = registry_.core().instance(key).entry) apply_to(*entry);
}

void UnknownRemovals::apply_to(const core::Entry& entry) {
  const wire::Service service = registered_service(entry);
  if (service.agent.empty()) return;
  const auto removed_ms = [&](Agents::By by, const std::string& id) {
    const core::Incarnation by_own_host = asked_ms(by, id, service.agent, *entry.service),
                            by_any = asked_ms(by, id, "", *entry.service);
    const bool means_it =
        by_any > by_own_host && (id == entry.id || !has_id_of_its_host(entry)) && agents_.keys(by, id).size() == 1;
    return means_it ? by_any : by_own_host;
  };
  const auto ignore = [](const core::Outcome&) {};

  const core::Incarnation service_ms =
      std::max(removed_ms(Agents::By::service_id, service.id), removed_ms(Agents::By::service_id, entry.id));
  if (service_ms > core::HybridClock::physical_ms(core::owners_version(entry.record))) {
    registry_.execute(nullptr, core::Cancel{.key = entry.key(), .as_of_ms = service_ms}, ignore);
    if (is_in_maintenance(entry.record)) registry_.execute(nullptr, core::ClearOverride{entry.key()}, ignore);
    return;
  }
  for (const model::Check& check : service.checks) {
    const core::Incarnation check_ms = removed_ms(Agents::By::check_id, check.id);
    if (check_ms == 0 || check_ms <= core::HybridClock::physical_ms(core::version_of_check(entry.record, check.id)))
      continue;
    core::Register command{entry.key(),
                           model::with_check(*entry.record.registration->payload, model::stored_check({}))};
    command.check_edit =
        std::make_shared<const core::CheckEdit>(core::CheckEdit{{check.id}, /*only_checks=*/true, check_ms});
    registry_.execute(nullptr, std::move(command), ignore);
  }
}

}  // namespace muster::api::consul
