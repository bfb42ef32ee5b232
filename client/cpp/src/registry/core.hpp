#pragma once

#include <sys/types.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <type_traits>
#include <utility>

#include "client/cpp/src/registry/checker.hpp"
#include "client/cpp/src/registry/discovery.hpp"
#include "client/cpp/src/registry/finder.hpp"
#include "client/cpp/src/registry/keeper.hpp"
#include "client/cpp/src/registry/reporter.hpp"
#include "client/cpp/src/registry/watcher.hpp"

namespace muster::registry {

/// A client's thread, and the tasks that run there.
class Core : public std::enable_shared_from_this<Core> {
 public:
  /// Starts the thread. In a child process after a fork, the result is never destroyed.
  static std::shared_ptr<Core> create(Settings settings);
  ~Core();

  const Engine& engine() const { return engine_; }
  /// Whether this is a child process, which has no copy of the thread.
  bool forked() const;
  /// The error of all functions in a child process, and of some after `close`.
  Error closed() const;
  /// Whether this is the client's thread. Nothing may wait there: what it waits for happens on the same thread.
  bool on_loop() { return engine_.loop.get_executor().running_in_this_thread(); }
  /// The error of functions that would have to wait there.
  static Error cannot_wait();

  /// Runs the function on the client's thread, and returns its result. After the end of the thread it runs here.
  template <class Function>
  auto sync(Function function) {
    if constexpr (std::is_void_v<decltype(function())>) {
      run(function);
    } else {
      std::optional<decltype(function())> result;
      run([&] { result.emplace(function()); });
      return std::move(*result);
    }
  }

  /// Runs the function on the client's thread, and does not wait for it.
  void post(std::function<void()> work);

  /// Waits until `begin` has been called on the client's thread, and its argument after that: at most for `limit`.
  void wait(const std::function<void(std::function<void()> done)>& begin, Duration limit = longest);

  // The functions below run on the client's thread.

  Result<std::shared_ptr<Keeper>> add(const NewInstance& instance);
  /// Returns the front of a service that the client polls.
  Result<std::shared_ptr<Front>> front(const std::string& service);
  /// Happens when `find` need not wait any longer.
  Event& ready(const std::string& service) { return finders_.at(service)->ready(); }
  Stats stats();

  /// Drains and cancels on SIGTERM, and then calls `then`. If that is empty, the signal ends the program.
  void close_on_sigterm(std::function<void()> then);

  /// The address that an instance without one registers.
  Address address();

  /// Drains and cancels all registrations, and ends the thread. Runs on any other thread.
  Result<void> close(Duration drain);

 private:
  using Guard = boost::asio::executor_work_guard<boost::asio::io_context::executor_type>;
  using Key = std::pair<std::string, std::string>;

  explicit Core(Settings settings);
  void run(const std::function<void()>& work);
  /// As `close`, but the client goes on finding services.
  Result<void> drain_and_cancel(Duration drain);
  void stop();
  void stop_tasks();
  /// Drains and cancels all registrations. Returns those that have not ended.
  std::vector<std::shared_ptr<Keeper>> leave(Duration drain);
  Result<void> make_room_for_registration();
  bool make_room_for_service();
  Checker::Fronts fronts() const;
  void watch();
  /// Takes SIGTERM back from a handler that the program has installed after `close_on_sigterm`, now and from now on.
  void keep_intercepting_sigterm();

  const pid_t process_;
  Engine engine_;
  std::shared_ptr<Discovery> discovery_;
  std::map<Key, std::shared_ptr<Keeper>> keepers_;
  std::map<std::string, std::shared_ptr<Finder>> finders_;
  Reporter reporter_{engine_};
  std::shared_ptr<Checker> checker_;  ///< Null before the first service.
  std::shared_ptr<Watcher> watcher_;  ///< Null before the first stream.
  boost::asio::steady_timer watch_soon_;
  bool will_watch_ = false;
  /// Services that the program still uses. If one was dropped, it gets its front back.
  std::map<std::string, std::weak_ptr<Front>> fronts_;
  std::int64_t incarnation_ = 0;  ///< The last one that was used.
  bool leaving_ = false;          ///< No more registrations.
  bool closed_ = false;
  std::optional<boost::asio::posix::stream_descriptor> signal_;  ///< Becomes readable when SIGTERM arrives.
  boost::asio::steady_timer handler_check_{engine_.loop};

  std::mutex mutex_;  // guards what follows
  bool running_ = true;
  Guard guard_;
  std::thread thread_;
};

}  // namespace muster::registry
