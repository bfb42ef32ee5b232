#include "server/net/overload/throttle.hpp"

#include <algorithm>
#include <utility>

namespace muster::net {
namespace {

constexpr std::chrono::milliseconds throttle_delay{100};
constexpr std::chrono::microseconds cost_per_response{100};
constexpr std::chrono::nanoseconds cost_per_byte{5};
constexpr std::chrono::milliseconds cost_per_turn{2};

}  // namespace

void Throttle::add(Waiting& waiting, std::size_t bytes) {
  waiting.due_ = Clock::now() + throttle_delay;
  waiting.cost_ = cost_per_response + cost_per_byte * static_cast<Clock::rep>(bytes);
  queue_.push_back(waiting);
  if (!std::exchange(running_, true)) wait_until(waiting.due_);
}

void Throttle::wait_until(Clock::time_point time) {
  timer_.expires_at(time);
  timer_.async_wait([weak = weak_from_this()](const boost::system::error_code&) {
    if (const auto self = weak.lock()) self->release();
  });
}

void Throttle::release() {
  const Clock::time_point now = Clock::now();
  Clock::duration cost{0};
  while (!queue_.empty() && queue_.front().due_ <= now && cost < cost_per_turn) {
    Waiting& waiting = queue_.front();
    queue_.pop_front();
    cost += waiting.cost_;
    waiting.on_released();
  }
  running_ = !queue_.empty();
  if (running_) wait_until(std::max(queue_.front().due_, now + cost));
}

}  // namespace muster::net
