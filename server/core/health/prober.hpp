#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "server/core/health/node_part.hpp"

namespace muster::core {

/// Why a probe is wanted, the most urgent first.
enum class Urgency : std::uint8_t {
  crash,      ///< a process may have ended
  lease,      ///< a lease is overdue
  silence,    ///< a host may be dead, or a verdict waits for a sample
  first,      ///< to learn whether the port accepts connections at all
  follow_up,  ///< no verdict waits for it
};

struct ProbeOutcome {
  Slot* slot = nullptr;  ///< null for Prober::ping()
  ProbeTarget target;
  Urgency urgency = Urgency::follow_up;
  Monotonic began{0};
  std::optional<ProbeResult> result;  ///< empty if this node lacked something, such as a file descriptor or IPv6
};

/// Makes all probes of a node. The other parts only say which instance they want probed, and each of them gets every
/// outcome. So an instance has one probe at a time, however many want it.
///
/// Requests wait in one queue for each urgency, and begin within `probes_per_second`. The less urgent ones leave a part
/// of that allowance to the others. A node that is behind probes only for crashes, since its timeouts say nothing.
class Prober : NodePart {
 public:
  explicit Prober(const NodePart& node) : NodePart(node) {}

  /// Returns false if the instance cannot be probed. An unchecked instance is pinged, unless `spares_port` is false.
  bool request(Slot& slot, Urgency urgency, bool spares_port = true);
  /// Pings a host now. Returns false if the allowance has no room, or requests wait.
  bool ping(std::string address);
  /// Call it when the instance ends, or gets another port.
  void forget(Slot& slot);

  static bool is_queued(const Slot& slot, Urgency urgency) { return (slot.probes.urgencies_ & bit_of(urgency)) != 0; }
  bool is_running(const Slot& slot) const { return running_slots_.contains(slot.key_hash); }
  /// Whether so many probes of suspects wait that they need more than a second.
  bool has_backlog() const;

  /// Refills the allowance.
  void pass_time();
  /// Begins what the allowance permits, and returns the probes that have begun since the last call.
  std::vector<Probe> take_probes();
  /// Returns nothing if the result is outdated, or is the timeout of a node that is behind.
  std::optional<ProbeOutcome> finish(const Probed& probed);
  /// The probes of ports since the start.
  std::uint64_t total() const { return total_; }

 private:
  struct Running {
    std::optional<std::uint64_t> key_hash;
    ProbeOutcome outcome;
  };

  static std::uint8_t bit_of(Urgency urgency) { return static_cast<std::uint8_t>(1U << std::to_underlying(urgency)); }
  std::optional<ProbeTarget> target_for(const Slot& slot) const;
  bool may_begin(Urgency urgency) const;
  void begin_queued(Urgency urgency);
  void begin(const Slot* slot, ProbeTarget target, Urgency urgency);

  std::array<std::deque<std::uint64_t>, std::to_underlying(Urgency::follow_up) + 1> queues_;  ///< of Slot::key_hash
  std::size_t queued_ = 0;
  boost::unordered_flat_map<std::uint64_t, Running> running_;              ///< by the id of the probe
  boost::unordered_flat_map<std::uint64_t, std::uint64_t> running_slots_;  ///< those ids, by Slot::key_hash
  std::vector<Probe> begun_;
  double allowance_ = settings_.crash_detection.probes_per_second;  ///< probes that may begin now
  Monotonic refilled_ = time_.awake();
  Monotonic rests_until_{0};  ///< awake time
  std::uint64_t last_id_ = 0;
  std::uint64_t total_ = 0;
};

}  // namespace muster::core
