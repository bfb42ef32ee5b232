#include "server/net/pauses/pauses.hpp"

#include "server/net/overload/departures.hpp"

namespace muster::net {

void Pauses::note_first_connection(int socket, Time now) {
  last_running_ = now - age_of_input(socket);
  note_running(now);
}

bool Pauses::has_delayed(int socket) const {
  const Time now = std::chrono::steady_clock::now();
  return now - age_of_input(socket) <= woke_at_;
}

}  // namespace muster::net
