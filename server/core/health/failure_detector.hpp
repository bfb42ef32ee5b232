#pragma once

#include <string_view>

#include "server/core/health/connections.hpp"
#include "server/core/health/pings.hpp"
#include "server/core/health/sweeps.hpp"
#include "server/core/values/events.hpp"

namespace muster::core {

/// Passes what happens at a node to the parts that find dead instances before their leases or checks do. It decides
/// nothing. These are the signals that it gives Suspects, with their usual delay after the death:
///
/// | signal                                                   | from          | after                    |
/// |----------------------------------------------------------|---------------|--------------------------|
/// | the connection of an instance closes                     | Connections   | no time                  |
/// | a connection from its address misses TCP's keep-alive    | `HostSilence` | 1.4 to 3.4 s             |
/// | its host misses three pings                              | Pings         | 1.5 to 4.5 s             |
/// | its check has had no result for 1.4 s                    | Checks        | up to the interval       |
/// | its home node is silent, or is this node's earlier boot  | Sweeps        | 2 s, or at the start     |
/// | its lease is overdue                                     | Liveness      | one and a half intervals |
class FailureDetector : NodePart {
 public:
  FailureDetector(const NodePart& node, Leases& leases, Prober& prober, Ports& ports, Suspects& suspects,
                  Census& census, Checks& checks)
      : NodePart(node),
        leases_(leases),
        prober_(prober),
        ports_(ports),
        suspects_(suspects),
        census_(census),
        checks_(checks),
        connections_(node, leases, ports, suspects),
        pings_(node, prober, ports, suspects, checks),
        sweeps_(node, prober, suspects) {}

  /// Renews the lease of a live instance, and follows its connection. Only the home node sees that close, so this node
  /// becomes the home as soon as the instance keeps a connection to it. This runs at every heartbeat.
  void renew(Slot& slot, const Caller* caller, bool is_registration);
  /// Call it when a caller has set the status. An instance that says UP may crash before its next renewal.
  void status_set(Slot& slot, const Caller* caller);
  /// Call it when a peer has accepted a new process or address, and when the instance no longer uses a gateway.
  void registered(Slot& slot);
  /// Call it after a live record was written, here or by a peer. `before` is null if the instance was not live.
  void written(Slot& slot, const Record* before);
  void ended(Slot& slot);

  void receive(const Probed& probed);
  void receive(const HostSilence& event);
  void pass_time(bool is_ready);

  /// Whether the silence of a connection from this address would be a signal.
  bool watches(std::string_view address) const {
    return suspects_.finds_dead_hosts() && catalog_.addresses().has(address);
  }
  Connections& connections() { return connections_; }
  const Ports& ports() const { return ports_; }

 private:
  bool has_moved_here(const Slot& slot, const Caller& caller) const;

  Leases& leases_;
  Prober& prober_;
  Ports& ports_;
  Suspects& suspects_;
  Census& census_;
  Checks& checks_;
  Connections connections_;
  Pings pings_;
  Sweeps sweeps_;
};

}  // namespace muster::core
