#pragma once

#include <functional>
#include <memory>
#include <new>
#include <optional>
#include <type_traits>
#include <utility>

namespace muster::api {

/// Runs long jobs, such as encoding or compressing a whole registry, outside the I/O loops.
class Background {
 public:
  virtual ~Background() = default;

  /// Runs `job` on another thread, then `done` on the caller's loop. `done` gets a std::optional with the result of
  /// the job. It is empty if the job has thrown, mostly for lack of memory; the error is logged. Jobs run one at a
  /// time, in the order given. Returns false if too many jobs are waiting. Then neither function is called.
  template <class Job, class Done>
  bool submit(Job job, Done done) {
    const auto result = std::make_shared<std::optional<std::invoke_result_t<Job&>>>();
    return run([result, work = std::move(job)] { result->emplace(work()); },
               [result, finish = std::move(done)] { finish(std::move(*result)); });
  }

  /// Whether a job would begin at once. False if that is not known.
  virtual bool is_idle() const { return false; }

  /// Runs a job on the loop, for a caller that submit() has refused and that cannot wait. The job keeps to the memory
  /// limit as in the background. Returns false if it has failed for lack of memory.
  [[nodiscard]] virtual bool run_on_loop(const std::function<void()>& job) {
    try {
      job();
      return true;
    } catch (const std::bad_alloc&) {
      return false;
    }
  }

 private:
  /// Does the work of submit(). It calls `done` even if `job` has thrown.
  virtual bool run(std::function<void()> job, std::function<void()> done) = 0;
};

}  // namespace muster::api
