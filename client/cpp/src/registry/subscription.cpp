#include "muster/subscription.hpp"

#include <optional>
#include <stop_token>
#include <thread>

#include "client/cpp/src/registry/core.hpp"
#include "muster/service.hpp"

namespace muster {

namespace {

constexpr int subscriptions_max = 64;  // for each service, since each one has a thread

using OnChange = std::function<void(const List&)>;

void call_subscriber(const std::shared_ptr<registry::Core>& core, const OnChange& changed, const List& list) {
  std::string why;
  try {
    return changed(list);
  } catch (const std::exception& exception) {
    why = exception.what();
  } catch (...) {
    why = "an unknown exception";
  }
  const std::string line = "the callback for changes of " + list.service() + " failed: " + why;
  core->post([&log = core->engine().environment.log, line] { log(line); });
}

void deliver_changes(const std::stop_token& stop, const std::shared_ptr<registry::Core>& core,
                     const std::shared_ptr<registry::Front>& front, const OnChange& changed) {
  std::shared_ptr<const List::Content> last;
  while (const auto next = front->next_after(last, stop)) {
    const bool differs = !last || last->endpoints != next->content->endpoints;
    last = next->content;
    if (differs) call_subscriber(core, changed, next->list(core->engine().environment.now()));
  }
}

}  // namespace

/// The thread of a subscription. It is created on the client's thread, and inherits the blocked signals from there.
class Subscription::Subscriber {
 public:
  Subscriber(std::shared_ptr<registry::Core> core, std::shared_ptr<registry::Front> front, OnChange changed)
      : core_(std::move(core)),
        front_(std::move(front)),
        thread_(deliver_changes, stop_.get_token(), core_, front_, std::move(changed)) {
    ++front_->subscriptions;
  }
  Subscriber(const Subscriber&) = delete;
  Subscriber& operator=(const Subscriber&) = delete;

  ~Subscriber() {
    --front_->subscriptions;
    stop_.request_stop();
    // The callback may be waiting for the client's thread.
    if (core_->on_loop() || thread_.get_id() == std::this_thread::get_id()) {
      thread_.detach();
    } else {
      thread_.join();
    }
  }

 private:
  const std::shared_ptr<registry::Core> core_;
  const std::shared_ptr<registry::Front> front_;
  std::stop_source stop_;
  std::thread thread_;
};

Result<Subscription> Service::on_change(OnChange changed) const {
  if (!changed) return Error(ErrorKind::invalid, "the callback is empty; give a function");
  if (core_->forked()) return core_->closed();
  return core_->sync([&]() -> Result<Subscription> {
    if (!core_->on_loop()) return core_->closed();  // the client's thread has ended
    if (const auto found = core_->front(front_->service); !found) return found.error();
    if (front_->subscriptions >= subscriptions_max) {
      return Error(ErrorKind::limit, "a service has at most " + std::to_string(subscriptions_max) +
                                         " subscriptions; end those that are no longer needed");
    }
    // A child process has no copy of the thread, so it must not wait for it.
    const auto destroy = [core = core_](const Subscription::Subscriber* subscriber) {
      if (!core->forked()) delete subscriber;
    };
    return Subscription({new Subscription::Subscriber(core_, front_, std::move(changed)), destroy});
  });
}

}  // namespace muster
