#include "server/core/merge/maintenance_rules.hpp"

#include <algorithm>

#include "server/core/encoding/author.hpp"
#include "server/core/encoding/dated_writes.hpp"
#include "server/core/encoding/drain_ledger.hpp"

namespace muster::core {

SetOverride drain_for(const Key& key, const Maintenance& maintenance) {
  const Override drain = maintenance.as_drain(key);
  return {.key = key, .reason = drain.reason, .by = drain.by, .purpose = purpose_of(drain)};
}

Command command_for(const Key& key, const Maintenance& maintenance, Purpose ended) {
  if (maintenance) return drain_for(key, maintenance);
  return ClearOverride{.key = key, .unseen_purpose = ended};
}

Maintenance MaintenanceRules::of_instance(const Entry& entry, const std::string& host) const {
  const Record& record = entry.record;
  Maintenance out = Maintenance::of(record);
  if (out.of_host && is_ended_for_host(out, host, *entry.service)) out.of_host = {};
  if (!out.of_instance) return out;
  VersionMs deregistered_ms = removed_ms(record);
  if (deregistered_ms != 0)  // an incarnation that a client has chosen can put it into the future
    deregistered_ms = std::min(deregistered_ms, time_of(record.tombstone->cancelled));
  if (out.of_instance.since_ms < std::max(deregistered_ms, requested_ms(end_of_instance_maintenance(entry.key()))))
    out.of_instance = {};
  return out;
}

void MaintenanceRules::keep_for_other_teams(const Key& key, const Maintenance& lost, const std::string& host,
                                            std::vector<Command>& commands) const {
  const Key holder = holder_of_maintenance(host);
  Shared shared{host};
  if (!has_tokens() || lost.host_for(key) != host || !share(holder, lost, shared)) return;
  const Maintenance kept = inherited(shared, "*");
  if (!kept || std::ranges::find(commands, holder, key_of_command) != commands.end()) return;
  SetOverride drain = drain_for(holder, kept);
  drain.is_moved = drain.even_if_absent = true;
  commands.insert(commands.end(),
                  {Cancel{.key = holder, .even_if_unknown = true, .succeeds_without_disk = true}, drain});
}

VersionMs MaintenanceRules::last_request_ms(const HostRequest& request, const std::string& service,
                                            const std::string& author) const {
  return std::max({requested_ms(request.for_all_services()), requested_ms(request.for_service(service)),
                   may_change(author, service) ? requested_ms(request.for_author(author)) : 0});
}

bool MaintenanceRules::is_ended_for_host(const Maintenance& maintenance, const std::string& host,
                                         const std::string& service) const {
  return maintenance.of_host.since_ms < last_request_ms({host, /*begins=*/false}, service, maintenance.by);
}

bool MaintenanceRules::share(const Key& key, const Maintenance& own, Shared& shared) const {
  if (!own.of_host || is_ended_for_host(own, shared.host, key.service)) return false;
  const Maintenance passed{.of_host = own.of_host, .by = own.by, .host = has_tokens() ? own.host_for(key) : ""};
  shared.by_service.try_emplace(key.service, passed);
  if (has_tokens() && passed.host != shared.host) return false;
  shared.by_author.try_emplace(std::string(name_of_author(own.by)), passed);
  return may_change(own.by, "*");
}

Maintenance MaintenanceRules::inherited(const Shared& shared, const std::string& service) const {
  if (const auto own = shared.by_service.find(service); own != shared.by_service.end()) return own->second;
  for (const auto& [author, maintenance] : shared.by_author) {
    if (!may_change(author, service) || is_ended_for_host(maintenance, shared.host, service)) continue;
    // A team can give the drain of its instance a later time, by repeating its status. It cannot store these requests.
    if (!has_tokens() || last_request_ms({shared.host, /*begins=*/true}, service, author) >=
                             last_request_ms({shared.host, /*begins=*/false}, service, author))
      return maintenance;
  }
  return {};
}

void MaintenanceRules::correct(const Entry& entry, const Shared& shared, std::vector<Command>& commands) const {
  Maintenance wanted = of_instance(entry, shared.host);
  if (const Maintenance passed = wanted.of_host ? Maintenance{} : inherited(shared, *entry.service);
      passed && has_missed_begin(entry, shared.host, passed.by))
    wanted = {passed.of_host, wanted.of_instance, passed.by, passed.host};
  const Maintenance present = Maintenance::of(entry.record);
  if (wanted == present) return;
  if (!wanted.of_host) keep_for_other_teams(entry.key(), present, shared.host, commands);
  commands.push_back(command_for(entry.key(), wanted));
}

/// Whether the last request for the host began its maintenance, and no operator has decided otherwise for the instance.
/// A drain alone is not enough, since 0.4.0 has left some behind after their end.
bool MaintenanceRules::has_missed_begin(const Entry& entry, const std::string& host, const std::string& author) const {
  const VersionMs begin_ms = last_request_ms({host, /*begins=*/true}, *entry.service, author);
  if (begin_ms <= last_request_ms({host, /*begins=*/false}, *entry.service, author)) return false;
  const auto set = unowned_override(entry.record);
  if (!set || Maintenance::of(entry.record)) return true;
  return !set->value && !(!set->ends && has_caller(*set) && time_of(set->version) >= begin_ms);
}

}  // namespace muster::core
