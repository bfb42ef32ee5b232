#pragma once

#include <optional>
#include <string>

#include "server/core/encoding/facts.hpp"

// Some requests are about something that has no record, or none that this node knows. Most are stored as facts of the
// kind FactKind::request, of which only the time matters. But the drains of a host merge as those of an instance do, so
// an instance that never existed carries them. And removal_of_checked_at() is a cancel within its own service.
namespace muster::core {

/// The service of those instances. They can affect every team, so only a role for all services covers it.
inline constexpr const char* host_drains_service = "muster-consul-deregistrations";
bool is_carrier_of_drain(const Key& key);

/// The maintenance of a host begins or ends.
struct HostRequest {
  std::string host;
  bool begins = false;

  Key for_service(const std::string& service) const;
  Key for_all_services() const { return for_service("*"); }
  /// For whatever maintenance this author has asked for, also in services that this node does not know.
  Key for_author(const std::string& author) const { return for_service("BY " + author); }
};

/// An absent instance of this host, which can have its maintenance while no other does.
Key holder_of_maintenance(const std::string& host);

/// A machine whose drain also covers the instances that register there later: see records/host_drains.hpp. The drain
/// is that of an absent instance.
struct DrainedMachine {
  std::string address;    ///< as model::to_string() writes it
  std::string name = {};  ///< in lower case; empty if it is not known

  Key key() const;
  /// Returns none for the key of anything else.
  static std::optional<DrainedMachine> of(const Key& key);
};

Key end_of_instance_maintenance(const Key& instance);

/// An instance or a check is removed by its id alone, without the name of its service.
struct RemovalRequest {
  bool of_check = false;
  std::string id;
  std::string host;  ///< empty if any host is meant

  /// By a caller that may change all services.
  Key key() const;
  /// Any other caller stores both of these, so that the identities need not be tried for every instance.
  Key by_identity(const std::string& identity) const { return {facts_service, key().id + "-by-" + identity}; }
  Key by_any_identity() const { return {facts_service, key().id + "-team"}; }
};

/// The checked instances at an address and port are removed, but not the one with a lease that has this as its id.
inline Key removal_of_checked_at(const Key& address) {
  return {address.service, "persistent@" + address.id};
}

}  // namespace muster::core
