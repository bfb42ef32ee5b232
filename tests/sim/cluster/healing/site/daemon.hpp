#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "tests/sim/cluster/healing/site/messages.hpp"
#include "tests/sim/cluster/machine.hpp"

namespace muster::sim::healing {

struct ApiOptions {
  std::chrono::seconds repair_period{0};
  std::string trusted_proxy = {};                          ///< an address, or empty
  std::map<std::string, std::string> roles_by_token = {};  ///< with any, only reading needs no token
};

/// All APIs of one boot of a machine, and their ends of the connections. Destroy it before the machine is killed.
class Daemon {
 public:
  using Send = std::function<void(Reply)>;

  Daemon(Machine& machine, Schedule& schedule, const ApiOptions& options, std::uint64_t seed, Machine::Check check);
  ~Daemon();

  /// Returns the number of the new connection.
  std::uint64_t accept(const std::string& address, Send send);
  void receive(std::uint64_t connection, const Call& call);
  void close(std::uint64_t connection);
  void overload(Time length);
  /// Tells the APIs whether the node is isolated or refilling. Call it regularly.
  void update(std::size_t running_peers);

 private:
  struct Parts;
  class Session;

  std::unique_ptr<Parts> parts_;
  /// Closed ones stay, since an API may still respond to them.
  std::vector<std::unique_ptr<Session>> sessions_;
};

}  // namespace muster::sim::healing
