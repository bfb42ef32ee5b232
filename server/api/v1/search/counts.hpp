#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "server/core/values/view.hpp"

// The health of instances, and their numbers by state.
namespace muster::api::v1 {

/// The worst comes first.
enum class InstanceHealth : std::uint8_t { failing, paused, ok };
inline constexpr std::array<std::string_view, 3> instance_healths{"failing", "paused", "ok"};

struct InstanceFacts {
  core::Status status = core::Status::up;
  core::LeaseState lease = core::LeaseState::ok;
  bool unreachable = false;
  bool drained = false;
  bool overridden = false;  ///< its status or its metadata
  bool eureka = false;      ///< it has registered through that API
  bool suspected = false;   ///< a newer instance may have taken its address
  bool probed = false;      ///< the nodes run a check against it
  bool reserve = false;
  bool idle = false;  ///< a reserve that is not needed

  InstanceHealth health() const;
  /// Whether it is UP although its check times out.
  bool is_not_responding() const { return probed && status == core::Status::up && lease == core::LeaseState::late; }
  bool operator==(const InstanceFacts&) const = default;
};

struct Counts {
  std::size_t instances = 0;
  core::StatusCounts statuses{};
  std::size_t late = 0;
  std::size_t late_up = 0;
  std::size_t not_responding = 0;  ///< a part of `late_up`
  std::size_t preserved = 0;
  std::size_t preserved_up = 0;
  std::size_t unreachable = 0;
  std::size_t drained = 0;
  std::size_t drained_out_of_service = 0;
  std::size_t failing = 0;
  std::size_t eureka = 0;
  std::size_t reserves = 0;
  std::size_t reserves_failing = 0;
  std::size_t reserves_idle = 0;
  std::size_t reserves_in_use = 0;

  void add(const InstanceFacts& instance);
  void add(const Counts& other);
  std::size_t up() const { return statuses[static_cast<std::size_t>(core::Status::up)]; }
  std::size_t own() const { return instances - reserves; }
  std::size_t own_up() const { return up() - reserves_in_use; }
};

}  // namespace muster::api::v1
