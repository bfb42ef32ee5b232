#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <optional>

#include <boost/asio/io_context.hpp>
#include <boost/asio/thread_pool.hpp>

namespace muster::net {

/// Threads for the long steps of connections. Their queue is short, and the loop takes a step itself when that is full.
/// So all long queues stay on the loop, where the rules for overload see them. Call every member on the loop.
class Workers {
 public:
  /// Runs on the loop after a step.
  using Continuation = std::move_only_function<void()>;
  /// Runs on a worker, and must not throw.
  using Step = std::move_only_function<Continuation()>;

  static constexpr std::size_t steps_per_thread = 16;

  explicit Workers(boost::asio::io_context& loop) : loop_(loop) {}

  /// Call it at most once. Without threads, there is never room.
  void start(std::size_t threads);
  /// Waits for all steps, and drops the continuations that have not run.
  void stop();

  bool has_room() const { return continuations_->size() < steps_max_; }
  /// Requires room.
  void run(Step step);

 private:
  boost::asio::io_context& loop_;
  std::size_t steps_max_ = 0;
  /// One for each unfinished step, whose worker fills it. A posted call sees by this pointer whether it was dropped.
  std::shared_ptr<std::list<Continuation>> continuations_ = std::make_shared<std::list<Continuation>>();
  std::optional<boost::asio::thread_pool> threads_;
};

}  // namespace muster::net
