#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "client/cpp/src/balance/ejections.hpp"
#include "client/cpp/src/balance/fork_mutex.hpp"
#include "client/cpp/src/balance/instance.hpp"
#include "client/cpp/src/balance/pools.hpp"
#include "client/cpp/src/balance/random.hpp"
#include "client/cpp/src/balance/retry_budget.hpp"
#include "client/cpp/src/balance/split.hpp"

namespace muster::detail {

/// Whether the endpoint has these values. An empty one means: without this metadata.
bool has_metadata(const Endpoint& endpoint, const std::map<std::string, std::string>& wanted);

/// What a balancer consists of. It lives until the balancer is destroyed and all calls have ended.
///
/// Calls use only atomic members. `mutex_` protects everything else. Calls never wait for it: one that finds it locked
/// leaves the work to a later call.
class State {
 public:
  explicit State(BalancerSettings settings);

  void update(std::vector<Endpoint> endpoints, Time now);

  /// Returns an instance on which a call has begun, or nullptr.
  Instance* begin(const CallOptions& options, Time now) noexcept;
  /// Returns false if the instance cannot have this call.
  bool begin_at(Instance& instance, bool secure, Time now) noexcept;
  void responded(Instance& instance, const Flight& flight, Time now) noexcept;
  void end(Instance& instance, Outcome outcome, const Flight& flight, Time now) noexcept;
  /// Records the outcome of a call, but neither its length nor that it ended.
  void record(Instance& instance, Outcome outcome, const Flight& flight, Time now) noexcept;

  void count_connection(std::string_view id, bool opened);

  /// Returns nullptr if this id is not listed.
  Instance* find(std::string_view id) const;
  /// The ejected endpoints whose ejection ends before `until`.
  std::vector<Endpoint> ejected(Time now, Time until);
  void prolong_ejection(std::string_view id, Time now);
  Observations take_observations(Time now);
  std::string why_none(bool secure) const;
  Evidence evidence(Time now) const noexcept { return {service_, now}; }
  RetryBudget& retries() noexcept { return retries_; }

  /// The balancer is destroyed. The last call in flight deletes the state, or this function if there is none.
  void abandon() noexcept;

 private:
  void release() noexcept;
  void apply_if_due(Time now) noexcept;
  void apply(Time now, bool list_changed) noexcept;
  /// Tries all endpoints, those to be avoided last.
  Instance* begin_elsewhere(CallOptions options, Time now) noexcept;
  Instance* find_locked(std::string_view id) const;
  /// Returns the instances that can become others. The calls of no other instance include theirs any more.
  std::vector<Instance*> find_unused();
  /// Makes an instance, or takes one that nothing uses. `before` is the instance that has this id now, or nullptr.
  Instance* make(Endpoint endpoint, const Instance* before, std::vector<Instance*>& unused);
  /// Moves the counts of an instance to `calls_`.
  void gather_calls(Instance& instance);
  const Pool& everywhere(bool secure) const noexcept { return pools_.everywhere(secure); }
  /// Those of the service, or of the group that gets this call.
  Pools& pools_for(const CallOptions& options, bool takes_turn) noexcept;
  void measure(Instance& instance, const Flight& flight, Time now) noexcept;
  void cancelled(Instance& instance, const Flight& flight, Time now) noexcept;
  bool uses_own_zone(Pools& pools, bool secure) noexcept;
  Instance* choose(Pools& pools, const CallOptions& options, std::uint32_t& attempt, Time now) noexcept;

  const BalancerSettings settings_;
  const Random random_;
  Pools pools_;
  std::atomic<std::int64_t> apply_at_{0};  // when an ejection or a step of a growing weight ends; 0 means now
  std::atomic<bool> call_failed_{false};   // since the last pick of `automatic`
  Ejections ejections_;
  Split split_;
  alignas(64) RetryBudget retries_;  // each request writes it, so it is apart from what calls read
  ServiceHistory service_;
  std::atomic<std::size_t> users_{1};  // once the balancer is destroyed: instances with calls in flight

  mutable ForkMutex mutex_;
  std::vector<std::unique_ptr<Instance>> instances_;  // all that ever were
  std::vector<Instance*> listed_;                     // sorted by id
  Observations::Calls calls_;                         // that were counted, and that no instance's tally has any more
};

}  // namespace muster::detail
