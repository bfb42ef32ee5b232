#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "proto/model/caller_report.hpp"
#include "server/core/node.hpp"

namespace muster::app {

/// An instance that is UP, but that callers have ejected.
struct AvoidedInstance {
  core::Key key;
  std::uint64_t avoided_by = 0;
  std::uint64_t callers = 0;  ///< of its service

  bool is_avoided_by_half() const { return 2 * avoided_by >= callers; }
  std::string text() const;
};

/// Remembers which instances each caller has reported as ejected. The caller passes the time.
class AvoidedInstances {
 public:
  /// Clients repeat their report every 5 s.
  static constexpr std::chrono::seconds report_memory{15};
  /// Pairs of a caller and an instance. Further ones are not counted.
  static constexpr std::size_t ejections_max = 50'000;

  /// Replaces what this caller has reported of the service.
  void add(const core::Node& node, const std::string& caller, const model::ServiceReport& report, core::Monotonic now);
  void forget_old(core::Monotonic now);

  /// Callers without trouble send nothing, so their number must come from the watchers of the service. Returns the
  /// services for which that is due, and does not return them again for a while.
  std::vector<std::string> take_services_to_count(core::Monotonic now);
  void set_watchers(const std::string& service, std::uint64_t watchers);

  /// Ordered by key. A service is missing until its watchers are counted.
  std::vector<AvoidedInstance> list(const core::Node& node) const;

 private:
  struct Ejections {
    std::vector<std::string> ids;
    core::Monotonic reported_at{0};
  };
  struct Service {
    std::map<std::string, Ejections> by_caller;
    std::optional<std::uint64_t> watchers;
    core::Monotonic next_count{0};
  };

  std::map<std::string, Service> services_;
  std::size_t ejections_ = 0;
};

}  // namespace muster::app
