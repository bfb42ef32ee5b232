#include <algorithm>
#include <set>
#include <utility>

#include "proto/consul/mapping.hpp"
#include "proto/consul/scalars.hpp"
#include "server/api/common/check_refusal.hpp"
#include "server/api/common/command_batch.hpp"
#include "server/api/consul/listed.hpp"
#include "server/api/consul/writes.hpp"
#include "server/core/values/record.hpp"
#include "server/core/values/status_rules.hpp"

// The registration of a service, and what it replaces.
namespace muster::api::consul {
namespace {

using By = Agents::By;

/// Bounds the connections that one registration causes.
constexpr std::size_t old_ports_max = 16;

/// A service may have no port, or one for UDP. So those of its checks count too.
std::set<std::uint16_t> ports_at(const std::string& address, const wire::Service& service) {
  std::set<std::uint16_t> out{service.port};
  for (const model::Check& check : service.checks)
    if (check.is_run() && (check.host.empty() || check.host == address)) out.insert(check.port);
  out.erase(0);
  return out;
}

core::SetOverride moved_drain(const model::Override& set, const core::Key& key, core::WallMs now_ms,
                              const std::string& owner = {}) {
  core::SetOverride drain{.key = key, .reason = set.reason, .by = set.by, .owner = owner, .is_moved = true};
  if (set.until_ms != 0) drain.ttl = std::chrono::seconds(std::max<std::int64_t>((set.until_ms - now_ms) / 1000, 1));
  return drain;
}

/// Whether the drains and the weight of a replaced instance go to the one that replaces it. With tokens they stay
/// within their service, since those who have set them may have no role for the other.
bool passes_on(const core::Entry& replaced, const core::Key& key, const Access& access) {
  return *replaced.service == key.service || !access.has_tokens();
}

/// `has_stopgap` is true if the registration has set an override only to keep callers away until now.
void move_owned_drains(Registry& registry, const std::vector<core::EntryPtr>& replaced, const core::Key& key,
                       bool has_stopgap) {
  std::vector<core::Command> commands;
  for (const core::EntryPtr& old : replaced)
    for (const auto& [owner, set] : core::overrides_by_owner(old->record))
      if (!owner.empty()) commands.emplace_back(moved_drain(set, key, registry.wall_ms(), owner));
  if (has_stopgap) commands.emplace_back(core::ClearOverride{key});
  execute_all(registry, nullptr, std::move(commands));
}

/// Returns what must be written after a registration, so that the instance has `drain`. An operator's drain stays. A
/// maintenance of the instance's earlier life does not, which is one that was written before `registered_clock`.
std::optional<core::Command> write_of_drain(const core::Entry& entry, const std::optional<core::SetOverride>& drain,
                                            bool is_new, std::uint64_t registered_clock) {
  const core::Record& record = entry.record;
  const bool is_left_over =
      is_new && core::Maintenance::of(record) && core::unowned_override(record)->version.clock <= registered_clock;
  if (drain && (!core::unowned_value(record) || is_left_over || (is_new && core::has_status_override(record))))
    return *drain;
  if (is_left_over) return core::command_for(entry.key(), {});
  return std::nullopt;
}

}  // namespace

/// Each node has another loopback. So only a node without peers can check a service of its own host there.
void Writes::normalize(const Exchange& exchange, wire::Service& service) const {
  const bool is_beside_node = exchange.host != exchange.request.caller->address && service.address == exchange.host;
  wire::normalize(service, is_beside_node && settings_.may_check_loopback && registry_.core().refill().single);
}

/// ID@127.0.0.1 does not tell the hosts of two nodes apart. The first keeps that key, which stored instances have.
bool Writes::needs_agent_in_key(const Exchange& exchange, const wire::Service& service) const {
  if (service.loopback.empty() || !(is_localhost(service.address) || service.address == "localhost")) return false;
  bool is_taken = false;
  for (const core::Key& key : agents_.keys(By::service_id, service.id,
                                           {{By::agent, exchange.host},
                                            {By::agent, service.loopback},
                                            {By::service_id, service.id + "@" + service.address}})) {
    const core::EntryPtr entry = registry_.core().instance(key).entry;
    if (!entry || !access_.has_role(exchange.request, Role::register_, key.service)) continue;
    const wire::Service known = registered_service(*entry);
    if (known.address != service.address) continue;
    if (exchange.has_registered(known)) return known.has_agent_in_key;
    is_taken = is_taken || !known.has_agent_in_key;
  }
  return is_taken && !registry_.core().refill().single;
}

void Writes::register_service(const ExchangePtr& exchange) {
  const core::Caller& caller = *exchange->request.caller;
  wire::Service service;
  if (!read_body(*exchange, [&](auto body, int depth) { return wire::read_service(body, depth, service); })) return;
  if (service.address.empty() && is_localhost(exchange->host) && !is_localhost(settings_.host_address) &&
      !caller.behind_proxy)
    return exchange->fail(400, "Address is missing, and the proxy names only loopback as that of the client");
  if (service.address.empty() && caller.behind_proxy) {
    access_.note_refused_registration(exchange->request, {wire::service_key_of(service.name), {}},
                                      unknown_address_refusal());
    return exchange->fail(400,
                          "Address is missing, and that of the client is unknown. " + std::string(trust_the_proxy));
  }
  service.agent = exchange->host;
  if (caller.address != exchange->host) service.loopback = caller.address;
  if (service.address.empty()) service.address = exchange->host;
  normalize(*exchange, service);
  service.has_agent_in_key = needs_agent_in_key(*exchange, service);
  const core::Key key = wire::key_of(service);
  if (const auto problem = access_.check_service(exchange->request, Role::register_, key.service))
    return exchange->fail(*problem);
  if (const auto problem = access_.check_names(exchange->request, key.service)) return exchange->fail(*problem);
  put_after_trying_old_addresses(exchange, service);
}

/// A service beside the node follows the address of their host. 0.3.0 has stored the one of loopback.
Writes::Replaced Writes::at_earlier_addresses_of_node(const wire::Service& service) const {
  Replaced out;
  if (service.loopback.empty() || service.address != service.agent) return out;
  const core::Key key = wire::key_of(service);
  for (const core::Key& other :
       agents_.keys(By::service_id, service.id,
                    {{By::agent, service.loopback}, {By::loopback, "127.0.0.1"}, {By::loopback, "::1"}})) {
    const core::EntryPtr entry = registry_.core().instance(other).entry;
    if (!entry || other == key || other.service != key.service) continue;
    const wire::Service old = registered_service(*entry);
    const bool was_here = old.agent == service.loopback || (!old.loopback.empty() && registry_.core().refill().single);
    if (was_here && old.id == service.id && old.address == old.agent) out.push_back(entry);
  }
  return out;
}

/// A known id at a new address is a container that has moved, or another host behind the same NAT. It counts as moved
/// only if the id is no default one, and if nothing answers at the old address.
void Writes::put_after_trying_old_addresses(const ExchangePtr& exchange, const wire::Service& service) {
  struct Progress {
    wire::Service service;
    Replaced replaced = {};
    std::size_t open = 1;
  };
  const core::Key key = wire::key_of(service);
  const auto progress = std::make_shared<Progress>(Progress{service});
  const auto one_done = [this, exchange, key, progress] {
    if (--progress->open > 0) return;
    registry_.after_earlier_writes(
        key, [this, exchange, progress] { put_with_known_checks(exchange, progress->service, progress->replaced); });
  };
  const core::Caller& caller = *exchange->request.caller;
  if (caller.behind_proxy) return one_done();
  progress->replaced = at_earlier_addresses_of_node(service);
  if (wire::has_default_id(service) || !progress->replaced.empty()) return one_done();
  for (const core::Key& other :
       agents_.keys(By::service_id, service.id, {{By::agent, exchange->host}, {By::agent, caller.address}})) {
    const core::EntryPtr entry = registry_.core().instance(other).entry;
    if (!entry || other == key || other.service != key.service) continue;
    const wire::Service old = registered_service(*entry);
    if (old.id != service.id || !exchange->has_registered(old) || wire::has_default_id(old)) continue;
    const std::string address(model::addresses_in(*entry->record.registration->payload).address);
    const std::set<std::uint16_t> ports = ports_at(address, old);
    const std::size_t trials = std::max<std::size_t>(ports.size(), 1);
    if (progress->open - 1 + trials > old_ports_max) break;
    progress->open += trials;
    progress->replaced.push_back(entry);
    const auto tried = [this, exchange, entry, progress, one_done](const model::CheckResult& result) {
      const bool is_unknown = !result.was_tried() || result.outcome == model::CheckOutcome::name_not_allowed;
      if (is_unknown)
        access_.warn(
            *exchange->request.caller, "old Consul address kept",
            in_quotes(entry->id) +
                " stays, since this node cannot try its port. Add its network to checks.allow, or deregister it");
      if (is_unknown || result.passed()) std::erase(progress->replaced, entry);
      one_done();
    };
    if (ports.empty()) tried({});
    for (const std::uint16_t port : ports) try_port_(address, port, tried);
  }
  one_done();
}

void Writes::put_with_known_checks(const ExchangePtr& exchange, wire::Service service, const Replaced& replaced) {
  const bool replaces =
      wire::parse_flag(exchange->target.parameter("replace-existing-checks").value_or("0")).value_or(false);
  const auto edit = std::make_shared<core::CheckEdit>();
  for (const model::Check& check : service.checks) edit->ids.push_back(check.id);
  core::EntryPtr known = registry_.core().instance(wire::key_of(service)).entry;
  const bool moves = !known && !replaced.empty();
  if (moves) known = replaced.front();
  if (known) {
    // As in Consul, checks that the request does not name stay, unless it asks otherwise.
    const auto given = std::exchange(service.checks, registered_service(*known).checks);
    if (replaces)
      std::erase_if(service.checks,
                    [&](const auto& check) { return std::ranges::count(given, check.id, &model::Check::id) == 0; });
    for (const model::Check& check : given) put_check(service, check);
  }
  put(exchange, std::move(service), replaces || moves ? nullptr : edit, replaced);
}

void Writes::put(const ExchangePtr& exchange, wire::Service service, std::shared_ptr<const core::CheckEdit> edit,
                 const Replaced& replaced) {
  model::Instance instance;
  if (const auto error = wire::to_instance(service, settings_.instance, instance)) {
    access_.note_refused_registration(exchange->request, wire::key_of(service), setting_refusal(*error));
    return refuse_field(*exchange, *error);
  }
  core::Register command{wire::key_of(service), model::pack(instance), model::reported_by(service.checks)};
  command.check_edit = std::move(edit);
  const core::EntryPtr known = registry_.core().instance(command.key).entry;
  // A request to the catalog may change only a part of a service.
  if (const core::EntryPtr old = known || replaced.empty() ? known : replaced.front(); old && !service.node.empty())
    command.payload = model::with_unknown_fields(*command.payload, *old->record.registration->payload);
  // The nodes write the states of the checks into the registration. Such a write must not undo a newer registration.
  // And a program that has restarted gets the whole time of its checks again.
  const auto has_timer = [&](const model::Check& check) {
    return (check.kind == model::CheckKind::ttl && !wire::is_endless_ttl(check)) ||
           (check.remove_after_s > 0 && known->visible != core::Status::up);
  };
  command.new_incarnation =
      known && (registered_service(*known) != service || std::ranges::any_of(service.checks, has_timer));
  // The drain is a second write. Until then, this keeps callers away.
  const auto is_out = [](const core::EntryPtr& old) {
    return core::unowned_value(old->record) == core::Status::out_of_service;
  };
  Replaced passing = replaced;
  std::erase_if(passing, [&](const core::EntryPtr& old) { return !passes_on(*old, command.key, access_); });
  std::optional<core::SetOverride> drain;
  if (const core::Maintenance inherited = maintenance_.of_host(service.agent, command.key.service))
    drain = core::drain_for(command.key, inherited);
  if (const auto old = std::ranges::find_if(passing, is_out); old != passing.end()) {
    core::Maintenance moved = core::Maintenance::of((*old)->record);
    moved.of_instance.since_ms = 0;  // an earlier deregistration at the new address must not end it
    if (access_.has_tokens()) moved.host = moved.host_for((*old)->key());
    drain = moved ? core::drain_for(command.key, moved)
                  : moved_drain(*core::unowned_override((*old)->record), command.key, registry_.wall_ms());
  }
  if (drain) drain->is_moved = true;
  const bool has_owners =
      std::ranges::any_of(passing, [](const core::EntryPtr& old) { return core::has_owned_drains(old->record); });
  if ((drain || has_owners) && !known) command.override_ = core::Status::out_of_service;
  const auto done = [this, exchange, key = command.key, drain, is_new = !known, has_owners,
                     clock = registry_.core().clock(), replaced, passing](core::Outcome outcome) {
    if (!core::executed(outcome.result)) return responding(exchange)(std::move(outcome));
    if (!outcome.unresolved_name.empty()) {
      const std::string warning = unresolved_name_warning(outcome);
      access_.warn(*exchange->request.caller, "host name not resolved", warning);
      constexpr std::size_t enough_bytes = 1024;  // one request to the catalog can write many instances
      if (exchange->warnings.size() < enough_bytes)
        exchange->warnings.append(exchange->warnings.empty() ? "" : " ").append(warning);
    }
    const core::EntryPtr entry = registry_.core().instance(key).entry;
    if (entry && has_owners)
      move_owned_drains(registry_, passing, key, is_new && !drain && core::has_status_override(entry->record));
    finish_registration(exchange, key, entry ? write_of_drain(*entry, drain, is_new, clock) : std::nullopt, replaced);
  };
  registry_.execute(exchange->request.caller, std::move(command), /*confirm=*/true, done);
}

/// Removes what the instance replaces. An operator's weight moves with it.
void Writes::finish_registration(const ExchangePtr& exchange, const core::Key& key, std::optional<core::Command> drain,
                                 const Replaced& replaced) {
  // The same id on the same host was of another service until now.
  std::vector<core::Command> commands;
  for (const core::Key& other : agents_.keys(Agents::By::service_id, key.id)) {
    const core::EntryPtr entry = registry_.core().instance(other).entry;
    if (entry && other.id == key.id && other != key &&
        access_.has_role(exchange->request, Role::register_, other.service))
      commands.emplace_back(removal_of(other));
  }

  for (const core::EntryPtr& old : replaced) {
    const core::EntryPtr entry = registry_.core().instance(old->key()).entry;
    if (!entry || entry->record.registration->incarnation != old->record.registration->incarnation) continue;
    commands.emplace_back(removal_of(entry->key()));
    if (const auto* weight = core::find_patch(entry->record, "weight");
        weight != nullptr && passes_on(*entry, key, access_))
      commands.emplace_back(core::PatchMetadata{key, {{"weight", weight->value}}});
  }
  if (drain) commands.emplace_back(std::move(*drain));
  execute_and_respond(exchange, std::move(commands));
}

}  // namespace muster::api::consul
