#include "server/net/overload/departures.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <utility>

namespace muster::net {

bool has_left(int socket) {
  pollfd state{.fd = socket, .events = POLLRDHUP, .revents = 0};
  return ::poll(&state, 1, 0) == 1;
}

std::chrono::milliseconds age_of_input(int socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  ::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size);
  return std::chrono::milliseconds(info.tcpi_last_data_recv);
}

void Departures::note(int socket) {
  constexpr int goodbye_bytes_max = 31;        // a close_notify of TLS, which asks for no answer
  constexpr unsigned patience_min_ms = 1'000;  // if a client leaves sooner, the server is not to blame
  int unread = 0;
  if (gave_up_ || ::ioctl(socket, FIONREAD, &unread) != 0 || unread <= goodbye_bytes_max) return;
  gave_up_ = age_of_input(socket) >= std::chrono::milliseconds(patience_min_ms);
}

bool Departures::check() {
  constexpr unsigned enough = 3;
  ticks_in_a_row_ = std::exchange(gave_up_, false) ? std::min(ticks_in_a_row_ + 1, enough) : 0;
  return ticks_in_a_row_ == enough;
}

}  // namespace muster::net
