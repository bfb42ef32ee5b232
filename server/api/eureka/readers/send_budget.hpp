#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "server/api/common/registry.hpp"
#include "server/api/eureka/eureka_api.hpp"

namespace muster::api::eureka {

/// The budget of bytes for large lists and deltas. A calm node limits only its repairs. An overloaded one aims at half
/// of what it sent while it was calm, which leaves its loop to heartbeats and handshakes. Lives on the loop.
class SendBudget final : Follower {
 public:
  /// How far a burst of repairs may go ahead of their budget.
  static constexpr core::Monotonic repair_advance_max = std::chrono::seconds(30);

  /// The references must outlive this object.
  SendBudget(Registry& registry, const Settings& settings)
      : registry_(registry), settings_(settings), timer_(registry.subscribe(*this, nullptr)) {}
  SendBudget(const SendBudget&) = delete;
  SendBudget& operator=(const SendBudget&) = delete;

  /// Whether a response of this size may go now. A large one may not while others wait.
  bool allows(std::size_t bytes);
  /// Counts a response that is sent, whether or not the budget had room for it.
  void spend(std::size_t bytes);
  /// Calls `send` when there is room, in the order of the calls, but in any case before a client would give up. A
  /// connection has one request at a time, so the limit of connections bounds the queue.
  void wait(std::function<void()> send, core::Monotonic request_age);
  /// Pays for a repair. Returns false instead if repairs are more than `advance` ahead of their rate, so those with the
  /// largest advance come first.
  bool take_repair(std::size_t bytes, core::Monotonic advance);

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
  double owed_repair_bytes_ = 0;      ///< kept in bytes, so that a higher rate in the settings applies at once
  std::deque<Waiting> waiting_;
  const std::unique_ptr<Subscription> timer_;
};

}  // namespace muster::api::eureka
