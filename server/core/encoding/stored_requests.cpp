#include "server/core/encoding/stored_requests.hpp"

#include <algorithm>
#include <charconv>

#include "proto/model/hex.hpp"
#include "server/core/encoding/dated_writes.hpp"
#include "server/core/encoding/extensions.hpp"

namespace muster::core {
namespace {

constexpr std::string_view machine_id_prefix = "drain@";

}  // namespace

Key DrainedMachine::key() const {
  return {requests_service, std::string(machine_id_prefix) + address + "@" + name};
}

std::optional<DrainedMachine> DrainedMachine::of(const Key& key) {
  if (key.service != requests_service || !key.id.starts_with(machine_id_prefix)) return std::nullopt;
  const std::string rest = key.id.substr(machine_id_prefix.size());
  const std::size_t border = rest.find('@');
  if (border == std::string::npos) return std::nullopt;
  return DrainedMachine{rest.substr(0, border), rest.substr(border + 1)};
}

Key HostRequest::for_service(const std::string& service) const {
  const char* const kind = begins ? "host-maintenance-begin-" : "host-maintenance-end-";
  return {requests_service, kind + decimal_hash(host + " " + service)};
}

Key end_of_instance_maintenance(const Key& instance) {
  return {requests_service, "maintenance-end-" + decimal_hash(instance.service + " " + instance.id)};
}

Key RemovalRequest::key() const {
  return {requests_service, (of_check ? "check-" : "service-") + decimal_hash(host + " " + id)};
}

/// The id is "n" for a node or "s" for a service, and then the name in hexadecimal, since it may be no valid id.
Key key_of_retirement(peer::RetiredKind kind, const std::string& name) {
  Key out{retirements_service, kind == peer::RetiredKind::node ? "n" : "s"};
  for (const char c : name) model::append_hex(out.id, static_cast<std::uint8_t>(c), 2);
  return out;
}

std::optional<peer::Retirement> retirement_in(const Key& key, const Record& record, WallMs now_ms) {
  if (key.service != retirements_service || record.registration) return std::nullopt;
  const std::string& id = key.id;
  const auto at_ms = static_cast<WallMs>(removed_ms(record));
  peer::Retirement out{id.starts_with('n') ? peer::RetiredKind::node : peer::RetiredKind::service,
                       {},
                       at_ms,
                       std::max<WallMs>(now_ms - at_ms, 0)};
  for (std::size_t at = 1; at + 2 <= id.size(); at += 2) {
    std::uint8_t byte = 0;
    std::from_chars(id.data() + at, id.data() + at + 2, byte, 16);
    out.name.push_back(static_cast<char>(byte));
  }
  return out;
}

}  // namespace muster::core
