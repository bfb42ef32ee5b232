#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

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

/// Divides the time of the loop while the server is behind. Otherwise each kind of work takes a turn in every round of
/// the loop. Call every member on that loop.
///
/// * All work for clients sits out some rounds before a turn. A link to a peer needs a few rounds for each message, so
///   it reads several for each turn of the clients. An empty round costs about a microsecond.
/// * Work sits out more rounds while more urgent work is crowded, but never all of them.
class Precedence {
 public:
  bool behind() const { return behind_; }
  void set_behind(bool behind) { behind_ = behind; }

  /// Work is crowded if its last turn did not empty its queue.
  bool crowded(Work work) const { return (crowded_ & bit(work)) != 0; }
  void set_crowded(Work work, bool crowded) { crowded_ = crowded ? crowded_ | bit(work) : crowded_ & ~bit(work); }

  /// Call it before a turn. If it returns true, ask again in the next round.
  bool sits_out(Work work) { return behind_ && count_round(work); }

 private:
  static constexpr unsigned bit(Work work) { return 1U << static_cast<unsigned>(work); }
  bool count_round(Work work);
  unsigned rounds_per_turn(Work work) const;

  bool behind_ = false;
  unsigned crowded_ = 0;
  std::array<unsigned, static_cast<std::size_t>(Work::accepts) + 1> rounds_{};  ///< since the last turn of each
};

}  // namespace muster::net
