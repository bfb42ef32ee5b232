#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "server/core/base/name_hash.hpp"
#include "server/core/base/settings.hpp"
#include "server/core/base/timer_wheel.hpp"
#include "server/core/catalog/scopes.hpp"
#include "server/core/values/view.hpp"

namespace muster::core {

struct Service;
struct Slot;

/// Counts the addresses whose instances renew, and those whose instances do not. An address counts once, however many
/// instances it has and however often it registers. An address fails when no instance at it renews.
class AddressCounts {
 public:
  /// Adds to the numbers of instances and of failing instances at the address. Negative arguments subtract.
  void add(std::uint32_t address, int instances, int failing);
  std::size_t all() const { return addresses_.size(); }
  std::size_t failing() const { return failing_; }

 private:
  struct Counts {
    int instances = 0;
    int failing = 0;
    bool fails() const { return instances > 0 && failing == instances; }
  };
  boost::unordered_flat_map<std::uint32_t, Counts> addresses_;
  std::size_t failing_ = 0;
};

/// Counts clients of one home node, to tell whether they have moved to other nodes since it became silent.
struct ClientCount {
  std::size_t now = 0;
  /// The most that the home node had shortly before it became silent. Some move before this node notices the silence.
  std::size_t had = 0;
  std::size_t lately = 0;  ///< the most since Scope::lately

  bool most_may_have_stayed() const { return now * 2 > std::max(had, lately); }
};

/// A group of leases that may fail together: those of a service, a subnet, a zone or a home node, or all leases.
struct Scope {
  ScopeKind kind = ScopeKind::all;
  std::string name;
  std::size_t members = 0;  ///< live leases, and those that expired less than one lease duration ago
  std::size_t failing = 0;  ///< the members that are late, preserved or expired
  AddressCounts addresses;  ///< not used for a home node
  /// The number of failing leases of each service. Only for subnets, zones and all.
  boost::unordered_flat_map<const Service*, std::size_t> failing_services;

  bool silent = false;  ///< the scope is a home node, and no messages arrive from it
  bool ended = false;   ///< it has closed its link, as the process of a node does when it ends
  /// The members of a home node without copies: all of them, and those of Eureka and Nacos.
  ClientCount clients, foreign_clients;
  Monotonic lately{0};

  // While its leases are preserved:
  bool preserved = false;
  bool ending = false;
  Cause ending_cause = Cause::preservation_expired;
  std::string released_by;  ///< the operator who ended it early
  Monotonic since{0};
  Monotonic next_batch{0};
  WallMs since_ms = 0;
  TimerList waiting;  ///< preserved slots, the longest preserved first
  std::size_t waiting_count = 0;
};

/// Decides whether leases expire because instances died or because the network is broken. A lease counts as failing as
/// soon as it is late. If it expires, it counts for one more lease duration.
///
/// * If a home node is silent, all its leases are preserved until half of them have renewed at other nodes. The home
///   node may still be alive and receive their heartbeats. muster's clients also leave a node that is only cut off, so
///   Eureka and Nacos clients are counted separately. Half of those must have moved if the node has closed its link,
///   and all of them otherwise.
/// * An isolated node cannot see renewals at other nodes. So it preserves the leases of all other home nodes, and those
///   that Leases puts into its own scope.
/// * A subnet, a zone or the whole registry is preserved when at least half of its instances and half of its addresses
///   fail, in several services. If most of them renew, the network works.
/// * A service is preserved when `failing_percent` of its instances and of its addresses fail.
/// * A lease whose port is open is also preserved if its home node is silent, if most of its service fails, or if this
///   node is cut off from its only peer. An open port alone is not enough, since a frozen process has one.
/// * A Eureka client with an open port stays preserved even after its home node is back: see may_wait_for_home().
///
/// A preservation ends when its scope recovers, when an operator releases it, or when its time is up. In the last two
/// cases the preserved leases are evicted in batches. An isolated node sends its clients away one by one, so in the
/// scopes of its home nodes the time counts for each lease.
///
/// While a lease is preserved, its slot has no timer. When that ends, for whatever reason, the slot gets a timer that
/// fires at once, so that no lease is forgotten.
///
/// Runs on the registry loop. `now` does not advance while the process is suspended.
class SelfPreservation {
 public:
  /// `wheel` has the timers of the leases, and must outlive this object.
  SelfPreservation(const SelfPreservationSettings& settings, TimerWheel& wheel, NameHash hash = {})
      : settings_(settings), wheel_(wheel) {
    for (ScopesByName& scopes : scopes_) scopes = ScopesByName(0, hash);
  }

  void reconfigure(const SelfPreservationSettings& settings) { settings_ = settings; }

  /// Starts to count a lease; `zone` may be empty.
  void join(Slot& slot, std::string_view address, std::string_view zone, NodeChoice choice = NodeChoice::sticky);
  /// Starts to count the lease of a copy from another registry. One program renews all copies, so their end says
  /// nothing about the network. They decide nothing for other leases, and only an isolated node preserves them: if
  /// their home node is silent, that program has either moved to another node or died.
  void join_as_copy(Slot& slot, NodeChoice choice);
  /// Sets the home node of the lease. It is empty for this node. Precondition: join() was called.
  void set_home(Slot& slot, std::string_view home);
  enum class HomeState : std::uint8_t {
    explained,  ///< it is reachable, or is known to have stopped
    ended,      ///< it has closed its link, and is silent since
    silent,
  };
  /// Updates which home nodes are silent. Call this often.
  void update_homes(const std::function<HomeState(const std::string& home)>& state_of, Monotonic now);

  /// Sets whether this node is cut off from a majority that may serve its clients, or is still merging its writes.
  void set_isolated(bool isolated) { isolated_ = isolated; }
  /// Sets whether this node is cut off from its peers, even if it has only one.
  void set_alone(bool alone) { alone_ = alone; }

  /// Stops counting a lease, and preserving it.
  void leave(Slot& slot);
  /// Call it with true when the lease becomes late, and with false when it is renewed. A renewal also ends its
  /// preservation. `home_silent`: the lease is late only because its home node is silent.
  void set_failing(Slot& slot, bool failing, bool home_silent = false);
  /// Call it when the silence of its home node no longer explains why a lease fails.
  void end_excuse(Slot& slot);

  /// Call it when a lease expires. True: the lease is preserved. False: evict it.
  bool preserve(Slot& slot, Monotonic now, WallMs wall_ms);
  /// Stops preserving a lease, if it is preserved. It still counts as failing.
  void stop_preserving(Slot& slot);

  struct Eviction {
    Slot* slot = nullptr;
    Cause cause = Cause::preservation_expired;
    std::string by;  ///< the operator who released it
  };
  struct Progress {
    std::vector<Preservation> began, ended;
    std::vector<Slot*> recovered;  ///< slots whose scope recovered: give each a full lease again
    std::vector<Eviction> evict;   ///< the next batch of leases whose preservation ends
  };
  /// Ends preservations whose scope recovered or whose time is up. Call it about every 100 ms. The cost grows with the
  /// number of preserved scopes and of returned slots.
  Progress advance(Monotonic now, WallMs wall_ms);

  bool release(ScopeKind kind, std::string_view name, Monotonic now, const std::string& by = {});

  std::vector<Preservation> preservations(Monotonic now, WallMs wall_ms) const;
  std::size_t preserved_instances() const { return preserved_instances_; }

 private:
  /// The keys refer to the names of the scopes.
  using ScopesByName = boost::unordered_flat_map<std::string_view, std::unique_ptr<Scope>, NameHash>;

  ScopesByName& scopes_of(ScopeKind kind) { return scopes_[static_cast<std::size_t>(kind)]; }
  Scope& scope(ScopeKind kind, std::string_view name);
  void count_out(Scope*& scope, std::uint32_t address);
  void drop_if_unused(Scope* scope);
  static void count_failing(Slot& slot, bool failing);
  static void count_failing(Scope& scope, const Slot& slot, bool failing);
  bool too_many_fail(const Scope& scope) const;
  bool several_services_fail(const Scope& scope) const;
  Scope* failing_scope_of(const Slot& slot) const;
  bool is_kept_by_open_port(const Slot& slot, const Scope& scope) const;
  void stop_preserving_recovered(Scope& scope, Progress& progress);
  void begin(Scope& scope, Monotonic now, WallMs wall_ms);
  bool times_each_lease(const Scope& scope) const;
  void evict_batch(Scope& scope, Progress& progress, Monotonic now);
  void end(Scope& scope, Progress& progress, Monotonic now, WallMs wall_ms);
  std::chrono::seconds preserve_max(const Scope& scope) const;
  Preservation describe(const Scope& scope, Monotonic now, WallMs wall_ms) const;

  SelfPreservationSettings settings_;
  TimerWheel& wheel_;
  std::array<ScopesByName, scope_kinds.size()> scopes_;
  std::vector<Scope*> preserving_;   ///< scopes that are preserved, in the order in which that began
  std::vector<Preservation> began_;  ///< since the last advance()
  std::size_t preserved_instances_ = 0;
  bool isolated_ = false;
  bool alone_ = false;
};

/// Whether the client runs, but may not renew for minutes after its home node has hung or lost its host. Spring's
/// Eureka client waits 180 s for a response, and backs off between its attempts.
bool may_wait_for_home(const Slot& slot);

/// The /24 or /64 network of an IP address, in CIDR notation; empty if the text is not an IP address.
std::string subnet_of(std::string_view address);

}  // namespace muster::core
