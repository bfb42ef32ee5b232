#include "server/core/values/probe.hpp"

#include <algorithm>

#include "proto/model/payload.hpp"

namespace muster::core {

std::string ProbeTarget::text() const {
  const bool six = address.find(':') != std::string::npos;
  return (six ? '[' + address + ']' : address) + ':' + std::to_string(port);
}

std::optional<ProbeTarget> target_of(std::string_view payload, bool second_port) {
  const model::Addresses view = model::addresses_in(payload);
  const auto address = model::parse_ip_address(view.address);
  const auto usable = [](const model::Port& port) { return port.enabled && port.number != 0; };
  if (second_port && (!usable(view.port) || view.port == view.secure_port)) return std::nullopt;
  const model::Port& port = usable(view.port) && !second_port ? view.port : view.secure_port;
  if (!address || model::is_unspecified(*address) || !usable(port)) return std::nullopt;
  const bool has_one_spelling = view.address.find(':') == std::string_view::npos;  // inet_ntop() is slow
  return ProbeTarget{has_one_spelling ? std::string(view.address) : model::to_string(*address), port.number};
}

ProbeObstacle obstacle_in(std::string_view payload) {
  if (target_of(payload)) return ProbeObstacle::none;
  const auto address = model::parse_ip_address(model::addresses_in(payload).address);
  return address && !model::is_unspecified(*address) ? ProbeObstacle::no_port : ProbeObstacle::no_ip_address;
}

bool calls_from(const Caller& caller, const ProbeTarget& target) {
  if (caller.behind_proxy) return false;
  if (caller.address == target.address) return true;
  if (caller.address.find(':') == std::string::npos) return false;  // only IPv6 has several spellings
  const auto from = model::parse_ip_address(caller.address);
  return from && from == model::parse_ip_address(target.address);
}

bool calls_from_host_of(const Caller& caller, const ProbeTarget& target, const CrashDetectionSettings& settings) {
  if (calls_from(caller, target)) return true;
  if (!settings.host_addresses.contains(target.address)) return false;
  const auto from = model::parse_ip_address(caller.address);
  return from && (model::is_loopback(*from) || settings.host_addresses.contains(model::to_string(*from)));
}

bool may_probe(const ProbeTarget& target, const Caller& caller, const CrashDetectionSettings& settings) {
  if (settings.allow.empty() && !calls_from(caller, target)) return false;
  const auto address = model::parse_ip_address(target.address);
  if (!address) return false;
  if (std::any_of(settings.allow.begin(), settings.allow.end(),
                  [&](const model::IpNetwork& network) { return network.contains(*address); }))
    return true;
  if (model::is_loopback(*address) && !settings.loopback) return false;
  return calls_from(caller, target);
}

}  // namespace muster::core
