#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <utility>
#include <vector>

#include "client/sync/time.hpp"

namespace muster::sync {

/// Carries work from any thread to the main one.
class Inbox {
 public:
  void post(std::function<void()> work) {
    const std::lock_guard lock(mutex_);
    waiting_.push_back(std::move(work));
    wake_.notify_one();
  }

  /// Waits for work, but not beyond `limit`, and does all that has come.
  void run(Time limit) {
    std::unique_lock lock(mutex_);
    wake_.wait_until(lock, limit, [this] { return !waiting_.empty(); });
    auto all = std::exchange(waiting_, {});
    lock.unlock();
    for (auto& work : all) std::exchange(work, nullptr)();
  }

 private:
  std::mutex mutex_;
  std::condition_variable wake_;
  std::vector<std::function<void()>> waiting_;
};

}  // namespace muster::sync
