#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "proto/model/payload.hpp"
#include "proto/model/preservation.hpp"
#include "server/core/base/time.hpp"
#include "server/core/values/evidence.hpp"
#include "server/core/values/record.hpp"

// What readers get. All views are immutable, shared, and safe on any thread. The first reader that encodes a view
// attaches the encoded body to it, and later readers use that.
namespace muster::core {

/// Eureka's actionType: the kind of the last change.
enum class Action : std::uint8_t { added, modified, deleted };

/// Times of an instance. `registered_ms` and `up_since_ms` are read from the record: see write_times.hpp. The others
/// are by the clock of this node.
struct Times {
  WallMs registered_ms = 0;  ///< start of the present lease
  WallMs renewed_ms = 0;     ///< last renewal when the entry was made; InstanceState has the current one
  WallMs up_since_ms = 0;    ///< when it was first UP; 0 if it never was
  WallMs updated_ms = 0;     ///< last change of content
  WallMs evicted_ms = 0;     ///< when it was removed; 0 while it is live
};

/// The order in which the instances of a service get calls. See reserve.hpp.
enum class Rank : std::uint8_t { own, reserve, last_resort };

/// How far it is in doubt that an instance which is UP works.
enum class Doubt : std::uint8_t {
  none,
  unknown,  ///< nobody can tell: its lease is preserved without a probe, or it is a stale copy
  failing,  ///< it does not respond, and is UP only because its service fails open; or the same holds for its original
};

/// What decides whether a reserve is needed. It is up to date only while the service has a reserve.
struct Standing {
  Rank rank : 2 = Rank::own;
  Doubt doubt : 2 = Doubt::none;
  bool is_weightless : 1 = false;
  bool is_idle : 1 = false;  ///< the decision: it is a reserve that would be UP, but is not needed

  bool operator==(const Standing&) const = default;
};

/// What the split of its service makes of an instance. See portions.hpp.
struct Allotment {
  std::uint32_t portion = 0;     ///< its place in Portions::all()
  std::uint32_t share = 0;       ///< that of its portion, as a model::Share; 0 if the guard has taken it back
  std::uint32_t own_weight = 0;  ///< the one that applies now
  std::uint32_t weight = 0;
  bool is_drained = false;         ///< it would be UP without the split
  MetadataOverrides patches = {};  ///< those of the record, with the weight and the share
};

/// One instance at one moment.
struct Entry {
  std::shared_ptr<const std::string> service;  ///< canonical name, shared by all its instances
  std::string id;
  Record record;
  Times times;
  Status visible = Status::up;
  Action action = Action::added;
  Succession succession : 2 = Succession::none;  ///< of a checked instance; it is no content, and changes no revision
  bool had_silent_host : 1 = false;              ///< that is why it was presumed dead
  Standing standing = {};
  /// Since when this node shows it as DOWN although the record says UP, by the wall clock; or 0. See liveness.hpp.
  std::uint32_t presumed_dead_s = 0;
  std::shared_ptr<const Allotment> allotment = {};  ///< null unless it is live, and its service has a split

  bool presumed_dead() const { return presumed_dead_s != 0; }
  bool is_up_or_idle() const { return visible == Status::up || standing.is_idle; }
  bool is_drained_by_split() const { return allotment && allotment->is_drained; }
  bool has_share() const { return allotment && allotment->share > 0; }
  /// Whether a split keeps it out of service, or would if nothing else did.
  bool lacks_share() const { return allotment && allotment->share == 0 && visible != Status::up; }
  /// What readers see in place of the registered metadata. May be null.
  const MetadataOverrides* shown_patches() const {
    return allotment ? &allotment->patches : record.metadata_overrides.get();
  }
  Key key() const { return {*service, id}; }
};
using EntryPtr = std::shared_ptr<const Entry>;

/// A hash of 128 bits over all live instances: their keys, incarnations, payloads, metadata overrides, visible statuses
/// and overrides. Equal content gives equal hashes on all nodes that presume the same instances dead. It is a sum over
/// the instances, so a change costs O(1).
struct ContentHash {
  std::uint64_t low = 0;
  std::uint64_t high = 0;

  bool operator==(const ContentHash&) const = default;
  ContentHash& operator+=(const ContentHash& other);
  ContentHash& operator-=(const ContentHash& other);
  std::string hex() const;  ///< 32 hexadecimal digits
};

/// The number of live instances by visible status, indexed by the Status enum.
using StatusCounts = std::array<std::size_t, model::status_count>;

/// Encoded bodies attached to an immutable view. Any thread may fill a slot, and the first value stays. The core does
/// not know the meaning of the slots: `server/api` numbers them. Only a slot that is used takes memory.
class Bodies {
 public:
  using Value = std::shared_ptr<const void>;

  Value find(std::size_t slot) const;
  /// Puts a value into a slot that is empty. Returns the value of the slot, which may be an earlier one.
  Value put(std::size_t slot, Value value) const;

 private:
  mutable std::mutex mutex_;
  mutable std::map<std::size_t, Value> values_;
};

/// Up to `instances_max` neighbouring instances in the order (service, id). Segments are encoded one by one, and
/// unchanged ones are shared between views. A segment may begin and end inside a service.
struct Segment {
  static constexpr std::size_t instances_max = 256;

  std::vector<EntryPtr> entries;  ///< never empty
  Bodies bodies;
};
using SegmentPtr = std::shared_ptr<const Segment>;

struct LeaseMark {
  LeaseState state = LeaseState::ok;
  std::uint32_t since_s = 0;    ///< when this node learned of the state, by its wall clock
  bool is_home_silent = false;  ///< the lease became late only because its home node stopped reporting
};

/// A segment with the lease states of its instances at one moment.
struct LeasedSegment {
  SegmentPtr segment;
  std::shared_ptr<const std::vector<LeaseMark>> marks;  ///< one for each entry, or none if all leases are ok

  LeaseMark mark(std::size_t row) const { return marks->empty() ? LeaseMark{} : (*marks)[row]; }
};

using LeaseStatesById = std::map<std::string, LeaseState, std::less<>>;

/// One service. `revision` grows with every change of content on this node. `hash` is the same on every node.
struct ServiceView {
  std::string name;
  std::uint64_t revision = 0;
  std::uint64_t lease_states_revision = 0;  ///< grows with every change of a lease state
  ContentHash hash;
  std::vector<SegmentPtr> segments;  ///< in order; they have no instance of another service
  std::size_t size = 0;
  StatusCounts counts{};
  /// Null if all leases are ok. Views share it until a state changes.
  std::shared_ptr<const LeaseStatesById> overdue_leases;
  Bodies bodies;

  /// Instances that are not listed are ok.
  const LeaseStatesById& lease_states() const {
    static const LeaseStatesById none;
    return overdue_leases ? *overdue_leases : none;
  }
  template <class F>
  void for_each(F&& f) const {
    for (const SegmentPtr& segment : segments)
      for (const EntryPtr& entry : segment->entries) f(entry);
  }
};
using ServiceViewPtr = std::shared_ptr<const ServiceView>;

struct ServiceSummary {
  std::shared_ptr<const std::string> name;
  std::uint64_t revision = 0;
  ContentHash hash;
  std::size_t size = 0;
  StatusCounts counts{};
};

/// All live instances. `revision` grows with every change of content.
struct RegistryView {
  std::uint64_t revision = 0;
  ContentHash hash;
  std::vector<SegmentPtr> segments;  ///< in order; together they have all live instances
  std::size_t size = 0;
  StatusCounts counts{};
};
using RegistryViewPtr = std::shared_ptr<const RegistryView>;

/// The services with live instances, and some that have none left. Views share groups of summaries until these change,
/// so building a view costs O(groups) and not O(services).
struct ServicesView {
  using Group = std::shared_ptr<const std::vector<ServiceSummary>>;

  RegistryViewPtr registry;  ///< the totals of the registry at the same moment, without segments
  std::vector<Group> groups;
  std::size_t size = 0;    ///< number of services with live instances
  ContentHash names_hash;  ///< of their names alone
};
using ServicesViewPtr = std::shared_ptr<const ServicesView>;

/// Returns the summaries of services with live instances, ordered by name. Any thread; O(n log n).
std::vector<ServiceSummary> in_order(const ServicesView& view);

/// What changed within the retention: one entry for each instance, with its current content and last action, oldest
/// change first. `registry` is the state at the same moment; the Eureka hash is made of its counts.
struct DeltaView {
  RegistryViewPtr registry;
  std::vector<EntryPtr> entries;
};
using DeltaViewPtr = std::shared_ptr<const DeltaView>;

/// Instances of any services, for example those with the same VIP address.
using ListView = std::vector<EntryPtr>;

/// Returns the instances of `segment` whose VIP list has this name. The list is split at commas and not trimmed, as in
/// Eureka. Any thread; O(instances).
ListView pick_vip(const Segment& segment, std::string_view name, bool secure);
/// The names in both VIP lists of an instance, as model::service_key() returns them: ordered, and each once.
std::vector<std::string> vip_keys(const model::PayloadView& payload);

/// One instance, with values that may change without a change of content.
struct InstanceState {
  EntryPtr entry;  ///< null if there is no such instance
  LeaseState lease = LeaseState::ok;
  WallMs renewed_ms = 0;                  ///< last renewal
  WallMs expires_ms = 0;                  ///< when the lease ends unless it is renewed, by the wall clock of this node
  std::int64_t dirty_ms = 0;              ///< the newest dirty timestamp received
  NotProbed not_probed = {};              ///< only in the outcome of ReadInstance
  std::optional<Evidence> evidence = {};  ///< only there, too
  EntryPtr successor = {};                ///< only there, too: the instance that has taken its address and port
};

using model::scope_kinds;
using model::ScopeKind;
using model::to_string;
using Preservation = model::Preservation;

struct SelfPreservationView {
  bool enabled = true;
  std::vector<Preservation> preservations;  ///< the preservations of all nodes, those of this node first
  std::vector<std::string> missing;         ///< addresses of nodes whose preservations are unknown here
  std::size_t presumed_dead = 0;            ///< instances that this node shows as DOWN: see liveness.hpp
};

/// An override without a live instance, for operators.
struct OrphanedOverride {
  Key key;
  model::ShownOverride override_;
  std::shared_ptr<const model::Extensions> extensions = {};  ///< they have the drains of owners

  Record as_record() const { return {.override_ = override_, .extensions = extensions}; }
};

}  // namespace muster::core
