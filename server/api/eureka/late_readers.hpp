#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "server/api/http/http.hpp"
#include "server/core/node.hpp"

namespace muster::api::eureka {

/// Finds readers that may have missed changes which the delta no longer lists. Eureka's hash only counts statuses, so
/// such a reader would keep a replaced instance for good. It gets all instances in place of the delta: then it has too
/// many, notices that, and fetches the full list.
///
/// A reader is known by its connection, or else by its address. Lives on the loop.
class LateReaders {
 public:
  /// Beyond this number, all addresses are forgotten.
  static constexpr std::size_t addresses_max = 100'000;

  /// Call it for each full list or delta that is served. Returns whether a delta would be too short for its reader.
  bool note_read(const Request& request, const core::DeltaReach& reach, core::Monotonic now);
  /// For a delta of py-eureka-client, call this with the result of note_read(). Returns whether to send all instances
  /// now. A late reader has usually met a failure, and that client hangs if its next delta has the wrong hash. So the
  /// readers at its address first get plain deltas for a quarter of the retention.
  bool is_full_list_due(const Request& request, bool late, const core::DeltaReach& reach, core::Monotonic now);

 private:
  struct Address {
    core::Monotonic last_read{0};
    std::weak_ptr<const core::Caller> last_caller;       ///< expires with its connection at the latest
    core::Monotonic gap_ended = core::Monotonic::min();  ///< the last read after a gap of the retention
    std::optional<core::Monotonic> postponed_until;
  };

  std::map<std::string, Address> by_address_;
};

}  // namespace muster::api::eureka
