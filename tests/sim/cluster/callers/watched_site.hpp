#pragma once

#include <cstddef>
#include <initializer_list>
#include <optional>
#include <string>
#include <utility>

#include "tests/sim/cluster/callers/faults.hpp"

namespace muster::sim::callers {

inline constexpr model::LeaseTerms default_lease{30, 90};
inline constexpr model::LeaseTerms default_check{10, 30};

inline Instances numbers(std::initializer_list<std::size_t> list) {
  Instances out;
  for (const std::size_t number : list) out.set(number);
  return out;
}

/// A site with the default lease or check, whose tests read the list of each node.
struct WatchedSite : Site {
  explicit WatchedSite(SiteOptions options) : Site(with_default_times(std::move(options))) {}

  static SiteOptions with_default_times(SiteOptions options) {
    if (options.lease == SiteOptions().lease)
      options.lease = options.health == Health::lease ? default_lease : default_check;
    options.poll_period = 10s;  // the callers do not matter here
    return options;
  }

  core::Key key(std::size_t number) { return {instances()[number].options().service, std::to_string(number)}; }
  Instances hidden_at(std::size_t node) {
    Instances out;
    for (std::size_t number = 0; number < instances().size(); ++number) {
      const core::EntryPtr entry = nodes().machine(node).node().instance(key(number)).entry;
      out[number] = !entry || entry->visible != model::Status::up;
    }
    return out;
  }
  /// Whether each node that runs hides exactly these.
  bool all_hide(const Instances& instances) {
    for (std::size_t node = 0; node < nodes().size(); ++node)
      if (nodes().machine(node).answers() && hidden_at(node) != instances) return false;
    return true;
  }
  bool hides_within(Time span, const Instances& instances) {
    for (const Time end = nodes().now() + span; nodes().now() < end; run_for(100ms))
      if (all_hide(instances)) return true;
    return all_hide(instances);
  }
  bool hides_throughout(Time span, const Instances& instances) {
    for (const Time end = nodes().now() + span; nodes().now() < end; run_for(100ms))
      if (!all_hide(instances)) return false;
    return true;
  }
  /// The processes go on running.
  void unplug(const Instances& instances, Time length, Time from = 0s) {
    Faults(*this, from, length).separate("unplugged", [instances](const Host& host) {
      return host.role == Role::instance && instances[host.number];
    });
  }
  std::optional<core::Evidence> evidence(std::size_t node, std::size_t number) {
    return nodes().machine(node).ask(core::ReadInstance{key(number)})->state.evidence;
  }
};

}  // namespace muster::sim::callers
