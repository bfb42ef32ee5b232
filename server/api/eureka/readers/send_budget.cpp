#include "server/api/eureka/readers/send_budget.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <utility>

namespace muster::api::eureka {
namespace {

/// The average covers one round of fetches.
constexpr double calm_average_s = 30;
/// What a node may send that has had no readers before its overload.
constexpr double large_responses_per_second_min = 4;
/// How far a burst may go ahead of the budget. Responses that cannot wait go beyond it, but only a little of that debt
/// is kept, so that it ends soon after them.
constexpr double burst_s = 1, debt_max_s = 3;
constexpr std::chrono::milliseconds queue_check_period{10};
/// About a millisecond with TLS. The loop then reads heartbeats again.
constexpr int responses_per_turn = 4;
constexpr double repair_share_in_overload = 0.1;
/// However small that share is, repairs go on at this pace, unless the setting for a calm node is lower still.
constexpr double overload_repair_pause_max_s = 5;
/// A longer time without large responses may be a hang, which says nothing about what the readers need.
constexpr double counted_silence_max_s = 1;

}  // namespace

bool SendBudget::allows(std::size_t bytes) {
  return bytes < settings_.large_bytes_min || (waiting_.empty() && has_room());
}

void SendBudget::spend(std::size_t bytes) {
  if (bytes < settings_.large_bytes_min) return;
  if (const std::optional<double> rate = settle())
    owed_bytes_ = std::min(owed_bytes_ + static_cast<double>(bytes), *rate * debt_max_s);
  else
    calm_bytes_per_second_ += static_cast<double>(bytes) / calm_average_s;
}

void SendBudget::wait(std::function<void()> send, core::Monotonic request_age) {
  // The least patient clients give up after 5 s. The response ages while it waits, so a retention below the default
  // shortens the wait in proportion.
  const auto wait_max =
      std::min<core::Monotonic>(std::chrono::seconds(2), registry_.core().delta_reach().retention / 90);
  if (request_age >= wait_max) return send();
  if (waiting_.empty()) timer_->wake_at(registry_.monotonic() + queue_check_period);
  waiting_.push_back({std::move(send), registry_.monotonic() + wait_max});
}

bool SendBudget::take_repair(std::size_t bytes, core::Monotonic advance) {
  const std::optional<double> overload_rate = settle();
  const auto rate = static_cast<double>(settings_.repair_bytes_per_second), size = static_cast<double>(bytes);
  if (owed_repair_bytes_ > std::chrono::duration<double>(std::min(advance, repair_advance_max)).count() * rate)
    return false;
  // An overloaded node counts a repair as larger than it is, so that the next one comes later.
  const double pause_s = overload_rate ? size / (*overload_rate * repair_share_in_overload) : 0;
  owed_repair_bytes_ += std::max(size, std::min(pause_s, overload_repair_pause_max_s) * rate);
  return true;
}

void SendBudget::on_time() {
  const core::Monotonic now = registry_.monotonic();
  for (int sent = 0; !waiting_.empty(); ++sent) {
    if (now < waiting_.front().deadline && !has_room()) return timer_->wake_at(now + queue_check_period);
    if (sent == responses_per_turn) return timer_->wake_at(now);
    const std::function<void()> send = std::move(waiting_.front().send);
    waiting_.pop_front();
    send();
  }
}

/// Pays off the debts for the time since the last call. Returns the bytes per second of an overloaded node, and nothing
/// for a calm one.
std::optional<double> SendBudget::settle() {
  const core::Monotonic now = registry_.monotonic();
  const double passed_s = std::chrono::duration<double>(now - std::exchange(settled_at_, now)).count();
  std::optional<double> rate;
  if (registry_.core().delta_reach().is_overloaded)
    rate = std::max(calm_bytes_per_second_ / 2,
                    large_responses_per_second_min * static_cast<double>(settings_.large_bytes_min));
  else
    calm_bytes_per_second_ *= std::exp(-std::min(passed_s, counted_silence_max_s) / calm_average_s);
  owed_bytes_ = rate ? std::max(owed_bytes_ - passed_s * *rate, 0.0) : 0;
  owed_repair_bytes_ =
      std::max(owed_repair_bytes_ - passed_s * static_cast<double>(settings_.repair_bytes_per_second), 0.0);
  return rate;
}

bool SendBudget::has_room() {
  const std::optional<double> rate = settle();
  return !rate || owed_bytes_ < *rate * burst_s;
}

}  // namespace muster::api::eureka
