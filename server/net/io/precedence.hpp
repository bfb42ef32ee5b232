#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

namespace muster::net {

/// The kinds of work for clients. Each has a queue, and takes turns of about a millisecond on the loop.
enum class Work : std::uint8_t {
  heartbeats,        ///< connections that have sent one
  reserved_accepts,  ///< see ReservedCallers
  first_requests,    ///< connections that were accepted while the server was behind, until their first response
  requests,
  resumed,  ///< sessions that had more to do at the end of their turn
  handshakes,
  flood_accepts,  ///< see FloodingCallers
  accepts,
};

/// Divides the time of the loop. Call every member on that loop.
///
/// A link to a peer needs a round or more for each message, while clients get dozens of requests served in one. So
/// after a long turn, clients wait while messages of peers keep coming, for up to three times the length of that turn.
/// Otherwise a busy node would fall seconds behind its peers, and its watchers with it.
///
/// While the server is behind:
/// * All work for clients sits out some rounds before a turn. An empty round costs about a microsecond.
/// * Work sits out more rounds while more urgent work is crowded, but never all of them.
class Precedence {
 public:
  bool behind() const { return behind_; }
  void set_behind(bool behind) { behind_ = behind; }

  /// Work is crowded if its last turn did not empty its queue.
  bool crowded(Work work) const { return (crowded_ & bit(work)) != 0; }
  void set_crowded(Work work, bool crowded) { crowded_ = crowded ? crowded_ | bit(work) : crowded_ & ~bit(work); }

  /// Call it before a turn. If it returns true, ask again in the next round.
  bool sits_out(Work work) { return (peers_first_until_ && waits_for_peers(work)) || (behind_ && count_round(work)); }
  /// Call it after a turn.
  void note_turn(std::chrono::steady_clock::time_point began);
  /// Sets the function that returns how many messages have come from peers so far.
  void count_peer_messages(std::function<std::uint64_t()> count) { count_peer_messages_ = std::move(count); }

 private:
  using Rounds = std::array<unsigned, static_cast<std::size_t>(Work::accepts) + 1>;

  static constexpr unsigned bit(Work work) { return 1U << static_cast<unsigned>(work); }
  bool has_new_peer_messages();
  bool waits_for_peers(Work work);
  bool count_round(Work work);
  unsigned rounds_per_turn(Work work) const;

  bool behind_ = false;
  unsigned crowded_ = 0;
  Rounds rounds_{};  ///< since the last turn of each
  std::function<std::uint64_t()> count_peer_messages_;
  std::uint64_t peer_messages_ = 0;
  std::optional<std::chrono::steady_clock::time_point> peers_first_until_;
  Rounds waited_{};  ///< since the last message of a peer
};

}  // namespace muster::net
