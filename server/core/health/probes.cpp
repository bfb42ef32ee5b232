#include "server/core/health/probes.hpp"

#include <algorithm>
#include <chrono>

namespace muster::core {
namespace {

/// A node that has just caught up would fall behind again by the first contacts that have waited.
constexpr Monotonic rest_after_backlog{5'000'000};

}  // namespace

bool Probes::may_begin(Urgency urgency) const {
  if (urgency == Urgency::suspected_crash) return allowance_ >= 1 && in_flight_ < in_flight_max;
  if (time_.behind() || (urgency == Urgency::first_contact && time_.awake() < first_contacts_from_)) return false;
  const double reserved_share = urgency == Urgency::first_contact ? 0.5 : 0.25;
  return allowance_ >= settings_.probes_per_second * reserved_share &&
         static_cast<double>(in_flight_) < in_flight_max * (1 - reserved_share / 2);
}

void Probes::begin(Probe probe) {
  --allowance_;
  ++in_flight_;
  ++total_;
  begun_.push_back(std::move(probe));
}

void Probes::pass_time() {
  if (time_.behind()) first_contacts_from_ = time_.awake() + rest_after_backlog;
  const double rate = settings_.probes_per_second;
  const std::chrono::duration<double> passed = time_.awake() - std::exchange(refilled_, time_.awake());
  allowance_ = std::min(rate, allowance_ + rate * passed.count());
}

}  // namespace muster::core
