#include "server/net/pauses/sender_probe.hpp"

#include <poll.h>

#include <string_view>

namespace muster::net {
namespace {

constexpr std::string_view response_start = "HTTP";
constexpr std::uint8_t probe_steps_max = 40;  // ten seconds, with the usual ticks

bool is_reset(int socket) {
  pollfd state{.fd = socket, .events = 0, .revents = 0};
  return ::poll(&state, 1, 0) == 1;
}

}  // namespace

SenderProbe::Verdict SenderProbe::step(ByteStream& stream) {
  if (is_reset(stream.descriptor())) return Verdict::gone;
  if (++steps_ > probe_steps_max) return Verdict::silent;
  if (stream.unacknowledged() > 0) return Verdict::pending;
  has_found_sender_ = sent_ == response_start.size();
  if (has_found_sender_) return Verdict::waits;
  char letter = response_start[sent_++];
  const iovec piece{&letter, 1};
  // The socket is empty, so only a broken one refuses a byte.
  return stream.write({&piece, 1}) == 1 ? Verdict::pending : Verdict::gone;
}

}  // namespace muster::net
