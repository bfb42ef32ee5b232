#include "server/api/consul/maintained_hosts.hpp"

#include <utility>

#include "server/api/consul/listed.hpp"
#include "server/core/encoding/drain_ledger.hpp"
#include "server/core/encoding/override_texts.hpp"

namespace muster::api::consul {
namespace {

/// After this many instances, further hosts wait for the next review.
constexpr std::size_t reviewed_instances_max = 2'000;

/// Under a memory limit the core may forget the registration of an instance that has left. Then the address in its key
/// stands for its agent.
std::string agent_of_absent(const core::Key& key, const std::map<std::string, core::EntryPtr>& ended_by_id) {
  const auto found = ended_by_id.find(key.id);
  return found != ended_by_id.end() ? registered_service(*found->second).agent : core::Maintenance::host_in_id(key);
}

}  // namespace

MaintainedHosts::MaintainedHosts(Registry& registry, const Access& access, const Agents& agents)
    : registry_(registry),
      access_(access),
      agents_(agents),
      corrector_(registry,
                 {.selects = [this](const core::Entry& entry, auto /*cause*/) { return follow(entry), false; },
                  .review = [this] { return review_some(); },
                  .needs_whole_registry = true}) {}

core::Maintenance MaintainedHosts::of_host(const std::string& agent, const std::string& service) {
  if (!has_read_when_ready_ || registry_.core().orphaned(core::holder_of_maintenance(agent))) read_absent();
  const auto host = hosts_.find(agent);
  return host == hosts_.end() ? core::Maintenance{} : inherited(shared_on(agent, host->second), service);
}

MaintainedHosts::Shared MaintainedHosts::shared_on(const std::string& agent, const Host& host) const {
  const core::Node& node = registry_.core();
  Shared out{agent};
  const Agents::Keys& all = agents_.keys(Agents::By::agent, agent);
  for (const core::Key& key : host.live)
    if (const core::EntryPtr entry = node.instance(key).entry;
        entry && all.contains(key) && share(key, core::Maintenance::of(entry->record), out))
      return out;
  for (const auto& [key, as_last_read] : host.absent) {
    const core::EntryPtr entry = node.orphaned(key);
    if (!entry) continue;
    const core::Maintenance own = core::Maintenance::of(entry->record);
    // An old drain without a stored request may be one whose end 0.4.0 has lost.
    if ((node.ended(key) || key == core::holder_of_maintenance(agent) ||
         last_request_ms({agent, /*begins=*/true}, key.service, own.by) != 0) &&
        share(key, own, out))
      break;
  }
  return out;
}

std::map<core::Key, core::Maintenance> MaintainedHosts::absent_of(const std::string& agent) {
  read_absent();
  return hosts_.contains(agent) ? hosts_.at(agent).absent : Host().absent;
}

void MaintainedHosts::follow(const core::Entry& entry) {
  if (!entry.record.override_ || !entry.record.registration || !core::is_checked(entry.record)) return;
  const core::Maintenance maintenance = core::Maintenance::of(entry.record);
  if (!maintenance) return;
  Host& host = hosts_[registered_service(entry).agent];
  host.with_both.erase(entry.key());
  if (core::is_live(entry.record) && maintenance.of_host && maintenance.of_instance)
    host.with_both.emplace(entry.key(), maintenance);
  if (core::is_live(entry.record))
    host.live.insert(entry.key());
  else if (maintenance.of_host && registry_.core().orphaned(entry.key()))
    host.absent[entry.key()] = maintenance;
}

/// The core reports no change of a drain whose instance has left, so this reads them all.
void MaintainedHosts::read_absent() {
  has_read_when_ready_ = registry_.ready();
  const std::uint64_t revision = registry_.core().orphaned_overrides_revision();
  if (std::exchange(read_revision_, revision) == revision) return;
  std::map<core::Key, Host*> known;
  for (auto& [agent, host] : hosts_)
    for (const auto& [key, maintenance] : std::exchange(host.absent, {})) known[key] = &host;
  std::map<std::string, std::map<std::string, core::EntryPtr>> ended_by_service;
  for (const core::OrphanedOverride& orphan : registry_.orphaned_overrides()) {
    const auto maintenance = core::Maintenance::of(orphan.as_record());
    if (!maintenance.of_host) continue;
    Host*& host = known[orphan.key];
    if (host == nullptr) {
      const auto [ended, is_first] = ended_by_service.try_emplace(orphan.key.service);
      if (is_first)
        for (const core::EntryPtr& entry : registry_.core().ended_instances(orphan.key.service, SIZE_MAX))
          if (core::override_value(entry->record)) ended->second[entry->id] = entry;
      host = &hosts_[agent_of_absent(orphan.key, ended->second)];
    }
    host->absent[orphan.key] = maintenance;
  }
}

Corrector::Commands MaintainedHosts::review_some() {
  read_absent();
  Corrector::Commands corrections;
  auto host = hosts_.lower_bound(next_agent_);
  for (std::size_t reviewed = 0; host != hosts_.end() && reviewed < reviewed_instances_max;) {
    reviewed += review(host->first, host->second, corrections);
    host = host->second.live.empty() && host->second.absent.empty() ? hosts_.erase(host) : std::next(host);
  }
  next_agent_ = host == hosts_.end() ? std::string() : host->first;
  return corrections;
}

/// Both kinds share one drain. So a node that ends the maintenance of the host removes that of the instance too, if it
/// has not heard of it yet. The nodes that have seen it write it again.
void MaintainedHosts::keep_own_maintenance(const std::string& agent, Host& host,
                                           Corrector::Commands& corrections) const {
  std::erase_if(host.with_both, [&](const auto& item) {
    const auto& [key, seen] = item;
    const core::EntryPtr entry = registry_.core().instance(key).entry;
    if (!entry || !host.live.contains(key)) return true;
    if (core::Maintenance::of(entry->record)) return false;
    const auto removal = core::unowned_override(entry->record);
    const bool is_operators = removal && (removal->value || core::ends_all_drains(*removal));
    if (!is_operators && is_ended_for_host(seen, agent, key.service) &&
        seen.of_instance.since_ms > requested_ms(core::end_of_instance_maintenance(key)))
      corrections.emplace_back(core::drain_for(key, {.of_instance = seen.of_instance, .by = seen.by}));
    return true;
  });
}

/// Returns how many instances it has read.
std::size_t MaintainedHosts::review(const std::string& agent, Host& host, Corrector::Commands& corrections) const {
  const core::Node& node = registry_.core();
  const Agents::Keys& all = agents_.keys(Agents::By::agent, agent);
  keep_own_maintenance(agent, host, corrections);
  std::erase_if(host.live, [&](const core::Key& key) {
    const core::EntryPtr entry = node.instance(key).entry;
    return !entry || !all.contains(key) || !core::Maintenance::of(entry->record);
  });
  for (const auto& [key, maintenance] : host.absent) {
    if (!is_ended_for_host(maintenance, agent, key.service)) continue;
    keep_for_other_teams(key, maintenance, agent, corrections);
    corrections.push_back(core::command_for(key, {}));
  }
  const Shared shared = shared_on(agent, host);
  const Agents::Keys live(host.live.begin(), host.live.end());
  const Agents::Keys& keys = shared.by_service.empty() ? live : all;
  for (const core::Key& key : keys)
    if (const core::EntryPtr entry = node.instance(key).entry) correct(*entry, shared, corrections);
  return keys.size() + host.absent.size();
}

}  // namespace muster::api::consul
