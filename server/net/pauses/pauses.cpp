#include "server/net/pauses/pauses.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace muster::net {
namespace {

std::chrono::milliseconds age_of_input(int socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  ::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size);
  return std::chrono::milliseconds(info.tcpi_last_data_recv);
}

}  // namespace

void Pauses::note_first_connection(int socket, Time now) {
  last_running_ = now - age_of_input(socket);
  note_running(now);
}

bool Pauses::has_delayed(int socket) const {
  const Time now = std::chrono::steady_clock::now();
  return now - age_of_input(socket) <= woke_at_;
}

}  // namespace muster::net
