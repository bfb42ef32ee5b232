#include "server/api/eureka/readers/repair_budget.hpp"

#include <algorithm>
#include <utility>

namespace muster::api::eureka {

void RepairBudget::note_reader(std::size_t list_bytes, core::Monotonic interval, core::Monotonic now) {
  using Seconds = std::chrono::duration<double>;
  if (now - window_began_ >= window()) {
    bytes_of_all_lists_ = std::exchange(byte_seconds_, 0) / Seconds(now - window_began_).count();
    window_began_ = now;
  }
  byte_seconds_ += static_cast<double>(list_bytes) * Seconds(interval).count();
}

core::Monotonic RepairBudget::period(core::Monotonic now) const {
  // The rest of the budget is for readers in doubt.
  constexpr double regular_share = 0.8;
  const bool has_readers = now - window_began_ < window() + std::chrono::minutes(2);
  if (settings_.repair_period.count() == 0 || !has_readers) return settings_.repair_period;
  return std::max<core::Monotonic>(settings_.repair_period, time_to_send(bytes_of_all_lists_ / regular_share));
}

bool RepairBudget::take(std::size_t bytes, core::Monotonic advance, std::optional<double> overload_rate,
                        core::Monotonic now) {
  using Seconds = std::chrono::duration<double>;
  constexpr double overload_share = 0.25;
  auto rate = static_cast<double>(settings_.repair_bytes_per_second);
  if (overload_rate) rate = std::min(rate, *overload_rate * overload_share);
  owed_bytes_ = std::max(owed_bytes_ - Seconds(now - std::exchange(settled_at_, now)).count() * rate, 0.0);
  if (owed_bytes_ > Seconds(std::min(advance, advance_max)).count() * rate) return false;
  owed_bytes_ += static_cast<double>(bytes);
  return true;
}

core::Monotonic RepairBudget::time_to_send(double bytes) const {
  return std::chrono::duration_cast<core::Monotonic>(
      std::chrono::duration<double>(bytes / static_cast<double>(settings_.repair_bytes_per_second)));
}

core::Monotonic RepairBudget::window() const {
  return std::clamp(settings_.repair_period, std::chrono::seconds(1), std::chrono::seconds(60));
}

}  // namespace muster::api::eureka
