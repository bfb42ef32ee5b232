#include "server/core/base/running_time.hpp"

#include <algorithm>
#include <utility>

#include "server/core/base/guesses.hpp"

namespace muster::core {
namespace {

/// After a stop, renewals that waited get this time before leases expire.
constexpr Monotonic expiry_delay_min{20'000};
constexpr Monotonic expiry_delay_max{250'000};

}  // namespace

RunningTime::RunningTime(Now now)
    : monotonic_(now.monotonic), wall_ms_(now.wall_ms), trusted_(now), wake_up_(now.monotonic + wake_period) {}

void RunningTime::advance(Now now) {
  const Monotonic before = std::exchange(monotonic_, std::max(monotonic_, now.monotonic));
  wall_ms_ = now.wall_ms;
  trusted_.advance({monotonic_, wall_ms_});
  // A call that is in time proves that the node runs, even if its timer waits behind requests.
  const Monotonic late = monotonic_ - std::max(wake_up_, before);
  const bool is_stutter = late < stutter_max && before < stutter_until_;
  const Monotonic pause = late >= pause_min && !is_stutter && applies(Guess::pause) ? late : Monotonic{0};
  paused_ += pause;
  if (behind_ || stood_lately_ + to_make_up_ > Monotonic{0}) stand(monotonic_ - before - pause);
  if (pause > Monotonic{0}) note_pause(pause);
  if (late > lateness) resume(late, before < reading_until_);
}

void RunningTime::set_behind(bool behind, Monotonic stand_max) {
  if (behind_ && !behind) to_make_up_ = backlog_notice;
  behind_ = behind;
  stand_max_ = stand_max;
}

/// Takes from a span of awake time the part in which running time stands.
void RunningTime::stand(Monotonic span) {
  const Monotonic wanted = behind_ ? span : std::min(span, to_make_up_);
  const Monotonic granted = std::clamp(stand_max_ - stood_lately_, Monotonic{0}, wanted);
  to_make_up_ -= std::min(span, to_make_up_);
  stood_ += granted;
  stood_lately_ = std::max(stood_lately_ + granted - (span - wanted), Monotonic{0});
}

void RunningTime::note_pause(Monotonic length) {
  ++pauses_;
  last_pause_ = {length, running()};
  if (length >= last_long_pause_.length || running() > last_long_pause_.end + client_backoff_max)
    last_long_pause_ = last_pause_;
}

void RunningTime::resume(Monotonic stop, bool was_reading) {
  sleep();
  stutters_ = was_reading;
  resumed_before_ = std::exchange(resumed_, running());
  reading_until_ = monotonic_ + std::clamp(stop, expiry_delay_min, expiry_delay_max);
  if (stop >= pause_min) stutter_until_ = monotonic_ + stutter_gap;
}

}  // namespace muster::core
