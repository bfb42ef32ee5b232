#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "client/cpp/src/balance/alias_table.hpp"
#include "client/cpp/src/balance/consistent_hash.hpp"
#include "client/cpp/src/balance/evidence.hpp"
#include "client/cpp/src/balance/instance.hpp"
#include "client/cpp/src/balance/random.hpp"
#include "client/cpp/src/balance/round_robin.hpp"

namespace muster::detail {

/// The instances that a certain kind of call can go to, and what the policies need to pick one of them.
///
/// One writer at a time rewrites the lists in place, while calls read them. A call may see a mixture of the old and the
/// new lists. Each entry is an instance that is or was listed; `Activity::begin` refuses those that have left.
class Pool {
 public:
  /// For calls with TLS, or without. If a zone is given, only its instances.
  Pool(bool secure, std::string zone) : secure_(secure), zone_(std::move(zone)) {}

  /// Makes room for a list of this size.
  void reserve(std::size_t size);
  /// The writer calls this when the list, a weight or an ejection has changed. `listed` is sorted by id. Allocates
  /// nothing.
  void fill(std::span<Instance* const> listed, bool list_changed, const Random& random) noexcept;

  /// Whether an endpoint can serve the calls of this pool.
  bool accepts(const Endpoint& endpoint) const noexcept;
  bool empty() const noexcept { return table()->usable_size.load(std::memory_order_acquire) == 0; }
  /// Whether a usable instance has none of these ids.
  bool has_other_than(std::span<const std::string> ids) const noexcept;

  double mean_weight() const noexcept { return table()->mean_weight.load(std::memory_order_relaxed); }

  /// Returns `first`, or a random other instance if that is more than twice as good.
  Instance* first_or_better(Instance* first, const Random& random, const Evidence& evidence) const noexcept;

  /// Picks an instance. The caller counts the attempts from 0, and passes the number on. After some random attempts,
  /// each usable instance gets its turn, and then the result is nullptr. `takes_turn` is for `automatic`.
  Instance* pick(const CallOptions& options, std::uint32_t& attempt, bool takes_turn, const Random& random,
                 const Evidence& evidence) noexcept;

 private:
  /// Tables exist as long as the pool, since a call may read one at any time.
  struct Table {
    explicit Table(std::uint32_t capacity) : usable(capacity), weights(capacity), all(capacity), by_weight(capacity) {}

    std::atomic<std::uint32_t> usable_size{0};
    std::atomic<std::uint32_t> all_size{0};
    std::atomic<std::uint32_t> greatest_weight{0};
    std::atomic<double> mean_weight{0};          // of the usable instances
    std::vector<std::atomic<Instance*>> usable;  // sorted by id, without the ejected ones
    std::vector<std::atomic<std::uint32_t>> weights;
    std::vector<std::atomic<Instance*>> all;  // sorted by id
    AliasTable by_weight;
  };

  /// Returns `first`, unless there is evidence that another instance does less harm.
  Instance* unless_harmful(Instance* first, const Random& random, const Evidence& evidence) const noexcept;
  /// A random instance by weight, but not `first`, unless there is no other one.
  Instance* second_to(Instance* first, const Random& random) const noexcept;

  Table* table() const noexcept { return table_.load(std::memory_order_acquire); }
  const std::string* id_of_next_turn(const RoundRobin& turns) const noexcept;
  Instance* pick_owner(std::string_view key, std::uint32_t& attempt) noexcept;
  Instance* owner(std::uint32_t slot) noexcept;  // may be nullptr while the list changes

  bool secure_;
  std::string zone_;
  std::vector<std::unique_ptr<Table>> tables_;
  std::atomic<Table*> table_{nullptr};
  RoundRobin round_robin_;
  RoundRobin first_in_line_;  // of `automatic`
  Owners owners_;
};

}  // namespace muster::detail
