#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "proto/peer/message.hpp"
#include "server/core/base/name_hash.hpp"
#include "server/core/base/settings.hpp"
#include "server/core/base/time.hpp"
#include "server/core/catalog/entry_table.hpp"
#include "server/core/cluster/peer_view.hpp"
#include "server/core/cluster/refill.hpp"
#include "server/core/cluster/replication.hpp"
#include "server/core/cluster/startup.hpp"
#include "server/core/values/change.hpp"
#include "server/core/values/check_run.hpp"
#include "server/core/values/events.hpp"
#include "server/core/values/gateway.hpp"
#include "server/core/values/known_port.hpp"
#include "server/core/values/portions.hpp"
#include "server/core/values/probe.hpp"
#include "server/core/values/supply.hpp"
#include "server/core/values/update.hpp"
#include "server/core/values/view.hpp"

namespace muster::core {

class NodeNames;

/// Counters since the start, for /metrics.
struct Counters {
  std::uint64_t registrations = 0;  ///< number of accepted registrations, including those that change nothing
  std::uint64_t renewals = 0;
  std::uint64_t renewals_unknown = 0;
  std::uint64_t cancels = 0;
  std::uint64_t repaired = 0;     ///< records that a comparison with a peer corrected
  std::uint64_t comparisons = 0;  ///< comparisons that began
  std::uint64_t defended = 0;     ///< evictions by other nodes that were undone because the instance renews here
  std::uint64_t memory_refusals = 0;
  CrashCounters crashes;
  std::uint64_t checks = 0;  ///< that this node has run, also for other nodes
  std::uint64_t pauses = 0;  ///< how often the node itself was stopped for a second or more, which extended its leases
};

struct Gauges {
  std::size_t instances = 0;
  std::size_t instance_bytes = 0;  ///< an estimate of their memory: see MemoryLimits
  std::size_t content_bytes = 0;   ///< see Catalog::content_bytes(); a list of all instances is about as large
  std::size_t counted_bytes = 0;   ///< see Catalog::counted_bytes()
  std::size_t tombstone_bytes = 0, archive_bytes = 0, orphan_bytes = 0;
  std::size_t services = 0;
  std::size_t late = 0;
  std::size_t preserved = 0;
  std::size_t presumed_dead = 0;
  std::size_t checked_instances = 0;
  std::size_t tombstones = 0;
  std::size_t orphaned_overrides = 0;
  std::size_t changes = 0;
  std::size_t waiting_changes = 0;   ///< changes of other nodes that wait for earlier ones
  std::size_t unconfirmed = 0;       ///< replies that wait for a peer
  bool isolated = false;             ///< fewer than half of the other nodes are reachable
  bool announces_isolation = false;  ///< this has lasted for three seconds, so responses may send clients away
  bool behind = false;               ///< see Backlog
};

/// See Refill.
struct RefillView {
  peer::RefillPhase phase = peer::RefillPhase::complete;
  bool empty = false;     ///< there is no live instance
  bool single = false;    ///< the node neither has nor expects a peer
  bool saw_sign = false;  ///< see Refill::saw_sign()
};

/// Which readers a delta brings up to date.
struct DeltaReach {
  Monotonic retention{0};  ///< those whose last read is no older than this
  /// A hash of this process and the peers that it reaches; never 0. Nodes with the same one get the same changes.
  std::uint32_t cluster = 0;
  std::uint64_t revision = 0;  ///< of the registry
  std::size_t changes = 0;     ///< in the whole delta, with those that a later one has replaced
  std::size_t instances = 0;   ///< in the full list
  bool is_overloaded = false;
};

/// Everything that a node keeps on disk, at one moment. Immutable, for any thread.
struct Snapshot {
  EntryPages live;
  EntryPages dead;  ///< tombstones and orphaned overrides
  model::VersionVector known;
  model::VersionVector floors;
};

/// The registry of one node, as a pure machine: no I/O, clock, thread or log. The daemon and the simulator run the same
/// code. Call it only on the registry loop. The views that it returns may be used on any thread.
///
/// If handle() is called a second after a wake-up was due, the node was paused. Then all leases are extended by that
/// time, and none expires before renewals that waited had a chance to arrive.
class Node {
 public:
  Node(Settings settings, Now now, std::uint64_t seed);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  Effects handle(Event event, Now now);

  /// Views include every write that handle() has executed. They share unchanged parts with earlier views.
  ServiceViewPtr service(std::string_view name) const;  ///< null if the service has no live instance
  RegistryViewPtr registry();
  /// One instance, without `expires_ms` and `not_probed`. The entry is null unless it is live.
  InstanceState instance(const Key& key) const;
  /// Empty unless the instance is live and checked.
  LastCheck last_check(const Key& key) const;
  /// Whether the instance is live and checked, and this node owns the check.
  bool owns_check(const Key& key) const;
  /// The record of an instance that has ended and is still remembered, or null.
  EntryPtr ended(const Key& key) const;
  std::vector<EntryPtr> all_ended() const;
  /// When the checked instance with this key was last deregistered, on the scale of version_ms(), or 0 if that is not
  /// known. A removal is remembered for days, long after ended() has stopped returning its record.
  VersionMs removed_ms(const Key& key) const;
  /// The deregistered instances of a service, or of all for an empty name, that an operator can bring back.
  std::vector<EntryPtr> restorable(const std::string& service) const;
  /// The same for one instance, or null.
  EntryPtr restorable(const Key& key) const;
  /// Also one that has ended.
  std::optional<Fact> fact(const Key& key) const;
  std::vector<Fact> facts(FactKind kind) const;
  /// When a request of encoding/stored_requests.hpp was last made, on the scale of version_ms(), or 0.
  VersionMs requested_ms(const Key& request) const { return fact(request).value_or(Fact()).at_ms; }
  std::optional<ServiceSplit> split(std::string_view service) const;
  /// Ordered by gateway.
  std::vector<GatewayInstances> by_gateway(std::size_t examples_max) const;
  /// Makes all views anew. Call it when the bodies that are attached to them would be encoded differently now.
  void drop_views();
  /// Does the same for the views that have this instance.
  void drop_views_of(const Key& key);
  /// The segments of registry(), with the lease states.
  std::vector<LeasedSegment> leased_segments() const;
  /// In no particular order.
  std::vector<EntryPtr> preserved_instances() const;
  ServicesViewPtr services() const;
  DeltaViewPtr delta();
  /// The part of delta() that a reader of this revision lacks. Null if the revision is too old.
  DeltaViewPtr delta_since(std::uint64_t revision) const;
  /// The revision of `age` ago, without counting pauses of the node, or else the oldest that delta_since() accepts. For
  /// the same `age`, it never decreases.
  std::uint64_t revision_before(Monotonic age) const;
  DeltaReach delta_reach() const;
  /// Returns the services with a live instance that lists this VIP address, ordered by name. See pick_vip().
  std::vector<ServiceViewPtr> services_of_vip(std::string_view name, bool secure);
  /// Returns the ordered names of the services with a live instance that has this among its vip_keys().
  std::vector<std::string> services_of_vip_key(std::string_view key, std::size_t count_max = SIZE_MAX) const;
  bool has_vip_key(std::string_view service, std::string_view key) const;
  /// Unlike service(), this builds no view.
  bool has_instances(std::string_view service) const;
  /// The first instances of a service that have left, and whose registrations are still known.
  std::vector<EntryPtr> ended_instances(const std::string& service, std::size_t count_max) const;
  /// Returns the last change of each instance of a service that changed after `revision`, oldest first. Returns nothing
  /// if the history does not reach back that far or the service is unknown. The reader then needs the full view.
  std::optional<std::vector<ContentChange>> changes(std::string_view service, std::uint64_t revision) const;
  /// The revision of the last change of content, over all services.
  std::uint64_t revision() const;
  /// Returns everything that these services have now, for a reader that knows nothing.
  Update everything(const FollowedServices& services) const;
  /// Returns what has changed in these services since `revision`. Services whose history does not reach back that far
  /// are listed in full.
  Update update(const FollowedServices& services, std::uint64_t revision) const;
  /// Returns what a reader may lack that comes from another node. Lists all services in full if this node has forgotten
  /// deletes that the reader may not know of, or if the reader may have seen writes that were lost. See is_behind().
  Update update(const FollowedServices& services, const Position& position) const;
  /// Whether readers see something that known() does not cover: an instance that is presumed dead, or a part of a
  /// transfer. See Position::knows_more.
  bool shows_more_than_known() const;
  /// Whether the service has a reserve; or, for an empty name, any service. Its status does not follow from known()
  /// either.
  bool has_reserves(std::string_view service = {}) const;
  Supply supply(std::string_view service) const;
  /// The services with live instances for which Supply::is_usual() is false, in no particular order.
  std::vector<std::string> services_with_unusual_supply() const;
  /// Reads every instance of the service. Precondition: Supply::own_working is 0.
  OutageEvidence outage_evidence(std::string_view service) const;
  /// Whether this node lacks writes that a reader knows. An update would then bring back older states.
  bool is_behind(const VersionVector& known) const;
  SelfPreservationView self_preservation(Now now) const;
  TroubledServices troubled_services() const;
  /// Returns the first `limit`, ordered by key.
  std::vector<OrphanedOverride> orphaned_overrides(std::size_t limit = SIZE_MAX) const;
  std::size_t orphaned_override_count() const;
  /// Grows whenever an orphaned override comes, changes or goes.
  std::uint64_t orphaned_overrides_revision() const;
  /// The record of this key if it has an orphaned override, or null.
  EntryPtr orphaned(const Key& key) const;
  /// The records that have the drains of hosts, ordered by key. See DrainedMachine.
  std::vector<EntryPtr> host_drains() const;
  /// See HostDrains::name_at().
  std::string host_name_at(std::string_view address) const;

  /// Up to which write this node knows the writes of each node. snapshot() has this too, with all records that it
  /// keeps.
  const VersionVector& known() const;
  Snapshot snapshot();
  /// For tables of names that clients choose.
  NameHash name_hash() const;
  /// The clock of the latest version that this node has created or received. Keep Settings::clock_mark ahead of it.
  std::uint64_t clock() const;
  /// The time that a version would have now.
  Incarnation version_ms(Monotonic now) const;
  /// The limit for clocks of messages and links. Refuse greater ones. See HybridClock.
  std::uint64_t clock_limit() const;
  /// The wall clock at the last event, without steps that are in doubt. See TrustedClock.
  WallMs trusted_ms() const;
  /// Call restore() for each record of a snapshot before the first event, then restored() once. Leases start a full
  /// term.
  void restore(const KeyedRecord& item);
  /// Calls restore() for each. It frees each record and its report at once, so that the next reuses their memory.
  void restore_all(std::deque<KeyedRecord> records);
  void restored(const VersionVector& known, const VersionVector& floors);
  /// Store these beside the snapshot, and pass each to restore_port() after restored(). Losing them does no damage.
  KnownPorts known_ports() const;
  void restore_port(const KnownPort& port);
  /// Damages the record, so that tests can check that anti-entropy repairs it.
  void corrupt(const Key& key);

  NodeState state() const;
  RefillView refill() const;
  Completeness completeness() const;
  const Refill& refill_details() const;
  /// See Startup::has_waited().
  bool may_import() const;
  /// Whether the node needs to know when this connection is closed.
  bool follows(std::uint64_t connection) const;
  /// Whether the node needs HostSilence for this address.
  bool watches(std::string_view address) const;
  std::vector<PeerView> peers(Now now) const;
  /// Whether all expected peers are linked, and none is silent.
  bool hears_all_peers() const;
  std::uint64_t content_root() const;
  /// Returns the last known address of a node, also of this one, or the id of the node if there is none.
  std::string address_of(std::uint64_t node) const;
  const NodeNames& names() const;

  Counters counters() const;
  Gauges gauges() const;

  /// Replaces the settings. Those that matter only at the start have no effect: origin, clock_mark, away and
  /// served_before.
  void reconfigure(const Settings& settings);
  /// From now on, Effects::changes also has those that matter only to operators. See Change::is_unseen().
  void report_unseen_changes();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace muster::core
