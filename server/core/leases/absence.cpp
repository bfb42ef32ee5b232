#include "server/core/leases/absence.hpp"

#include "server/core/base/guesses.hpp"

namespace muster::core {
namespace {

/// After a pause, the requests that have waited are read within this time.
constexpr Monotonic reading_time{1'000'000};

}  // namespace

void Absence::pass_time(bool is_merging) {
  const bool is_alone = membership_.announces_isolation();
  is_isolated_ =
      (is_alone && membership_.most_expected() > 1 && applies(Guess::isolation)) || (is_isolated_ && is_merging);
  if (is_isolated_ && !isolated_since_) isolated_since_ = time_.running();
  if (is_isolated_ || !isolated_since_) return;
  last_isolation_ = {time_.running() - *isolated_since_, time_.running()};
  isolated_since_.reset();
}

bool Absence::may_have_delayed(Monotonic last_renewal, Monotonic interval) const {
  const auto has_delayed = [&](const RunningTime::Pause& away) {
    return away.length >= interval && last_renewal < away.end + interval;
  };
  return has_delayed(time_.last_long_pause()) || has_delayed(last_isolation_);
}

Monotonic Absence::sent_at(Monotonic read_at) const {
  const RunningTime::Pause pause = time_.last_pause();
  const Monotonic after_pause = time_.running_at(read_at) - pause.end;
  return after_pause >= Monotonic{0} && after_pause < reading_time ? read_at - after_pause - pause.length : read_at;
}

}  // namespace muster::core
