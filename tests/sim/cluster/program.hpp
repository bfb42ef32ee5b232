#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/cluster/fleet.hpp"

namespace muster::sim {

/// A program that listens on a port, and registers and renews one instance. When it is killed, its operating system
/// closes its connections and refuses new ones.
class Program {
 public:
  static constexpr Time interval = 5s;

  /// `number` is part of its address. `home` is the machine that it calls.
  Program(Cluster& cluster, unsigned number, std::size_t home);

  void start();  ///< also after kill()
  void kill();
  void freeze() { frozen_ = true; }  ///< its operating system still accepts connections
  void thaw() { frozen_ = false; }
  void vanish() { runs_ = false, has_host_ = false; }  ///< with its host, so no connection is closed or refused
  void close_port() { listens_ = false; }
  void open_port() { listens_ = true; }
  /// Closes the connection to the registry, as an idle pool does. The next renewal opens a new one.
  void close_connection();
  void keep_connection(bool keep) { keeps_connection_ = keep; }
  void move(std::size_t home) { home_ = home; }
  void rename(std::string id) { id_ = std::move(id); }  ///< the id at the next start

  /// Whether a firewall rejects connections from this machine.
  std::set<std::size_t> rejected;
  std::set<std::size_t> dropped;  ///< the same for a firewall that does not answer
  bool behind_proxy = false;      ///< something else accepts the connections to its port

  model::Status first_status = model::Status::up;
  model::NodeChoice node_choice = model::NodeChoice::sticky;
  /// If not 0, the program registers this port too, but listens only on its secure port.
  std::uint16_t closed_plain_port = 0;

  const std::string& id() const { return id_; }
  core::ProbeTarget target() const { return {address_, 8080}; }
  core::ProbeResult connect_from(std::size_t machine) const;

 private:
  void act();
  void act_later(std::uint64_t life);
  std::optional<core::Outcome> ask(core::Command command);

  Cluster& cluster_;
  std::string id_;
  std::string address_;
  std::size_t home_;
  bool keeps_connection_ = true;
  bool has_host_ = true;
  bool runs_ = false;
  bool listens_ = false;
  bool frozen_ = false;
  bool registered_ = false;
  std::uint64_t starts_ = 0;
  std::uint64_t connection_ = 0;  ///< 0 if there is none
};

/// A cluster, and the programs that it can connect to.
struct Programs : Fleet {
  explicit Programs(std::size_t count = 1, ClusterOptions options = {});

  /// The status that this machine shows. UNKNOWN if the instance is not listed.
  model::Status status(std::size_t machine, const std::string& id);
  bool all_show(const std::string& id, model::Status status);
  /// How often any machine reported any instance as unreachable.
  std::size_t accusations();

  std::vector<std::unique_ptr<Program>> programs;
};

}  // namespace muster::sim
