#include "server/api/eureka/readers/repair_period.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace muster::api::eureka {

using FractionalSeconds = std::chrono::duration<double>;

void RepairPeriod::note_reader(std::size_t list_bytes, core::Monotonic interval, core::Monotonic now) {
  if (now - sample_began_ >= sample_length()) {
    bytes_of_all_lists_ = std::exchange(byte_seconds_, 0) / FractionalSeconds(now - sample_began_).count();
    sample_began_ = now;
  }
  byte_seconds_ += static_cast<double>(list_bytes) * FractionalSeconds(interval).count();
}

core::Monotonic RepairPeriod::value(core::Monotonic now) const {
  // The rest of the budget is for readers in doubt.
  constexpr double regular_share = 0.8;
  const bool has_readers = now - sample_began_ < sample_length() + std::chrono::minutes(2);
  if (settings_.repair_period.count() == 0 || !has_readers) return settings_.repair_period;
  const FractionalSeconds needed(bytes_of_all_lists_ / regular_share /
                                 static_cast<double>(settings_.repair_bytes_per_second));
  return std::max<core::Monotonic>(settings_.repair_period, std::chrono::duration_cast<core::Monotonic>(needed));
}

core::Monotonic RepairPeriod::sample_length() const {
  return std::clamp(settings_.repair_period, std::chrono::seconds(1), std::chrono::seconds(60));
}

}  // namespace muster::api::eureka
