#include "server/core/health/port_outage.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace muster::core {
namespace {

/// A program may listen before it registers, and meanwhile pass the checks of its predecessor. But an instance that has
/// really recovered must be able to get a neighbour. So the time depends on how sure the nodes were of the death.
constexpr std::chrono::seconds to_register_after_death{30}, to_register_after_silence{5};

}  // namespace

void PortOutage::resume(const Moment& moment) {
  phase_ = moment.fails ? Phase::closed_unless_it_answers : Phase::open;
  registration_ = moment.registration;
}

void PortOutage::note(const model::CheckResult& result, const Moment& moment) {
  if (!result.was_tried()) return;
  const bool responds = result.passed() || result.is_answer();
  const bool has_vanished = std::exchange(was_refused_, !responds && !result.is_silence()) && result.is_silence();
  if (moment.is_hidden && time_to_register_.count() > 0) time_to_register_ = to_register_after_death;
  if (responds) {
    if (result.passed() && phase_ >= Phase::closed_unless_it_answers) reopened_at_ = moment.now;
    if (result.passed() || phase_ != Phase::closed) phase_ = Phase::open;
    return;
  }
  // A port that has only been closed since the registration may not listen yet, or wait for a firewall rule.
  if (phase_ == Phase::never_open && !has_vanished) return;
  if (phase_ == Phase::open) time_to_register_ = {};
  if (phase_ == Phase::open || has_vanished) registration_ = moment.registration;
  phase_ = Phase::closed;
  if (moment.fails && result.is_silence())
    time_to_register_ = std::max<Monotonic>(time_to_register_, to_register_after_silence);
}

bool PortOutage::may_have_changed_hands(const Moment& moment) const {
  if (moment.registration != registration_) return false;
  if (phase_ != Phase::open) return moment.fails;
  return moment.now - reopened_at_ < (moment.fails ? Monotonic(to_register_after_death) : time_to_register_);
}

}  // namespace muster::core
