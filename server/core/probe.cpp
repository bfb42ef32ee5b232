#include "server/core/probe.hpp"

#include <algorithm>

#include "proto/model/payload.hpp"

namespace muster::core {

std::string ProbeTarget::text() const {
  const bool six = address.find(':') != std::string::npos;
  return (six ? '[' + address + ']' : address) + ':' + std::to_string(port);
}

std::optional<ProbeTarget> target_of(const std::string& payload) {
  thread_local model::PayloadView view;  // reuses its memory
  if (!model::unpack(payload, view)) return std::nullopt;
  const auto address = model::parse_ip_address(view.address);
  const auto usable = [](const model::Port& port) { return port.enabled && port.number != 0; };
  if (!address || model::is_unspecified(*address) || !(usable(view.port) || usable(view.secure_port)))
    return std::nullopt;
  return ProbeTarget{model::to_string(*address), usable(view.port) ? view.port.number : view.secure_port.number};
}

bool calls_from(const Caller& caller, const ProbeTarget& target) {
  return !caller.behind_proxy && model::parse_ip_address(caller.address) == model::parse_ip_address(target.address);
}

bool may_probe(const ProbeTarget& target, const Caller& caller, const CrashDetectionSettings& settings) {
  const auto address = model::parse_ip_address(target.address);
  if (!address) return false;
  if (std::any_of(settings.allow.begin(), settings.allow.end(),
                  [&](const model::IpNetwork& network) { return network.contains(*address); }))
    return true;
  if (model::is_loopback(*address) && !settings.loopback) return false;
  return calls_from(caller, target);
}

}  // namespace muster::core
