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

}  // namespace

std::optional<double> SendBudget::bytes_per_second() const {
  if (!registry_.core().delta_reach().is_overloaded) return std::nullopt;
  return std::max(calm_bytes_per_second_ / 2,
                  large_responses_per_second_min * static_cast<double>(settings_.large_bytes_min));
}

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

void SendBudget::wait(std::function<void()> send, core::Monotonic deadline) {
  if (waiting_.empty()) timer_->wake_at(registry_.monotonic() + queue_check_period);
  waiting_.push_back({std::move(send), deadline});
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

/// Accounts for the time since the last call, and returns bytes_per_second().
std::optional<double> SendBudget::settle() {
  const core::Monotonic now = registry_.monotonic();
  const double passed_s = std::chrono::duration<double>(now - std::exchange(settled_at_, now)).count();
  const std::optional<double> rate = bytes_per_second();
  owed_bytes_ = rate ? std::max(owed_bytes_ - passed_s * *rate, 0.0) : 0;
  if (!rate) calm_bytes_per_second_ *= std::exp(-passed_s / calm_average_s);
  return rate;
}

bool SendBudget::has_room() {
  const std::optional<double> rate = settle();
  return !rate || owed_bytes_ < *rate * burst_s;
}

}  // namespace muster::api::eureka
