#include "server/api/consul/unknown_removals.hpp"

#include <algorithm>

#include "proto/consul/mapping.hpp"
#include "server/api/consul/listed.hpp"
#include "server/core/encoding/stored_requests.hpp"
#include "server/core/merge/late_removals.hpp"

namespace muster::api::consul {
namespace {

/// The time of the last such request by a caller that may change the service, or 0.
core::VersionMs last_request_ms(const core::RemovalRequest& request, const std::string& service, const core::Node& node,
                                const Access& access) {
  core::VersionMs out = node.requested_ms(request.key());
  if (access.has_tokens() && node.requested_ms(request.by_any_identity()) > out)
    for (const std::string& identity : access.authors_of(service))
      out = std::max(out, node.requested_ms(request.by_identity(identity)));
  return out;
}

Corrector::Commands late_removals_of(const core::Entry& entry, const core::Node& node, const Access& access,
                                     const Agents& agents) {
  constexpr auto service_id = Agents::By::service_id, check_id = Agents::By::check_id;
  const wire::Service service = registered_service(entry);
  if (service.agent.empty()) return {};
  const auto requested_ms = [&](Agents::By by, const std::string& id) {
    const auto by_own_host = last_request_ms({by == check_id, id, service.agent}, *entry.service, node, access);
    const auto by_any = last_request_ms({by == check_id, id, ""}, *entry.service, node, access);
    const bool means_it =
        by_any > by_own_host && (id == entry.id || !is_at_its_agent(entry)) && agents.keys(by, id).size() == 1;
    return means_it ? by_any : by_own_host;
  };
  Corrector::Commands out =
      core::late_removal(entry, std::max(requested_ms(service_id, service.id), requested_ms(service_id, entry.id)));
  if (!out.empty()) return out;
  for (const model::Check& check : service.checks)
    if (auto removal = core::late_removal_of_check(entry, check.id, requested_ms(check_id, check.id)))
      out.emplace_back(std::move(*removal));
  return out;
}

}  // namespace

Corrector::Rule unknown_removals(const Registry& registry, const Access& access, const Agents& agents) {
  return {.selects = selects_checked,
          .correct = [&](const core::Entry& entry) { return late_removals_of(entry, registry.core(), access, agents); },
          .needs_whole_registry = true};
}

bool is_at_its_agent(const core::Entry& entry) {
  const wire::Service service = registered_service(entry);
  return is_localhost(service.address) ||
         service.agent == model::addresses_in(*entry.record.registration->payload).address;
}

bool is_hidden_from_other_hosts(const core::Entry& entry, bool for_removal, core::WallMs now_ms) {
  if (!is_at_its_agent(entry)) return false;
  if (wire::has_default_id(registered_service(entry))) return true;
  // A program may register long before its port opens.
  constexpr core::WallMs start_ms = 120'000;
  const bool is_starting = entry.times.up_since_ms == 0 && now_ms - entry.times.registered_ms < start_ms;
  const bool has_failed = entry.visible == core::Status::down || core::is_unreachable(entry.record) ||
                          entry.record.registration->reported == core::Status::down;
  return for_removal && (!has_failed || is_starting);
}

}  // namespace muster::api::consul
