#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/cluster/callers/door.hpp"
#include "tests/sim/cluster/cluster.hpp"

namespace muster::sim::callers {

inline constexpr std::size_t zones = 3;

enum class Role : std::uint8_t { node, instance, caller };

struct Host {
  Role role = Role::node;
  std::size_t number = 0;  ///< among the hosts of its role
  std::size_t zone = 0;
  std::size_t rack = 0;                        ///< each rack of a zone is a subnet
  std::optional<std::size_t> address_of = {};  ///< the number of an earlier host in its rack, whose address it has

  std::string address() const;
};

/// What happens to a connection, from the best to the worst.
enum class Path : std::uint8_t { open, rejected, no_route, silent };

/// A fault of the network: what it does to the connections that one host opens to another.
using Obstacle = std::function<Path(const Host& from, const Host& to)>;

/// The cluster, and the network between all hosts. Faults may overlap: a node runs again when the last one has ended.
class Nodes {
 public:
  explicit Nodes(const ClusterOptions& options);

  std::size_t size() const { return cluster_.size(); }
  Machine& machine(std::size_t node) { return cluster_.machine(node); }
  Door& door(std::size_t node) { return *doors_[node]; }
  Schedule& schedule() { return cluster_.schedule(); }
  Time now() const { return cluster_.now(); }
  static Host host(std::size_t node) { return {Role::node, node, node % zones}; }

  Path path(const Host& from, const Host& to) const;
  /// Returns the number for unblock(). Links between nodes follow at once.
  std::uint64_t block(Obstacle obstacle);
  void unblock(std::uint64_t number);

  void stop(std::size_t node);
  void start(std::size_t node, DiskFate fate);
  void pause(std::size_t node);
  void resume(std::size_t node);

  std::uint64_t new_connection() { return ++connections_; }

 private:
  void update_links();
  void update_doors();
  std::size_t silent_peers(std::size_t node);

  Cluster cluster_;
  std::map<std::uint64_t, Obstacle> obstacles_;
  std::vector<std::optional<Door>> doors_;
  std::vector<unsigned> stops_, pauses_;
  std::uint64_t last_obstacle_ = 0;
  std::uint64_t connections_ = 0;
};

}  // namespace muster::sim::callers
