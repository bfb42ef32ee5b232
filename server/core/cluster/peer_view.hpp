#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/core/cluster/anti_entropy.hpp"
#include "server/core/values/events.hpp"

namespace muster::core {

/// What is known about another node, for operators and metrics. Times are spans until now.
struct PeerView {
  model::Origin origin;
  std::string address = {};  ///< the last known address, or the id of the node if there is none
  Reach reach = Reach::unreachable;
  bool lasting = true;
  bool linked = false;
  bool reachable = false;     ///< a message arrived from it lately, directly or relayed
  bool ready = false;         ///< it is reachable and open for reads
  bool merged = false;        ///< everything that it had when its link came up is known here
  bool equal = false;         ///< at its last beacon it knew the same writes and had the same content
  std::uint64_t lacks = 0;    ///< number of origins whose writes are known here but not all to it, at its last beacon
  std::uint64_t lacking = 0;  ///< number of origins whose writes are known to it but not all here
  std::uint64_t leases = 0;   ///< number of leases of which it is the home node, as it reports
  Monotonic last_message{0};
  std::optional<Comparison> comparison;  ///< the last comparison; `at` is the time since then
  /// As its last beacon has said.
  std::optional<peer::RefillPhase> refill = {};
  /// The earliest boot of any node that it knew when this node first heard from it.
  std::uint64_t first_boot_known = UINT64_MAX;
};

}  // namespace muster::core
