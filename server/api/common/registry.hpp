#pragma once

#include <functional>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "server/api/common/api_memory.hpp"
#include "server/core/node.hpp"
#include "server/core/values/command.hpp"
#include "server/core/values/view.hpp"

// The interface through which the APIs use the registry. The APIs and the core run on one loop: use it only there.
namespace muster::api {

/// Follows the changes of the registry. Watches do. They read the core directly.
class Follower {
 public:
  /// Called while the core is being used: only note what changed, and read it in on_time().
  virtual void on_changes(const std::vector<core::Change>& changes) = 0;
  virtual void on_time() = 0;
  /// Memory is short: forget what can be made again.
  virtual void drop_caches() {}

 protected:
  ~Follower() = default;
};

/// Follows the commands of callers, also those that change nothing, such as heartbeats.
class CommandFollower {
 public:
  /// Called when the result is known, before the caller gets it. Do not execute commands here.
  virtual void on_executed(const core::Caller& caller, const core::Command& command, const core::Outcome& outcome) = 0;

 protected:
  ~CommandFollower() = default;
};

/// Keeps a follower informed until it is destroyed. The registry must outlive it.
class Subscription {
 public:
  virtual ~Subscription() = default;
  /// Calls Follower::on_time() at this time or soon after it, in a later turn of the loop. Replaces the earlier time.
  virtual void wake_at(core::Monotonic time) = 0;
};

class Registry {
 public:
  virtual ~Registry() = default;

  /// Executes a command, and calls `done` with the result. With `confirm`, `done` is called only when a peer has
  /// applied the write too, or after a time limit. Outcome::nodes is the number of nodes that have the write. `done`
  /// runs on the loop, before or after the call returns.
  virtual void execute(core::CallerPtr caller, core::Command command, bool confirm,
                       std::function<void(core::Outcome)> done) = 0;
  void execute(core::CallerPtr caller, core::Command command, std::function<void(core::Outcome)> done) {
    execute(std::move(caller), std::move(command), false, std::move(done));
  }

  /// A registration may wait for a disk or a host name before it is executed. So a write that is computed from the
  /// stored instance must read it inside `write`, which is called once the earlier commands for that instance are
  /// executed.
  virtual void after_earlier_writes(const core::Key& /*key*/, const std::function<void()>& write) { write(); }

  /// Whether this node has received the registry of the other nodes. Until then its lists would be incomplete, so
  /// respond to reads with 503.
  virtual bool ready() const = 0;

  /// See core::Reader.
  virtual void notice(core::Reader reader) = 0;
  /// A client has reported the result of a check that this node never knew. Unlike notice(), it affects only /readyz.
  virtual void notice_unknown_check() {}

  // Each view includes every write that was completed before the call.

  /// Null if the service has no live instance. All other views are never null.
  virtual core::ServiceViewPtr service(std::string_view name) const = 0;
  virtual core::RegistryViewPtr registry() = 0;
  virtual core::ServicesViewPtr services() = 0;
  virtual core::DeltaViewPtr delta() = 0;
  /// The services that have live instances at this VIP address.
  virtual std::vector<core::ServiceViewPtr> services_of_vip(std::string_view name, bool secure) = 0;
  virtual core::SelfPreservationView self_preservation() const = 0;
  virtual std::vector<core::OrphanedOverride> orphaned_overrides() const = 0;

  /// See core::Node::drop_views().
  virtual void drop_views() = 0;
  virtual void drop_views_of(const core::Key& key) = 0;

  // For followers.

  /// Both arguments must outlive the result. Do not call it, or destroy a result, while a follower is being called.
  [[nodiscard]] virtual std::unique_ptr<Subscription> subscribe(Follower& follower, CommandFollower* commands) = 0;
  virtual const core::Node& core() const = 0;
  virtual core::Monotonic monotonic() const = 0;

  /// The wall clock of this node.
  virtual core::WallMs wall_ms() const = 0;

  /// All APIs of a registry share one budget.
  ApiMemory& memory() { return memory_; }

 private:
  ApiMemory memory_;
};

}  // namespace muster::api
