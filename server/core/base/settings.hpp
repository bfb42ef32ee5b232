#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "proto/model/instance.hpp"
#include "proto/model/ip_address.hpp"
#include "proto/model/version.hpp"

namespace muster::core {

/// Lease terms. A registration without numbers gets the defaults.
struct LeaseSettings {
  model::LeaseTerms defaults{30, 90};
  std::uint32_t duration_max_s = 86'400;  ///< longer leases are shortened to this
  /// Doubles each lease after its first renewal, as Eureka does. If false, a lease lasts exactly its duration.
  bool doubled = false;
};

/// When leases that fail together count as a network fault. See self_preservation.hpp.
struct SelfPreservationSettings {
  bool enabled = true;
  std::size_t instances_min = 10;  ///< a service, subnet or zone with fewer addresses is never preserved
  std::size_t failing_min = 5;     ///< a scope with fewer failing addresses is never preserved
  unsigned failing_percent = 15;   ///< for a service; in larger scopes, half must fail
  std::chrono::seconds preserve_max_service{120};
  std::chrono::seconds preserve_max_infrastructure{900};
  unsigned floor_percent = 50;  ///< if less of a service is left, none of it is presumed dead: see census.hpp
};

/// Whether and where a node connects to instances, to find those whose process has ended. See suspects.hpp.
struct CrashDetectionSettings {
  bool enabled = true;
  std::vector<model::IpNetwork> allow = {};  ///< also connect to instances here if another address renews them
  bool loopback = false;                     ///< also connect to instances on this host
  unsigned probes_per_second = 2'000;
  std::set<std::string> host_addresses = {};  ///< of the node's own host, as model::to_string() writes them
  std::chrono::milliseconds silence{3'500};   ///< see suspect.hpp; zero turns that rule off
};

struct CheckSettings {
  std::vector<model::IpNetwork> allow = {};  ///< see model::may_check()
  bool hide_succeeded = true;                ///< see successors.hpp
};

/// What the records may take, by memory_of(). See memory_budget.hpp and Lifecycle::trim_tombstones().
struct MemoryLimits {
  std::size_t registry_bytes = SIZE_MAX;       ///< for live instances
  std::size_t rollout_bytes = SIZE_MAX;        ///< the same, with the reserve for rollouts
  std::size_t tombstone_bytes = SIZE_MAX;      ///< for recent removals
  std::size_t archive_bytes = SIZE_MAX;        ///< for archived removals
  std::size_t whole_archive_bytes = SIZE_MAX;  ///< above this, they are archived without their instances
  std::size_t small_changes_bytes = 0;         ///< for weights and the like, beyond `rollout_bytes`
  std::size_t crash_reserve_bytes = 0;         ///< for the replacements of crashed instances, beyond `rollout_bytes`
  std::size_t orphan_bytes = SIZE_MAX;         ///< for drains that have outlived their instances
  std::size_t overhead_bytes = 0;              ///< beside `registry_bytes`: see Catalog::counted_bytes()

  bool operator==(const MemoryLimits&) const = default;
};

/// Outcome::limit if a write is refused for lack of memory.
inline constexpr const char* memory_limit_name = "memory.limit_bytes";

/// Limits for everything that clients can grow in the core.
struct CoreLimits {
  std::size_t instances = 1'000'000;
  std::size_t services = 100'000;
  std::size_t checked_instances = 20'000;
  std::size_t orphaned_overrides = 10'000;       ///< overrides without a live record
  std::size_t tombstones = 200'000;              ///< the oldest are dropped first
  std::size_t metadata_override_entries = 64;    ///< metadata keys patched by operators, for each instance
  std::size_t changes = 200'000;                 ///< length of the change log; the oldest are dropped first
  std::size_t metadata_override_bytes = 16'384;  ///< total size of the patched keys and values, for each instance
  std::size_t archived_tombstones = 50'000;      ///< see Tombstones
  MemoryLimits memory;
};

/// How far a node that starts has copied the instances of another registry. See startup.hpp.
enum class Import : std::uint8_t { none, pending, done, failed };

/// How long a node may be away without an effect on the order of durable writes.
inline constexpr std::chrono::hours absence_max{7 * 24};

struct Settings {
  model::Origin origin;  ///< the id of this node and its boot
  LeaseSettings lease;
  SelfPreservationSettings self_preservation;
  CrashDetectionSettings crash_detection;
  CheckSettings checks;
  CoreLimits limits;
  std::size_t peers = 0;  ///< number of other nodes in the list of peers
  bool refused = false;   ///< a peer answers, but it refuses this node, or this node refuses it
  Import import = Import::none;
  std::string address = {};  ///< the address at which this node serves; if empty, the one that its peers report
  /// Every new version is greater than this mark. A node with a disk stores the mark there and keeps it ahead of
  /// Node::clock(). It passes the mark here if the wall clock was set back, so that new writes still win.
  std::uint64_t clock_mark = 0;
  std::chrono::milliseconds away{0};  ///< how long the node was down, if the state of an earlier boot is restored
  bool served_before = false;         ///< an earlier boot has served, and its state is lost
  bool started_empty = false;         ///< this boot or an earlier one did, and the node has not met its peers since
  std::chrono::seconds tombstone_retention{600};
  std::chrono::seconds change_retention{180};  ///< how long deltas contain a change, as in Eureka
  bool has_disk = false;                       ///< the node's owner executes Effects::save
};

}  // namespace muster::core
