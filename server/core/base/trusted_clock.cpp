#include "server/core/base/trusted_clock.hpp"

namespace muster::core {

void TrustedClock::doubt() {
  if (!doubted_since_) {
    doubted_since_ = now_;
    stepped_ = true;
  } else if (agree(wall_ms_, counted_ms()) || now_ - *doubted_since_ >= doubt_max) {
    end_doubt();
  }
}

void TrustedClock::end_doubt() {
  follow_wall();
  doubted_since_.reset();
  stepped_ = false;
  ++corrections_;
}

void TrustedClock::hear(std::uint64_t wall_s) {
  if (wall_s == 0) return;
  const auto peer_ms = static_cast<WallMs>(wall_s * 1000);
  if (agree(peer_ms, wall_ms_)) {
    confirmed_ = true;
    if (doubted_since_) end_doubt();
  } else if (agree(peer_ms, counted_ms())) {
    doubted_since_ = now_;
  } else if (!confirmed_ && peer_ms < ms()) {
    offset_ms_ = peer_ms - now_.count() / 1000;
    doubted_since_ = now_;
    ++corrections_;
  }
}

}  // namespace muster::core
