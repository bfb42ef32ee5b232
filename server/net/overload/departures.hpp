#pragma once

#include <chrono>

namespace muster::net {

/// Whether the client of this socket has closed its side. Unlike a Poller's event, the answer is never old.
bool has_left(int socket);
/// How long ago the kernel received the last bytes of this socket.
std::chrono::milliseconds age_of_input(int socket);

/// Notices that clients give up before the server has read their request or hello. On a very slow server, they leave
/// before ticks can see them wait.
class Departures {
 public:
  /// Call it when a client has left while the server was ready for its input.
  void note(int socket);
  /// Call it each tick. Returns whether clients gave up before each of the last three. Two do not suffice: the clients
  /// that left while the process was stopped are found on both sides of one tick.
  bool check();

 private:
  bool gave_up_ = false;  ///< since the last tick
  unsigned ticks_in_a_row_ = 0;
};

}  // namespace muster::net
