#pragma once

#include <functional>
#include <iosfwd>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "tests/sim/cluster/cluster.hpp"
#include "tests/sim/cluster/healing/site/daemon.hpp"

namespace muster::sim::healing {

/// How often clients send a heartbeat or fetch a list, and how often instances are checked.
inline constexpr std::chrono::seconds interval = 2s;
inline constexpr std::chrono::seconds lease = 3 * interval;

/// A cluster whose nodes serve all APIs, and the network between them and the hosts of their clients.
class Site {
 public:
  /// Writes what happens to `story`, unless that is null.
  Site(const ClusterOptions& options, ApiOptions apis, std::ostream* story);

  Cluster& cluster() { return cluster_; }
  Random& random() { return cluster_.random(); }
  Time now() const { return cluster_.now(); }
  void after(Time delay, Schedule::Action action) { cluster_.schedule().after(delay, std::move(action)); }
  Time any_time(Time from, Time to) { return Time{random().between(from.count(), to.count())}; }
  std::size_t any_node() { return random().pick(cluster_.members()); }
  const ApiOptions& apis() const { return apis_; }
  /// Null while the node is down.
  const std::shared_ptr<Daemon>& daemon(std::size_t node) { return daemons_[node]; }

  void kill(std::size_t node, bool loses_power = false);
  std::size_t kills() const { return kills_; }
  /// Does nothing if the node runs.
  void start(std::size_t node, DiskFate fate = DiskFate::newest);
  /// A new node takes the place of this one.
  void replace(std::size_t node);

  /// Drops all packets between a host and a node for this long.
  void block(const std::string& address, std::size_t node, Time length);
  bool is_blocked(const std::string& address, std::size_t node) const;

  /// Whether all nodes run, and reach each other without delay.
  bool has_all_links();

  bool has_story() const { return story_ != nullptr; }
  void tell(const std::string& what);

  /// Whether a process listens at ADDRESS:PORT.
  std::function<bool(const std::string&)> listens = [](const std::string&) { return true; };
  /// As with containers, whose addresses go with them. Otherwise a closed port refuses connections.
  bool closed_ports_are_silent = false;

 private:
  void serve(std::size_t node);
  core::ProbeResult connect(std::size_t node, const core::ProbeTarget& target) const;
  void update_daemons();

  Cluster cluster_;
  ApiOptions apis_;
  std::ostream* story_;
  std::size_t kills_ = 0;
  std::map<std::size_t, std::size_t> told_changes_;  ///< by node
  std::map<std::pair<std::size_t, std::string>, Time> blocked_until_;
  std::map<std::size_t, std::shared_ptr<Daemon>> daemons_;
};

}  // namespace muster::sim::healing
