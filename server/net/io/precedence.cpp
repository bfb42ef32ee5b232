#include "server/net/io/precedence.hpp"

namespace muster::net {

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
