#include "server/api/consul/maintenance_keeper.hpp"

#include <xxhash.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "server/api/http/reserved_services.hpp"
#include "server/core/base/hybrid_clock.hpp"
#include "server/core/values/author.hpp"
#include "server/core/values/drains/owned_drains.hpp"
#include "server/core/values/owner_writes.hpp"

namespace muster::api::consul {
namespace {

constexpr std::chrono::seconds review_period{1};
/// After this many instances, further hosts wait for the next review.
constexpr std::size_t reviewed_instances_max = 2'000;

/// These keys are on disks and at peers, so their format must not change.
core::Cancel maintenance_note(const char* kind, const std::string& subject) {
  return {.key = {consul_notes_service, kind + std::to_string(XXH3_64bits(subject.data(), subject.size()))},
          .even_if_unknown = true,
          .succeeds_without_disk = true};
}

/// Under a memory limit the core may forget the registration of an instance that has left. Then the address in its key
/// stands for its agent.
std::string agent_of_absent(const core::Key& key, const std::map<std::string, core::EntryPtr>& ended_by_id) {
  const auto found = ended_by_id.find(key.id);
  return found != ended_by_id.end() ? registered_service(*found->second).agent : host_in_id(key);
}

}  // namespace

MaintenanceKeeper::MaintenanceKeeper(Registry& registry, const Access& access, const Agents& agents)
    : registry_(registry), access_(access), agents_(agents), subscription_(registry.subscribe(*this, nullptr)) {
  const core::RegistryViewPtr restored = registry.registry();
  for (const core::SegmentPtr& segment : restored->segments)
    for (const core::EntryPtr& entry : segment->entries) follow(*entry);
  subscription_->wake_at(registry_.monotonic());
}

core::Cancel MaintenanceKeeper::note_for_host(const std::string& agent, const std::string& scope, bool begins) {
  return maintenance_note(begins ? "host-maintenance-begin-" : "host-maintenance-end-", agent + " " + scope);
}

core::Cancel MaintenanceKeeper::note_of_end(const core::Key& key) {
  return maintenance_note("maintenance-end-", key.service + " " + key.id);
}

core::Incarnation MaintenanceKeeper::noted_ms(const std::string& agent, const std::string& service,
                                              const std::string& author, bool begins) const {
  const auto noted = [&](const std::string& scope) {
    return registry_.core().removed_ms(note_for_host(agent, scope, begins).key);
  };
  return std::max(
      {noted("*"), noted(service), access_.author_may_change(author, service) ? noted(scope_of_author(author)) : 0});
}

bool MaintenanceKeeper::is_ended_for_host(const DatedMaintenance& maintenance, const std::string& agent,
                                          const std::string& service) const {
  return maintenance.of_host.since_ms < noted_ms(agent, service, maintenance.by, /*begins=*/false);
}

DatedMaintenance MaintenanceKeeper::of_instance(const core::Entry& entry, const std::string& agent) const {
  const core::Record& record = entry.record;
  DatedMaintenance out = DatedMaintenance::of(record);
  if (out.of_host && is_ended_for_host(out, agent, *entry.service)) out.of_host = {};
  if (!out.of_service) return out;
  core::Incarnation deregistered_ms = core::removed_ms(record);
  if (deregistered_ms != 0)  // an incarnation that a client has chosen can put it into the future
    deregistered_ms = std::min(deregistered_ms, core::HybridClock::physical_ms(record.tombstone->cancelled));
  if (out.of_service.since_ms < std::max(deregistered_ms, registry_.core().removed_ms(note_of_end(entry.key()).key)))
    out.of_service = {};
  return out;
}

DatedMaintenance MaintenanceKeeper::of_host(const std::string& agent, const std::string& service) {
  if (!has_read_when_ready_) read_absent();
  const auto host = hosts_.find(agent);
  return host == hosts_.end() ? DatedMaintenance{} : inherited(inheritance_of(agent, host->second), agent, service);
}

MaintenanceKeeper::Inheritance MaintenanceKeeper::inheritance_of(const std::string& agent, const Host& host) const {
  const core::Node& node = registry_.core();
  Inheritance out;
  // Returns true if this maintenance passes to all services, so that no other needs to be read.
  const auto add = [&](const core::Key& key, const DatedMaintenance& own) {
    if (!own.of_host || is_ended_for_host(own, agent, key.service)) return false;
    const DatedMaintenance passed{
        .of_host = own.of_host, .by = own.by, .host = access_.has_tokens() ? own.host_for(key) : ""};
    out.by_service.try_emplace(key.service, passed);
    if (access_.has_tokens() && passed.host != agent) return false;
    out.by_author.try_emplace(std::string(core::name_of_author(own.by)), passed);
    return access_.author_may_change(own.by, "*");
  };
  const Agents::Keys& all = agents_.keys(Agents::By::agent, agent);
  for (const core::Key& key : host.live)
    if (const core::EntryPtr entry = node.instance(key).entry;
        entry && all.contains(key) && add(key, DatedMaintenance::of(entry->record)))
      return out;
  for (const auto& [key, as_last_read] : host.absent) {
    const core::EntryPtr entry = node.orphaned(key);
    if (!entry) continue;
    const DatedMaintenance own = DatedMaintenance::of(entry->record);
    // An old drain without a note may be one whose end 0.4.0 has lost.
    if ((node.ended(key) || noted_ms(agent, key.service, own.by, /*begins=*/true) != 0) && add(key, own)) break;
  }
  return out;
}

DatedMaintenance MaintenanceKeeper::inherited(const Inheritance& inheritance, const std::string& agent,
                                              const std::string& service) const {
  if (const auto own = inheritance.by_service.find(service); own != inheritance.by_service.end()) return own->second;
  for (const auto& [author, maintenance] : inheritance.by_author) {
    if (!access_.author_may_change(author, service) || is_ended_for_host(maintenance, agent, service)) continue;
    // A team can give the drain of its instance a later time, by repeating its status. It cannot write these notes.
    if (!access_.has_tokens() ||
        noted_ms(agent, service, author, /*begins=*/true) >= noted_ms(agent, service, author, /*begins=*/false))
      return maintenance;
  }
  return {};
}

std::vector<core::Key> MaintenanceKeeper::absent_of(const std::string& agent) {
  read_absent();
  std::vector<core::Key> out;
  if (const auto host = hosts_.find(agent); host != hosts_.end())
    for (const auto& [key, maintenance] : host->second.absent) out.push_back(key);
  return out;
}

void MaintenanceKeeper::on_changes(const std::vector<core::Change>& changes) {
  for (const core::Change& change : changes) follow(*change.entry);
}

void MaintenanceKeeper::follow(const core::Entry& entry) {
  if (!entry.record.override_ || !entry.record.registration || !core::is_checked(entry.record)) return;
  const DatedMaintenance maintenance = DatedMaintenance::of(entry.record);
  if (!maintenance) return;
  Host& host = hosts_[registered_service(entry).agent];
  if (core::is_live(entry.record))
    host.live.insert(entry.key());
  else if (maintenance.of_host && registry_.core().orphaned(entry.key()))
    host.absent[entry.key()] = maintenance;
}

/// The core reports no change of a drain whose instance has left, so this reads them all.
void MaintenanceKeeper::read_absent() {
  has_read_when_ready_ = registry_.ready();
  const std::uint64_t revision = registry_.core().orphaned_overrides_revision();
  if (std::exchange(read_revision_, revision) == revision) return;
  std::map<core::Key, Host*> known;
  for (auto& [agent, host] : hosts_)
    for (const auto& [key, maintenance] : std::exchange(host.absent, {})) known[key] = &host;
  std::map<std::string, std::map<std::string, core::EntryPtr>> ended_by_service;
  for (const core::OrphanedOverride& orphan : registry_.orphaned_overrides()) {
    core::Record record;
    record.override_ = orphan.override_;
    record.extensions = orphan.extensions;
    if (!is_in_maintenance(record, host_maintenance_prefix)) continue;
    Host*& host = known[orphan.key];
    if (host == nullptr) {
      const auto [ended, is_first] = ended_by_service.try_emplace(orphan.key.service);
      if (is_first)
        for (const core::EntryPtr& entry : registry_.core().ended_instances(orphan.key.service, SIZE_MAX))
          if (core::override_value(entry->record)) ended->second[entry->id] = entry;
      host = &hosts_[agent_of_absent(orphan.key, ended->second)];
    }
    host->absent[orphan.key] = DatedMaintenance::of(record);
  }
}

void MaintenanceKeeper::on_time() {
  subscription_->wake_at(registry_.monotonic() + review_period);
  if (!registry_.ready()) return;
  read_absent();
  std::vector<core::Command> corrections;
  auto host = hosts_.lower_bound(next_agent_);
  for (std::size_t reviewed = 0; host != hosts_.end() && reviewed < reviewed_instances_max;) {
    reviewed += review(host->first, host->second, corrections);
    host = host->second.live.empty() && host->second.absent.empty() ? hosts_.erase(host) : std::next(host);
  }
  next_agent_ = host == hosts_.end() ? std::string() : host->first;
  for (core::Command& command : corrections)
    registry_.execute(nullptr, std::move(command), [](const core::Outcome&) {});
}

/// Whether the last request for the host began its maintenance, and no operator has decided otherwise for the instance.
/// A drain alone is not enough, since 0.4.0 has left some behind after their end.
bool MaintenanceKeeper::has_missed_begin(const core::Entry& entry, const std::string& agent,
                                         const std::string& author) const {
  const core::Incarnation begin_ms = noted_ms(agent, *entry.service, author, /*begins=*/true);
  if (begin_ms <= noted_ms(agent, *entry.service, author, /*begins=*/false)) return false;
  const auto set = core::unowned_override(entry.record);
  if (!set || DatedMaintenance::of(entry.record)) return true;
  const bool is_undrained_by_caller = !set->ends && !set->by.empty();
  return !set->value && !(is_undrained_by_caller && core::HybridClock::physical_ms(set->version) >= begin_ms);
}

/// Returns how many instances it has read.
std::size_t MaintenanceKeeper::review(const std::string& agent, Host& host,
                                      std::vector<core::Command>& corrections) const {
  const core::Node& node = registry_.core();
  const Agents::Keys& all = agents_.keys(Agents::By::agent, agent);
  std::erase_if(host.live, [&](const core::Key& key) {
    const core::EntryPtr entry = node.instance(key).entry;
    return !entry || !all.contains(key) || !DatedMaintenance::of(entry->record);
  });
  for (const auto& [key, maintenance] : host.absent)
    if (is_ended_for_host(maintenance, agent, key.service)) corrections.push_back(DatedMaintenance{}.write(key));
  const Inheritance inheritance = inheritance_of(agent, host);
  const Agents::Keys live(host.live.begin(), host.live.end());
  const Agents::Keys& keys = inheritance.by_service.empty() ? live : all;
  for (const core::Key& key : keys) {
    const core::EntryPtr entry = node.instance(key).entry;
    if (!entry) continue;
    DatedMaintenance wanted = of_instance(*entry, agent);
    if (const DatedMaintenance shared =
            wanted.of_host ? DatedMaintenance{} : inherited(inheritance, agent, key.service);
        shared && has_missed_begin(*entry, agent, shared.by))
      wanted = {shared.of_host, wanted.of_service, shared.by, shared.host};
    if (wanted != DatedMaintenance::of(entry->record)) corrections.push_back(wanted.write(key));
  }
  return keys.size() + host.absent.size();
}

}  // namespace muster::api::consul
