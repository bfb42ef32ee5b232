#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "server/api/common/background.hpp"
#include "server/core/base/time.hpp"

namespace muster::api {

/// The estimated processor time of an encoding, on a machine where a heartbeat takes about 10 microseconds. It is not
/// adapted to the machine, since heartbeats get slower with the encoders.
using EncodingCost = std::chrono::nanoseconds;
inline constexpr EncodingCost loop_cost_max = std::chrono::milliseconds(2);

/// Decides which share of the loop and of the background thread a list may take.
enum class ListPriority : std::uint8_t {
  whole,      ///< There are few such lists. If the background is full, their readers are refused.
  filtered,   ///< Clients can ask for any number of these, so they have quotas.
  essential,  ///< Its clients take a refusal badly. It has a long queue, and the loop encodes it if the background is
              ///< full.
};

/// The processor time of the calling thread.
std::chrono::nanoseconds thread_time();

/// Passes the encodings of one API to the background thread. Belongs to the registry loop.
class EncodingQueue {
 public:
  /// How much of each second the loop spends on filtered lists.
  static constexpr EncodingCost filtered_cost_max = std::chrono::milliseconds(80);
  /// How many filtered or essential lists the background gets at a time, and how many more may wait.
  static constexpr std::size_t running_max = 4, filtered_waiting_max = 256, essential_waiting_max = 20'000;

  struct Job {
    ListPriority priority = ListPriority::whole;
    std::function<void()> encode;
    /// Gets the processor time, or nothing if the job was refused. It is also called if `encode` has thrown.
    std::function<void(std::optional<std::chrono::nanoseconds>)> done;
  };
  using Clock = std::function<core::Monotonic()>;
  using ThreadClock = std::function<std::chrono::nanoseconds()>;

  /// `background` must outlive this object.
  EncodingQueue(Background& background, Clock clock, ThreadClock thread_clock = thread_time)
      : background_(background), clock_(std::move(clock)), thread_clock_(std::move(thread_clock)) {}
  EncodingQueue(const EncodingQueue&) = delete;
  EncodingQueue& operator=(const EncodingQueue&) = delete;

  core::Monotonic now() const { return clock_(); }
  /// Returns whether the caller may encode the list on the loop, and counts it if so.
  bool take_loop_time(ListPriority priority, EncodingCost cost);
  bool is_background_idle() const { return background_.is_idle(); }
  /// Calls Job::done before or after it returns, unless this object is destroyed first.
  void add(Job job);

 private:
  void start(Job job);
  void start_waiting();

  Background& background_;
  const Clock clock_;
  const ThreadClock thread_clock_;
  std::deque<Job> waiting_;
  std::size_t running_ = 0;  ///< without whole lists
  core::Monotonic second_began_{0};
  EncodingCost filtered_cost_{0};  ///< in this second
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace muster::api
