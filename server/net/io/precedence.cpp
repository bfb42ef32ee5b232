#include "server/net/io/precedence.hpp"

namespace muster::net {

bool Precedence::has_new_peer_messages() {
  const std::uint64_t count = count_peer_messages_ ? count_peer_messages_() : 0;
  if (std::exchange(peer_messages_, count) == count) return false;
  waited_ = {};
  return true;
}

void Precedence::note_turn(std::chrono::steady_clock::time_point began) {
  // A turn above `turn_max` was probably interrupted by another process.
  constexpr std::chrono::nanoseconds long_turn = std::chrono::microseconds(100),
                                     turn_max = std::chrono::milliseconds(1);
  if (!has_new_peer_messages()) return;
  const auto now = std::chrono::steady_clock::now();
  if (now - began >= long_turn)
    peers_first_until_ = now + 3 * std::min<std::chrono::nanoseconds>(now - began, turn_max);
}

bool Precedence::waits_for_peers(Work work) {
  constexpr unsigned rounds_per_message_max = 4;
  const bool peers_go_on =
      has_new_peer_messages() || ++waited_[static_cast<std::size_t>(work)] <= rounds_per_message_max;
  if (!peers_go_on || std::chrono::steady_clock::now() >= peers_first_until_) peers_first_until_.reset();
  return peers_first_until_.has_value();
}

bool Precedence::count_round(Work work) {
  unsigned& rounds = rounds_[static_cast<std::size_t>(work)];
  if (++rounds < rounds_per_turn(work)) return true;
  rounds = 0;
  return false;
}

unsigned Precedence::rounds_per_turn(Work work) const {
  constexpr unsigned fewest = 8;
  // A new connection may bring a heartbeat or a caller without any list, so it yields little to kept ones that read.
  const bool urgent_work_waits = crowded(Work::heartbeats) || crowded(Work::first_requests);
  const bool requests_wait = crowded(Work::requests) || crowded(Work::resumed);
  switch (work) {
    case Work::heartbeats:
    case Work::reserved_accepts:
      return fewest;
    case Work::first_requests:
    case Work::requests:
    case Work::resumed:
      return crowded(Work::heartbeats) ? 4 * fewest : fewest;
    case Work::handshakes:
      if (urgent_work_waits) return 8 * fewest;
      return requests_wait ? 2 * fewest : fewest;
    // Accepts do not wait for handshakes: HandshakeTurns can be fair only to networks whose connections it has.
    case Work::flood_accepts:
    case Work::accepts:
      if (urgent_work_waits) return 16 * fewest;
      return requests_wait ? 4 * fewest : fewest;
  }
  return fewest;
}

}  // namespace muster::net
