#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "server/core/base/running_time.hpp"
#include "server/core/base/settings.hpp"
#include "server/core/values/probe.hpp"

namespace muster::core {

/// Begins the probes of a node, and keeps them within `probes_per_second`. A less urgent probe leaves a part of the
/// allowance to the more urgent ones.
class Probes {
 public:
  enum class Urgency : std::uint8_t {
    first_contact,  ///< learns whether a port accepts connections at all
    overdue_lease,
    suspected_crash,
  };
  /// Each needs a file descriptor.
  static constexpr std::size_t in_flight_max = 1'000;

  /// The references must outlive this object. `settings` may change.
  Probes(const CrashDetectionSettings& settings, const RunningTime& time)
      : settings_(settings), time_(time), allowance_(settings.probes_per_second), refilled_(time.awake()) {}

  bool may_begin(Urgency urgency) const;
  /// Returns an id that no probe has had.
  std::uint64_t next_id() { return ++last_id_; }
  void begin(Probe probe);
  /// Call it for each result.
  void ended() { in_flight_ -= in_flight_ > 0 ? 1 : 0; }
  void pass_time();

  /// Returns the probes that have begun since the last call.
  std::vector<Probe> take() { return std::exchange(begun_, {}); }
  std::uint64_t total() const { return total_; }

 private:
  const CrashDetectionSettings& settings_;
  const RunningTime& time_;
  double allowance_;  ///< probes that may begin now; negative after too many
  Monotonic refilled_;
  Monotonic first_contacts_from_{0};  ///< awake time
  std::vector<Probe> begun_;
  std::size_t in_flight_ = 0;
  std::uint64_t last_id_ = 0;
  std::uint64_t total_ = 0;
};

}  // namespace muster::core
