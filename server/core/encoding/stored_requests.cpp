#include "server/core/encoding/stored_requests.hpp"

#include "server/core/encoding/extensions.hpp"

namespace muster::core {
namespace {

constexpr std::string_view machine_id_prefix = "drain@";
constexpr std::string_view holder_id_prefix = "maintenance@";

}  // namespace

bool is_carrier_of_drain(const Key& key) {
  return key.service == host_drains_service &&
         (key.id.starts_with(machine_id_prefix) || key.id.starts_with(holder_id_prefix));
}

Key holder_of_maintenance(const std::string& host) {
  return {host_drains_service, std::string(holder_id_prefix) + host};
}

Key DrainedMachine::key() const {
  return {host_drains_service, std::string(machine_id_prefix) + address + "@" + name};
}

std::optional<DrainedMachine> DrainedMachine::of(const Key& key) {
  if (key.service != host_drains_service || !key.id.starts_with(machine_id_prefix)) return std::nullopt;
  const std::string rest = key.id.substr(machine_id_prefix.size());
  const std::size_t border = rest.find('@');
  if (border == std::string::npos) return std::nullopt;
  return DrainedMachine{rest.substr(0, border), rest.substr(border + 1)};
}

Key HostRequest::for_service(const std::string& service) const {
  const char* const kind = begins ? "host-maintenance-begin-" : "host-maintenance-end-";
  return key_of_fact(FactKind::request, kind + decimal_hash(host + " " + service));
}

Key end_of_instance_maintenance(const Key& instance) {
  return key_of_fact(FactKind::request, "maintenance-end-" + decimal_hash(instance.service + " " + instance.id));
}

Key RemovalRequest::key() const {
  return key_of_fact(FactKind::request, (of_check ? "check-" : "service-") + decimal_hash(host + " " + id));
}

}  // namespace muster::core
