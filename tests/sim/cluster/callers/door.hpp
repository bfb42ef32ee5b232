#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "server/core/cluster/send_away.hpp"

namespace muster::sim::callers {

/// Sends clients away from an isolated node, as the APIs of the daemon do with core::SendAway. Each boot of a node
/// has its own.
class Door {
 public:
  /// `silent` is the number of peers that are not reachable, and whose ports do not refuse connections.
  void set(bool isolated, std::size_t peers, std::size_t silent);

  bool fails_renewal(const std::string& address, core::Monotonic now);
  bool fails_roamer(const std::string& address, core::Monotonic period, core::Monotonic now);
  bool fails_read(const std::string& address, std::uint64_t connection, core::Monotonic now);
  /// For a client that keeps one connection. The first call with a number counts as the opening.
  bool closes(const std::string& address, std::uint64_t connection, core::Monotonic now);

 private:
  struct Kept {
    core::SendAway::Stay stay;
    core::Monotonic opened{0};
  };

  core::SendAway rule_;
  std::map<std::uint64_t, core::SendAway::Reader> readers_;
  std::map<std::uint64_t, Kept> kept_;
};

}  // namespace muster::sim::callers
