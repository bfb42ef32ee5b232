#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "client/cpp/src/balance/pools.hpp"
#include "client/cpp/src/balance/share.hpp"

namespace muster::detail {

/// The groups of a service whose calls are split by version. A call first picks a group, and then a policy picks from
/// that group's pools as if they were those of the service. client/CONTRACT.md has the rules.
///
/// One writer at a time changes it, while calls read it. A call may see a mixture of the old and the new groups.
class Split {  // NOLINT(clang-analyzer-optin.performance.Padding): `turn_` needs a cache line of its own
 public:
  Split(const BalancerSettings& settings, const Random& random) : settings_(settings), random_(random) {}

  /// The writer calls this for each new list, which is sorted by id, and then `fill`.
  void regroup(std::span<Instance* const> listed);
  /// The writer calls this when the list, a weight or an ejection has changed. Allocates nothing.
  void fill(bool list_changed) noexcept;

  /// Whether all candidates for such calls have a share.
  bool applies(bool secure) const noexcept { return kinds_[secure ? 1 : 0].size.load(std::memory_order_acquire) != 0; }

  /// Returns the pools of the group for a call, or nullptr if no group has a usable endpoint that it need not avoid.
  /// A retry takes no turn, so that first attempts keep their shares.
  Pools* pick(const CallOptions& options, bool takes_turn) noexcept;

 private:
  /// Preserved instances may add the groups of an earlier split. With still more, the weights decide.
  static constexpr std::size_t groups_max = 2 * split_groups_max;

  /// Groups exist as long as the split, since a call may read one at any time. One without members can become another.
  struct Group {
    explicit Group(const std::string& zone) : pools(zone) {}

    Pools pools;
    // Only the writer uses these.
    std::string name;
    std::uint64_t hash = 0;
    std::vector<Instance*> members;  // sorted by id
  };

  /// A group, as one kind of call sees it.
  struct Entry {
    std::atomic<Pools*> pools{nullptr};
    std::atomic<std::uint64_t> hash{0};  // of its name
    std::atomic<std::uint32_t> hundredths{0};
    std::atomic<bool> usable{false};
  };

  /// The groups with candidates for calls without TLS, or with it.
  struct Kind {
    std::atomic<std::uint32_t> size{0};     // 0 if these calls are not split
    std::array<Entry, groups_max> entries;  // sorted by name
    bool all_have_shares = false;           // only the writer uses this
  };

  /// For each entry its share, or 0 if it cannot take the call.
  using Shares = std::span<const std::uint32_t>;

  Group& unused_group();
  void publish(bool secure) noexcept;
  static std::size_t owner_of(std::string_view key, const Kind& kind, Shares shares) noexcept;
  double next_turn() noexcept;

  const BalancerSettings& settings_;
  const Random& random_;
  std::array<Kind, 2> kinds_;
  std::vector<std::unique_ptr<Group>> groups_;  // sorted by name
  /// From 0 to 1, in units of 2^-64. Each split call writes it, so it is apart from what calls read.
  alignas(64) std::atomic<std::uint64_t> turn_{0};
};

}  // namespace muster::detail
