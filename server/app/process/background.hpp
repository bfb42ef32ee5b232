#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>

#include <boost/asio/io_context.hpp>

#include "server/api/common/background.hpp"
#include "server/app/process/allocation_guard.hpp"
#include "server/app/process/log.hpp"

namespace muster::app {

/// Follows the name of what a job was to do, in the message for a job that has thrown.
inline constexpr const char* job_failure_text = "the node ran out of memory, or met a bug that its log names";

/// A thread that runs jobs in order. It has a lower priority, so that encoding does not delay heartbeats on a
/// busy machine. Call submit() on the loop only. `done` is called there too.
class Background final : public api::Background {
 public:
  /// At most `jobs_max` jobs wait or run.
  Background(boost::asio::io_context& loop, Log& log, std::size_t jobs_max);
  ~Background() override;

  bool is_idle() const override { return jobs() == 0; }
  bool run_on_loop(const std::function<void()>& job) override;
  void set_jobs_max(std::size_t jobs_max) { jobs_max_ = jobs_max; }
  /// Runs all jobs under an AllocationGuard, and calls `job_ended` on the loop after each. Call it before the first
  /// job.
  void guard_memory(AllocationGuard::HasRoom has_room, std::function<void()> job_ended);

  /// Waits for the running job and drops the others. Their `done` is never called. No job runs afterwards.
  void stop();

  /// Jobs that wait or run.
  std::size_t jobs() const { return jobs_.load(std::memory_order_relaxed); }

 private:
  struct Item {
    std::function<void()> job;
    std::function<void()> done;
  };

  bool run(std::function<void()> job, std::function<void()> done) override;
  void work();
  void execute(Item item);

  boost::asio::io_context& loop_;
  Log& log_;
  std::size_t jobs_max_;  // used on the loop
  AllocationGuard::HasRoom has_room_;
  std::function<void()> job_ended_;
  bool lacked_memory_ = false;  // used by the thread
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Item> waiting_;  // guarded by mutex_
  bool stopping_ = false;     // guarded by mutex_
  std::atomic<std::size_t> jobs_{0};
  std::thread thread_;
};

}  // namespace muster::app
