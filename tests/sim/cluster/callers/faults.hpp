#pragma once

#include <cstddef>
#include <functional>
#include <iosfwd>
#include <string>

#include "tests/sim/cluster/callers/site.hpp"

namespace muster::sim::callers {

/// Plans faults that begin `from` now and last for `length`.
class Faults {
 public:
  /// Writes what happens to `story`, unless that is null.
  Faults(Site& site, Time from, Time length, std::ostream* story = nullptr);

  Site& site() const { return site_; }
  Time length() const { return length_; }
  /// A planner for another time, counted from the beginning of this one.
  Faults part(Time from, Time length) const;

  /// Instances that are killed do not start again.
  bool for_good = false;

  void block(const std::string& what, Obstacle obstacle) const;
  /// Nothing passes between the hosts for which `inside` is true and the others.
  void separate(const std::string& what, const std::function<bool(const Host&)>& inside) const;
  /// Its nodes, instances and callers stop without a sign.
  void cut_power(std::size_t zone) const;

  void stop_node(std::size_t node, DiskFate fate) const;
  void power_off_node(std::size_t node) const;
  void pause_node(std::size_t node) const;
  void cut_from_peers(std::size_t node) const;

  void block_renewals(const Instances& instances, Path path) const;
  void block_probes(const Instances& instances, Path path) const;
  void kill(const Instances& instances) const;
  void vanish(const Instances& instances) const;  ///< their hosts stop without a sign
  void freeze(const Instances& instances) const;
  /// Kills them for good. Their connections close, their ports refuse for a moment, and then their addresses are gone.
  void kill_containers(const Instances& instances, Time refusing, Path afterwards) const;
  /// New instances of `service` get their addresses.
  void reuse_addresses(const Instances& instances, std::size_t service) const;
  void at_beginning(const std::string& what, std::function<void(Site&)> action) const;
  /// Replaces the instances that serve, one after another. Each leaves some time after its successor has started.
  void replace(std::size_t service) const;

 private:
  void during(const std::string& what, std::function<void()> begin, std::function<void()> end) const;

  Site& site_;
  Time begin_;
  Time length_;
  std::ostream* story_;
};

}  // namespace muster::sim::callers
