#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "proto/peer/message.hpp"
#include "server/core/base/settings.hpp"
#include "server/core/values/command.hpp"

namespace muster::core {

/// The address and port at which an instance accepts connections. Without a port, it is the host.
struct ProbeTarget {
  std::string address;  ///< IP address
  std::uint16_t port = 0;

  bool operator==(const ProbeTarget&) const = default;
  bool is_host() const { return port == 0; }
  std::string text() const;  ///< "10.0.0.5:8080", or "[2001:db8::5]:8080"
};

using peer::ProbeResult;

/// Asks the caller of Node::handle() to connect to a port, or to ping a host. It then sends `Probed` with the same id.
struct Probe {
  std::uint64_t id = 0;
  ProbeTarget target;
  /// Whether a connection that is closed at once counts as `connected`. Usually it does not, since a proxy without a
  /// server does that. But it shows that the host runs.
  bool is_for_host = false;
};

/// The result of a Probe. Any answer to a ping is `connected`.
struct Probed {
  std::uint64_t id = 0;
  ProbeResult result = ProbeResult::unknown;
  bool tried = true;  ///< false if this host lacked something, such as a file descriptor
};

/// Counters of the crash detection since the start.
struct CrashCounters {
  std::uint64_t probes = 0;       ///< of ports
  std::uint64_t unreachable = 0;  ///< instances that this node found unreachable
};

/// Returns the target that an instance has registered: its port, or the secure port if that is the only one. Returns
/// nothing if it has no port, or if its address is not an IP address. With `second_port`, returns the secure port of
/// an instance that has two different ones, and nothing for other instances.
std::optional<ProbeTarget> target_of(std::string_view payload, bool second_port = false);

/// Returns why target_of() returns nothing for this instance, or `none` if it has a target.
ProbeObstacle obstacle_in(std::string_view payload);

/// Whether the caller has the address of the target.
bool calls_from(const Caller& caller, const ProbeTarget& target);

/// Whether the caller runs on the host of the target. That is also so if both are on the node's own host, as when an
/// application calls localhost and registers the address of a network interface.
bool calls_from_host_of(const Caller& caller, const ProbeTarget& target, const CrashDetectionSettings& settings);

/// Whether this node may connect to the target on behalf of `caller`, who renews the instance. Anybody can register any
/// address. So a node connects only to the address that the instance itself calls from, and to networks that the
/// operator allows.
bool may_probe(const ProbeTarget& target, const Caller& caller, const CrashDetectionSettings& settings);

}  // namespace muster::core
