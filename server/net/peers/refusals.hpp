#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "server/net/peers/link.hpp"
#include "server/net/peers/status.hpp"

namespace muster::net {

/// The latest refused connections between nodes, and the number of refusals by cause. Either side may have refused. The
/// caller passes the time.
class Refusals {
 public:
  using Time = std::chrono::milliseconds;
  /// The length of the list. Beyond it, the oldest entry is dropped, since strangers can add entries.
  static constexpr std::size_t kept_max = 32;
  /// How long a refused message is shown. Nodes that refuse each other's messages link again every few seconds.
  static constexpr Time message_kept{10'000};

  struct Refused {
    std::string remote;
    std::string address;
    std::uint64_t node = 0;
    bool dialed = false;
    RefusalCause cause = RefusalCause::other;
    std::string reason;
    EndCause end_cause = EndCause::other;
  };

  void add(Refused refused, Time now);
  /// Adds the end of a link if either side refused the link or a message. Returns false if there was no refusal, or
  /// only a caller that sent nothing.
  bool note(const PeerLink& link, const PeerLink::Ending& ending, Time now);
  /// Drops the entries of a node. Call it when the node has a link. Refused messages stay, since they occur on links
  /// that are up.
  void forget(std::uint64_t node, const std::string& remote);

  std::vector<PeerRefusalStatus> status(Time now) const;
  const RefusalCounts& counts() const { return counts_; }

 private:
  struct Entry {
    Refused refused;
    std::uint64_t count = 0;
    Time first{0};
    Time last{0};
  };
  std::vector<Entry> entries_;
  RefusalCounts counts_{};
};

}  // namespace muster::net
