#pragma once

#include <functional>

namespace muster::api {

/// Runs long jobs, such as encoding or compressing a whole registry, outside the I/O loops.
class Background {
 public:
  virtual ~Background() = default;
  /// Runs `job` on a worker thread, then `done` on the caller's loop. Jobs run one at a time, in the order given. If
  /// `job` throws, the error is logged, and `done` is called all the same. Returns false if too many jobs are waiting.
  /// Then neither function is called.
  [[nodiscard]] virtual bool run(std::function<void()> job, std::function<void()> done) = 0;
};

}  // namespace muster::api
