#include "server/api/consul/listed.hpp"

#include <algorithm>

#include "proto/consul/mapping.hpp"
#include "proto/model/ip_address.hpp"
#include "server/core/encoding/maintenance.hpp"
#include "server/core/encoding/shown_reason.hpp"
#include "server/core/values/copies.hpp"

namespace muster::api::consul {
namespace {

using model::CheckKind;
using model::CheckState;

bool is_drained(const core::Record& record) {
  return core::override_value(record) == core::Status::out_of_service;
}

/// The nodes keep no output, since it would change with every run. `muster why` has the last result.
void add_own_health(const core::Entry& entry, wire::Listed& out) {
  const std::vector<model::Check>& checks = out.service.checks;
  const bool is_up = entry.is_up_or_idle() || entry.is_drained_by_split();
  const bool is_unreachable = core::is_unreachable(entry.record);
  const bool knows_which = is_unreachable && std::ranges::any_of(checks, [](const model::Check& check) {
                             return check.kind != CheckKind::ttl && check.state == CheckState::failing;
                           });
  for (const model::Check& check : checks) {
    const std::string_view type = model::to_string(check.kind == CheckKind::https ? CheckKind::http : check.kind);
    wire::Health& health =
        out.health.emplace_back(wire::Health{check.id, check.name, wire::passing, type, check.description});
    if (check.state == CheckState::warning) health.status = wire::warning;
    if (wire::is_endless_ttl(check) && !out.service.node.empty()) health.type = "";
    bool fails = check.fails();
    if (check.kind == CheckKind::ttl) {
      health.output = check.state == CheckState::expired ? "TTL expired" : check.note;
    } else {
      fails = (is_unreachable || entry.presumed_dead()) && (fails || !knows_which);
      if (fails && !is_up) health.output = "It does not pass. `muster why " + *entry.service + "` has the reason.";
    }
    if (fails && !is_up) health.status = wire::critical;
  }
}

/// Every agent of Consul has an IP address, and Micronaut drops a whole list for one name that it cannot resolve. An
/// instance without any address or agent keeps its name, as an external service does in Consul: callers connect to it.
std::string node_address_of(const core::Record& record, const wire::Service& service) {
  const std::string_view stored = model::addresses_in(*record.registration->payload).address;
  for (const std::string_view address :
       std::initializer_list<std::string_view>{service.node_address, stored, service.address, service.agent})
    if (!address.empty() && model::parse_ip_address(address)) return std::string(address);
  return service.address;
}

}  // namespace

wire::Service registered_service(const core::Entry& entry) {
  return wire::service_of(entry.key(), *entry.record.registration->payload, nullptr);
}

wire::Listed listed_of(const core::Entry& entry) {
  const core::Record& record = entry.record;
  wire::Listed out;
  out.service = wire::service_of(entry.key(), *record.registration->payload, entry.shown_patches());
  const wire::Service& service = out.service;
  out.node_address = node_address_of(record, service);
  add_own_health(entry, out);
  // Clients look for these ids and names.
  const auto maintenance = core::Maintenance::of(record);
  if (maintenance.of_host)
    out.health.push_back(
        {"_node_maintenance", "Node Maintenance Mode", wire::critical, "maintenance", maintenance.of_host.reason});
  if (maintenance.of_instance || (!maintenance && is_drained(record))) {
    const std::string reason(maintenance ? maintenance.of_instance.reason : core::shown_reason(*record.override_));
    out.health.push_back(
        {"_service_maintenance:" + service.id, "Service Maintenance Mode", wire::critical, "maintenance", reason});
  }
  if (entry.is_drained_by_split())
    out.health.push_back({"_service_maintenance:" + service.id, "Service Maintenance Mode", wire::critical,
                          "maintenance", "Its version has a share of 0. See `muster split " + *entry.service + "`."});
  // Scripts deregister what is critical, and dashboards count it. An idle reserve is in no list that callers use.
  const bool is_well = entry.is_up_or_idle();
  const bool unexplained = !is_well && std::ranges::count(out.health, wire::critical, &wire::Health::status) == 0;
  const bool warns = is_well && core::is_id_of_copy(entry.id) &&
                     core::has_original_that_warns(model::unpacked(*record.registration->payload));
  const std::string_view while_up = warns ? wire::warning : wire::passing;
  if (unexplained || warns || service.agent.empty())
    out.health.push_back({(service.agent.empty() ? "service:" : "muster:") + service.id,
                          "Service '" + service.name + "' check", is_well ? while_up : wire::critical, "", "",
                          std::string(model::to_string(entry.visible))});
  return out;
}

bool is_critical(const wire::Listed& listed) {
  return std::ranges::contains(listed.health, wire::critical, &wire::Health::status);
}

bool passes_all_checks(const wire::Listed& listed) {
  return std::ranges::all_of(listed.health, [](const wire::Health& health) { return health.status == wire::passing; });
}

}  // namespace muster::api::consul
