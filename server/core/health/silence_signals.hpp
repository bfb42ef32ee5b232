#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "server/core/health/checks.hpp"
#include "server/core/health/port_watch.hpp"
#include "server/core/values/events.hpp"

namespace muster::core {

/// Finds the instances whose host may have fallen silent. A signal proves nothing: it only makes SilentHosts probe the
/// port. There are four kinds:
///
/// * A connection from the instance's address no longer answers TCP's keep-alive. That is 1.4 to 3.4 s after the host
///   has died, since a connection rests for 2 s between keep-alives.
/// * Its check has had no result for 1.4 s.
/// * Its heartbeat is late, after one and a half intervals, and a probe has timed out.
/// * A peer has been silent for 2 s. That concerns the leases of that peer, and all checked instances.
///
/// Times are running time.
class SilenceSignals {
 public:
  /// A check gives a signal after this time. So does a connection, by the same time in net::HostWatch.
  static constexpr Monotonic silence_at_signal{1'400'000};

  struct Signal {
    Slot* slot = nullptr;
    Monotonic silent_since{0};
  };

  /// The references must outlive this object.
  SilenceSignals(const RunningTime& time, const Membership& membership, const Catalog& catalog, const Leases& leases,
                 PortWatch& ports, Checks& checks)
      : time_(time), membership_(membership), catalog_(catalog), leases_(leases), ports_(ports), checks_(checks) {}

  /// The signals for a connection that has fallen silent.
  std::vector<Signal> of_connection(const HostSilence& event) const;
  /// Call one of these at each tick. `has_found_silent` tells whether the probes of any suspect fail.
  std::vector<Signal> take(bool has_found_silent);
  void discard();

 private:
  /// A scan for the instances to probe after a peer has fallen silent. It pauses while probes are queued.
  struct Sweep {
    Monotonic began{0};
    std::uint32_t next_leaf = 0;
    std::size_t signals = 0;
  };

  bool is_lost(const Membership::Member* member) const;
  void sweep(const model::Origin& peer, Sweep& sweep, std::vector<Signal>& out) const;

  const RunningTime& time_;
  const Membership& membership_;
  const Catalog& catalog_;
  const Leases& leases_;
  PortWatch& ports_;
  Checks& checks_;
  std::map<model::Origin, Sweep> sweeps_;  ///< one for each silent peer
};

}  // namespace muster::core
