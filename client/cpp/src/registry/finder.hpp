#pragma once

#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <string>

#include "client/cpp/src/registry/engine.hpp"
#include "client/cpp/src/registry/front.hpp"
#include "client/cpp/src/registry/service_view.hpp"

namespace muster::registry {

/// Polls one service, and keeps its file up to date.
class Finder final : public Task {
 public:
  /// The front may have been in use before.
  Finder(Engine& engine, std::shared_ptr<Front> front);

  const std::string& service() const { return view_.service(); }
  const std::shared_ptr<Front>& front() const { return front_; }
  std::optional<Duration> age() const { return view_.age(environment_.now()); }
  /// Happens when `find` need not wait any longer: a node has responded, the time is over, or the task has ended.
  Event& ready() { return *ready_; }

  /// Returns when the program last used the service.
  Duration last_use();
  /// Returns whether the client may drop this service: it was not used for 10 minutes, or never had an instance.
  bool spare();

  /// Asks for the list once. Returns whether a node responded.
  boost::asio::awaitable<bool> poll();

  /// Uses the list of a stream. `causes`: those of its removals. With `replaces_polls`, polls end, unless instances are
  /// preserved.
  void follow(const Instances& list, const Causes& causes, bool replaces_polls);
  /// The stream has ended, so the service is polled.
  void unwatch();
  bool watched() const { return watched_; }

 protected:
  boost::asio::awaitable<std::optional<Duration>> step() override;
  boost::asio::awaitable<void> finish() override;

 private:
  boost::asio::awaitable<void> open();
  void wait_at_most(Duration length);
  boost::asio::awaitable<void> poll_when_due();
  boost::asio::awaitable<void> write();

  boost::asio::awaitable<Result<Reply>> ask();
  boost::asio::awaitable<Causes> causes_at(std::string node);
  void publish();

  Engine& engine_;
  ServiceView view_;
  const std::shared_ptr<Front> front_;
  const std::shared_ptr<Event> ready_;
  boost::asio::steady_timer ready_limit_;
  Duration began_;
  Duration due_;  ///< Of the next poll.
  Duration last_use_;
  int failures_ = 0;  ///< In a row, before the first response.
  bool opened_ = false;
  bool polled_ = false;
  bool watched_ = false;  ///< A stream sends all changes, so that no polls are needed.
  bool warned_of_loss_ = false;
  bool warned_of_weight_ = false;
};

}  // namespace muster::registry
