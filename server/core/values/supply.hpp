#pragma once

#include <array>
#include <cstdint>
#include <string_view>

// Who can take the calls of a service. Its *own* instances are those that are no reserve: see reserve.hpp.
namespace muster::core {

/// Counts the live instances of one service.
struct Supply {
  std::uint32_t own = 0;
  std::uint32_t own_up = 0;
  /// Those of `own_up` that are neither preserved, nor UP only because the service fails open.
  std::uint32_t own_working = 0;
  std::uint32_t own_preserved = 0;  ///< those of `own_up` that are preserved, but are not known to fail
  std::uint32_t reserves = 0;
  std::uint32_t reserves_idle = 0;
  std::uint32_t reserves_up = 0;
  std::uint32_t reserves_serving = 0;  ///< those of `reserves_up` that are not known to fail

  /// Whether there is nothing to tell an operator.
  bool is_usual() const { return own_working > 0 && reserves_up == 0; }
};

/// Why an own instance does not work. For a service, the greatest cause counts. Peers exchange these numbers.
enum class OutageCause : std::uint8_t {
  starting,
  deregistered,
  drained,  ///< or out of service in another way
  // Failures:
  reported_down,
  preserved,
  no_response,  ///< it is UP only because its service fails open
  evicted,
  failed,  ///< it has crashed, fails its check, or cannot be reached
};

inline bool is_failure(OutageCause cause) {
  return cause >= OutageCause::reported_down;
}

/// The name in the API.
inline std::string_view to_string(OutageCause cause) {
  constexpr std::array<std::string_view, 8> names{"starting",  "deregistered", "drained", "reported_down",
                                                  "preserved", "no_response",  "evicted", "failed"};
  return names.at(static_cast<std::size_t>(cause));
}

/// What the own instances of a service show while none of them works.
struct OutageEvidence {
  OutageCause cause = OutageCause::starting;
  bool has_worked = false;  ///< one of them has been UP
};

}  // namespace muster::core
