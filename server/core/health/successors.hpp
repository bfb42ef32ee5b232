#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "server/core/health/checks.hpp"
#include "server/core/leases/leases.hpp"

namespace muster::core {

/// Acts on the guesses of successor_rules.hpp, and writes the facts that they need into the records of leases.
///
/// * A lease that expires with a successor gets a note, which sets Slot::lease_is_succeeded at every node until the
///   next heartbeat. If heartbeats may arrive at an unreachable node, a probe must also have found the port closed.
/// * A checked instance with a successor is hidden while an instance of its service serves that has
///   none, unless `checks.hide_succeeded` is off.
///
/// A healthy lease gets notes only if it shares its port: one for its address, and one for its first heartbeat after
/// each newcomer.
class Successors : NodePart {
 public:
  Successors(const NodePart& node, Leases& leases, const Census& census, Checks& checks)
      : NodePart(node), leases_(leases), census_(census), checks_(checks) {}

  void pass_time();
  /// Call it before a live instance's lease may expire, and after probes of its port.
  void judge_lease(Slot& slot);
  /// Call it when a checked instance has renewed or reported.
  void heard_from(Slot& slot);
  /// Ends the hiding of succeeded instances whose service has just lost its last instance UP. Call it after each event.
  void keep_last_instances();

  /// The successor that operators should know of, or null.
  const Slot* of(const Slot& slot) const;
  /// Sets `address_taken` and `suspected`.
  void add_troubled_services(TroubledServices& out) const;

 private:
  /// About a lease whose record shows no heartbeat since a newcomer has appeared at its port, or since it has failed.
  struct Unheard {
    WallMs since_ms = 0;
    WallMs newcomer_ms = 0;  ///< when the newest instance appeared there; 0 if none has
    Monotonic known_at{0};   ///< when this node learned of `since_ms`, on the scale of Slot::renewed_here
  };
  using SuccessorsByInstance = std::map<std::uint64_t, std::uint64_t>;  ///< both are a Slot::key_hash

  void examine(const std::vector<Slot*>& at_one_port);
  void write_own_address(Slot& slot);
  void await_heartbeat(const Slot& slot, WallMs newcomer_ms, WallMs failed_ms);
  bool review_lease(Slot& slot, const Unheard& unheard);
  bool has_renewed(const Slot& slot, const Unheard& unheard) const;
  bool would_hear_heartbeats(const Slot& slot) const;
  void review_succeeded(SuccessorsByInstance& of_one_service);

  Leases& leases_;
  const Census& census_;
  Checks& checks_;
  std::map<std::uint64_t, Unheard> unheard_;                            ///< by Slot::key_hash of the lease
  std::map<std::string, SuccessorsByInstance, std::less<>> succeeded_;  ///< by service
  Monotonic next_review_{0};
};

}  // namespace muster::core
