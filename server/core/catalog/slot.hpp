#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include <boost/container/deque.hpp>

#include "server/core/base/timer_wheel.hpp"
#include "server/core/catalog/claims.hpp"
#include "server/core/catalog/lease.hpp"
#include "server/core/catalog/other_hosts.hpp"
#include "server/core/catalog/port_record.hpp"
#include "server/core/catalog/scopes.hpp"
#include "server/core/values/evidence.hpp"
#include "server/core/values/portions.hpp"
#include "server/core/values/record_memory.hpp"
#include "server/core/values/reserve.hpp"
#include "server/core/values/supply.hpp"
#include "server/core/values/view.hpp"

// What a node keeps for itself about services and instances, beside the immutable entries that readers get.
namespace muster::core {

/// Revisions in the change log. Most services have few, and an empty std::deque takes 600 bytes.
using ChangeNumbers = boost::container::deque<std::uint64_t, void,
                                              boost::container::deque_options<boost::container::block_size<8u>>::type>;

/// The last time at which a service, or the whole registry, failed open. See census.hpp.
struct Shortage {
  Monotonic at = never;
  std::uint32_t failing = 0;  ///< instances that had failed together
  bool none_served = false;
};

/// The largest size before instances have left. See memory_budget.hpp.
struct RecentPeak {
  std::size_t bytes = 0;
  Monotonic until = never;
};

/// A service with an instance, a tombstone, an orphaned override or a recent change.
struct Service {
  std::shared_ptr<const std::string> name;
  std::size_t group = 0;  ///< index of the group that contains its summary
  std::size_t place = 0;  ///< index in that group
  std::size_t slots = 0;  ///< instances, live or not
  std::size_t size = 0;   ///< live instances
  StatusCounts counts{};
  std::size_t presumed_dead = 0;
  Supply supply;
  std::unique_ptr<Standings> standings;  ///< of its live instances; null unless one of them is a reserve
  Portions* portions = nullptr;          ///< null unless it has a split; the catalog owns them
  Shortage shortage;
  std::size_t bytes = 0;                 ///< the part of Catalog::live_bytes() for its instances
  std::size_t bytes_with_room = 0;       ///< `bytes` after its last write before the registry was full
  std::size_t crashed_bytes = 0;         ///< the part of `bytes` for instances that seem to have crashed
  std::size_t bytes_before_crashes = 0;  ///< the most that the others took before one of those crashed
  RecentPeak peak;
  std::uint64_t revision = 0;
  std::uint64_t lease_states_revision = 0;
  ContentHash hash;
  LeaseStatesById lease_states;
  std::shared_ptr<const LeaseStatesById> lease_states_of_views;  ///< a copy; null until a reader needs it
  std::map<std::string, std::size_t, std::less<>> vips;  ///< VIP names of live instances, with the number of instances
  std::map<std::string, std::size_t, std::less<>> secure_vips;
  ChangeNumbers changes;      ///< revisions in the change log
  std::uint64_t dropped = 0;  ///< the last revision that the change log has dropped; it sets and explains this
  ServiceViewPtr view;        ///< null until a reader needs it

  std::size_t up() const { return counts[static_cast<std::size_t>(Status::up)]; }
};

struct OrderedLeaf;

/// What a node knows about one instance: a live record with its lease, a tombstone, an orphaned override, or only a
/// recent change. The timer fires when the lease must be evaluated. After the record has ended, it fires when the
/// tombstone may be forgotten. While the lease is preserved, the slot has no timer: its hook is in the list of its
/// scope.
///
/// Each member that is a class keeps its state private, and names the part that writes it. The order saves memory: with
/// `no_unique_address`, the next member lies in the padding.
struct Slot : TimerHook {
  // The record, and its place in the catalog. The catalog and its indexes write these.
  EntryPtr entry;
  Service* service = nullptr;
  OrderedLeaf* leaf = nullptr;  ///< while it is live
  std::uint64_t change = 0;     ///< revision of the last change
  std::uint64_t key_hash = 0;   ///< the position in the content tree while the instance is live
  ContentHash hash;             ///< what it adds to the hash of its service while it is live
  std::uint64_t digest = 0;     ///< what it adds to the sums of the content tree while it is live
  bool live = false;
  bool via_gateway = false;         ///< it is live, and gateway_of() its record is not empty
  bool may_share_port = false;      ///< it is live, and another instance has had its address and port meanwhile
  bool lease_has_failed = false;    ///< it is live, and has a lease and a last_failure()
  bool lease_is_succeeded = false;  ///< and that names a successor: see successors.hpp
  bool has_crashed = false;         ///< it is live, and counts in Service::crashed_bytes
  bool archived = false;            ///< see Tombstones

  /// Self-preservation counts the lease in these scopes while it is live, and for one lease duration after it expired.
  Scopes scopes;
  [[no_unique_address]] Lease lease;
  Lateness lateness;
  [[no_unique_address]] Claims claims;
  PortFindings findings;
  ProbeRequests probes;
  PortRecord port;
  std::uint32_t row = 0;  ///< in one of the catalog's tables of entries, unless its record is empty
  [[no_unique_address]] OtherHosts other_hosts;
  std::uint32_t full_state = 0;  ///< for Replica: the number of the last full state of a peer that contained it
  [[no_unique_address]] ClientConnection connection;
  std::optional<Evidence> evidence;  ///< of the last verdict, while it is overdue or a suspect; Records writes it

  Key key() const { return entry->key(); }
  LeaseState lease_state() const { return lateness.state(); }
  bool is_overdue() const { return lateness.state() != LeaseState::ok; }
  /// Whether it is UP, or would be if this node did not presume it dead.
  bool would_be_up() const { return entry->visible == Status::up || entry->presumed_dead(); }
  /// Whether the lease has run out since its last renewal, even if it has more time now.
  bool lease_has_run_out() const { return lease.had_grace() || lateness.was_preserved(); }
  /// What the probes have found since the lease has been overdue.
  Port port_state() const { return is_overdue() ? findings.state_ : Port::unknown; }
  /// Whether the port is open, and no other instance explains that.
  bool port_speaks_for_it() const { return port_state() == Port::open && !lease_is_succeeded; }
  /// Running time of the end of the record.
  Monotonic ended() const { return ended_; }

 private:
  friend class Tombstones;         // its map is ordered by `ended_`, so nothing else may change it
  std::uint32_t ended_bytes_ = 0;  ///< what it adds to the sums of Tombstones; 0 unless it is one of them
  Monotonic ended_{0};
};

inline bool has_earlier_key(const Slot* a, const Slot* b) {
  return a->service == b->service ? a->entry->id < b->entry->id : *a->service->name < *b->service->name;
}

}  // namespace muster::core
