#include "server/api/lists/encoding_queue.hpp"

#include <ctime>

namespace muster::api {

std::chrono::nanoseconds thread_time() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

bool EncodingQueue::take_loop_time(ListPriority priority, EncodingCost cost) {
  constexpr std::chrono::microseconds cost_of_sending{32};
  if (cost > loop_cost_max) return false;
  if (priority != ListPriority::filtered || cost <= cost_of_sending) return true;
  if (const core::Monotonic time = now(); time - second_began_ >= std::chrono::seconds(1)) {
    second_began_ = time;
    filtered_cost_ = {};
  }
  filtered_cost_ += cost;
  return filtered_cost_ <= filtered_cost_max;
}

void EncodingQueue::add(Job job) {
  if (job.priority == ListPriority::whole) return start(std::move(job));
  if (waiting_.size() >= (job.priority == ListPriority::filtered ? filtered_waiting_max : essential_waiting_max))
    return job.done(std::nullopt);
  waiting_.push_back(std::move(job));
  start_waiting();
}

void EncodingQueue::start_waiting() {
  while (running_ < running_max && !waiting_.empty()) {
    Job next = std::move(waiting_.front());
    waiting_.pop_front();
    start(std::move(next));
  }
}

void EncodingQueue::start(Job job) {
  const std::size_t places = job.priority == ListPriority::whole ? 0 : 1;
  const auto kept = std::make_shared<Job>(std::move(job));
  const auto encode = [kept, clock = thread_clock_] {
    const std::chrono::nanoseconds before = clock();
    std::exchange(kept->encode, nullptr)();  // frees the views on this thread
    return clock() - before;
  };
  const auto done = [this, kept, places, alive = std::weak_ptr(alive_)](std::optional<std::chrono::nanoseconds> took) {
    if (alive.expired()) return;
    running_ -= places;
    kept->done(took.value_or(std::chrono::nanoseconds(0)));
    start_waiting();
  };
  running_ += places;
  if (background_.submit(encode, done)) return;
  running_ -= places;
  if (kept->priority != ListPriority::essential) return kept->done(std::nullopt);
  std::chrono::nanoseconds took{0};
  const bool has_fitted = background_.run_on_loop([&] { took = encode(); });
  kept->done(has_fitted ? std::optional(took) : std::nullopt);
}

}  // namespace muster::api
