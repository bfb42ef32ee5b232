#include "server/api/v1/beside_node.hpp"

#include <algorithm>
#include <string>
#include <string_view>

#include "proto/model/payload.hpp"

namespace muster::api::v1 {
namespace {

/// Other addresses of loopback are chosen on purpose.
bool is_usual_loopback(std::string_view address) {
  return address == "127.0.0.1" || address == "::1";
}

bool is_beside_node(const core::Caller& caller, const Settings& settings) {
  return settings.address_for_other_hosts && is_usual_loopback(caller.address) && !caller.through_proxy;
}

std::optional<std::string> replacement_for(const model::Addresses& place, core::Status status,
                                           const Settings& settings) {
  if (!is_usual_loopback(place.address)) return std::nullopt;
  const model::Port& port = place.port.enabled && place.port.number != 0 ? place.port : place.secure_port;
  return settings.address_for_other_hosts(port.enabled ? port.number : 0, status == core::Status::up);
}

}  // namespace

void replace_loopback(muster::v1::Registration& registration, const core::Caller& caller, const Settings& settings) {
  model::Instance& instance = registration.instance;
  if (!is_beside_node(caller, settings) || (registration.address_given && !instance.checks.empty())) return;
  const auto address =
      replacement_for({instance.port, instance.secure_port, instance.address, {}, {}}, registration.status, settings);
  if (!address) return;
  if (std::ranges::any_of(instance.checks, &model::Check::is_run) &&
      !model::may_check(model::parse_ip_address(*address).value_or(model::IpAddress{}), settings.checks_allow))
    return;
  if (instance.host_name == instance.address) instance.host_name = *address;
  instance.address = *address;
  registration.address_given = true;
}

std::optional<core::Register> replace_loopback(const core::Entry& entry, const core::SetStatus& change,
                                               const core::Caller& caller, const Settings& settings) {
  if (change.status != core::Status::up || !is_beside_node(caller, settings)) return std::nullopt;
  const core::Registration& known = *entry.record.registration;
  const model::PayloadView view = model::unpacked(*known.payload);
  if (!view.native || !view.checks.empty() || change.incarnation.value_or(known.incarnation) != known.incarnation)
    return std::nullopt;
  const auto address = replacement_for(model::addresses_in(*known.payload), change.status, settings);
  if (!address) return std::nullopt;
  model::Payload payload = model::with_address(*known.payload, *address);
  if (view.host_name == view.address) payload = model::with_host_name(*payload, *address);
  return core::Register{.key = change.key,
                        .payload = std::move(payload),
                        .reported = known.reported,
                        .lease = {known.lease.interval_s, known.lease.duration_s},
                        .incarnation = known.incarnation};
}

}  // namespace muster::api::v1
