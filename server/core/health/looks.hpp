#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <queue>
#include <utility>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "server/core/catalog/lease.hpp"

namespace muster::core {

/// The probes of one port since it last answered. Times are running time.
struct Look {
  unsigned failures = 0;
  Monotonic first_failure = never;  ///< when the first probe that failed began
  Monotonic last_failure = never;   ///< when the last one began
  bool was_refused = false;         ///< by the last failure, which shows that the host runs
  bool was_untried = false;         ///< this node lacked something for the last probe, such as IPv6
  Monotonic last_probe = never;     ///< when the last probe began
  /// Failures of probes that began before this time say nothing, since the port has answered here or at a peer.
  Monotonic answered_until = never;
};

/// The looks that go on at this node, by Slot::key_hash, and when each wants its next probe.
class Looks {
 public:
  /// The most urgent first. The probes of overdue leases must not wait for those that can only hide an instance sooner.
  enum class Priority : std::uint8_t { lease, suspect, spare };

  /// Begins a look, or returns the one that goes on.
  Look& at(std::uint64_t key_hash) { return looks_[key_hash].look; }
  /// Null if there is none.
  const Look* find(std::uint64_t key_hash) const;
  /// Of all looks, in no particular order.
  std::vector<std::uint64_t> key_hashes() const;
  void end(std::uint64_t key_hash) { looks_.erase(key_hash); }

  /// Does nothing if a probe of this priority is due earlier.
  void probe_by(std::uint64_t key_hash, Monotonic due, Priority priority);
  void cancel_probes(std::uint64_t key_hash);
  /// Returns the look whose probe has been due the longest. It then has no further probe planned.
  std::optional<std::uint64_t> take_due(Priority priority, Monotonic now);
  /// Whether a probe of this priority has been due since this time. Cancelled ones count until take_due() drops them.
  bool has_backlog(Priority priority, Monotonic since) const;

 private:
  static constexpr Monotonic not_due = Monotonic::max();
  struct Planned {
    Look look;
    std::array<Monotonic, 3> due{not_due, not_due, not_due};  ///< by priority
  };
  /// An item whose time differs from that of its look was cancelled.
  using Item = std::pair<Monotonic, std::uint64_t>;
  using Queue = std::priority_queue<Item, std::vector<Item>, std::greater<>>;

  static std::size_t index(Priority priority) { return static_cast<std::size_t>(priority); }

  boost::unordered_flat_map<std::uint64_t, Planned> looks_;
  std::array<Queue, 3> queues_;  ///< by priority
};

}  // namespace muster::core
