#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "server/api/common/registry.hpp"
#include "server/api/eureka/eureka_api.hpp"

namespace muster::api::eureka {

/// The budget of bytes for large lists and deltas. A calm node has no limit. An overloaded one aims at half of what it
/// sent while it was calm, which leaves its loop to heartbeats and handshakes. Lives on the loop.
class SendBudget final : Follower {
 public:
  /// The references must outlive this object.
  SendBudget(Registry& registry, const Settings& settings)
      : registry_(registry), settings_(settings), timer_(registry.subscribe(*this, nullptr)) {}
  SendBudget(const SendBudget&) = delete;
  SendBudget& operator=(const SendBudget&) = delete;

  /// Returns nothing while the node is calm.
  std::optional<double> bytes_per_second() const;
  /// Whether a response of this size may go now, ahead of none that waits.
  bool allows(std::size_t bytes);
  /// Call it for each response, also for one that went without asking.
  void spend(std::size_t bytes);
  /// Calls `send` when there is room, in the order of the calls, but no later than `deadline`. Deadlines must not
  /// decrease. A connection has one request at a time, so the limit of connections bounds the queue.
  void wait(std::function<void()> send, core::Monotonic deadline);

 private:
  struct Waiting {
    std::function<void()> send;
    core::Monotonic deadline{0};
  };

  void on_changes(const std::vector<core::Change>& /*changes*/) override {}
  void on_time() override;
  std::optional<double> settle();
  bool has_room();

  Registry& registry_;
  const Settings& settings_;
  core::Monotonic settled_at_{0};
  double calm_bytes_per_second_ = 0;  ///< a moving average, which stands still during an overload
  double owed_bytes_ = 0;             ///< sent in advance during the present overload
  std::deque<Waiting> waiting_;
  const std::unique_ptr<Subscription> timer_;
};

}  // namespace muster::api::eureka
