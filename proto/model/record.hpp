#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "proto/model/instance.hpp"
#include "proto/model/payload.hpp"
#include "proto/model/version.hpp"

// The state of one instance, as nodes replicate and store it. These are only values: `server/core` has the rules.
namespace muster::model {

/// Identifies an instance. `service` is in lower case, as service_key() returns it. `id` is exactly as registered.
struct Key {
  std::string service;
  std::string id;

  auto operator<=>(const Key&) const = default;
};

/// Why an instance was removed, or why a view changed.
enum class Cause : std::uint8_t {
  registered,
  changed,                ///< registered again with different content, or its status or metadata was set
  drained,                ///< an override was set
  undrained,              ///< an override was removed or expired
  cancelled,              ///< its owner removed it
  expired,                ///< its lease ran out
  preservation_expired,   ///< preserved until the time limit of the preservation
  preservation_released,  ///< preserved until an operator released the scope
  conflict,               ///< two hosts register and renew with the same id; this is reported, but changes nothing
  unreachable,            ///< its home node found that its process has ended, though its lease runs on
  reachable_again,        ///< it has renewed after that
};
std::string_view to_string(Cause cause);

/// What the instance registered. Written by every accepted registration.
struct Registration {
  Version version;
  Incarnation incarnation = 0;
  /// When two registrations are merged, the one with the higher rank wins. If the ranks are equal, the later one wins.
  /// So a delayed write of an earlier incarnation does not replace a newer one. The rank is the incarnation. But it is
  /// always above the rank of the incarnation that was replaced, since the clock of a client can be set back.
  Incarnation rank = 0;
  Payload payload;
  Status reported = Status::up;
  LeaseTerms lease;
  std::int64_t dirty_ms = 0;  ///< Eureka's lastDirtyTimestamp
};

/// A metadata entry that was set or removed after the registration. It replaces the entry of the payload with this key.
struct MetadataOverride {
  Version version;
  std::optional<std::string> value;  ///< absent if the entry was removed
};
using MetadataOverrides = std::map<std::string, MetadataOverride, std::less<>>;

/// Further members of a record, by name: see server/core/encoding. A node also keeps and forwards those that it does
/// not know. The last version of each wins, and they are dropped when the instance registers again after it was
/// removed.
using Extensions = MetadataOverrides;

/// The longest lifetime of an override. If a record has a later end, it is damaged or wrong, and the override ends
/// after this time.
inline constexpr std::chrono::seconds override_ttl_max{365 * 24 * 3600};

/// A status that an operator set. A drain is the value OUT_OF_SERVICE. A removed override keeps its version.
struct Override {
  Version version = {};
  std::optional<Status> value = {};
  std::string reason = {};
  std::string by = {};
  std::int64_t until_ms = 0;      ///< 0 if it has no end
  bool ends_with_cancel = false;  ///< true for a status, which an eviction ends too; false for a drain
  /// Zero if a caller made this write. A node that ends, restores, inherits or sums up an override names that one here.
  /// Its write then counts as made right after that, so a later override that it had not received yet still wins.
  Version ends = {};
};

/// The override that readers see. It may sum up the drains of owners, so only core::Draft sets a new one.
struct ShownOverride : std::shared_ptr<const Override> {
  ShownOverride() = default;
  explicit ShownOverride(Override value) : shared_ptr(std::make_shared<const Override>(std::move(value))) {}
};

/// The home node, at which the instance renews. Written by every accepted registration, and when another node becomes
/// the home.
struct Home {
  Version version;
  Origin node;
};

/// The home node found that the process of the instance has ended, though its lease runs on. Only the home node writes
/// this. It ends with the next write of `Home`: a registration, a renewal, or a move to another node.
struct Unreachable {
  Version version;
  Version home;  ///< the version of `Home` that this was based on
  std::string reason;
};

/// Removes an instance. Has a cancel, an eviction, or both; the two merge independently. Of two cancels, the one with
/// the greater `fenced` wins. Of two evictions, the one with the later `evicted_home` wins. If these are equal, the
/// later one wins. The tombstone stays in the record until its retention ends, even if the instance registers again.
struct Tombstone {
  Version cancelled = {};  ///< zero if there is no cancel
  Incarnation fenced = 0;  ///< registrations up to this incarnation are ignored as late
  Version evicted = {};    ///< zero if there is no eviction
  Cause why = Cause::expired;
  Version evicted_home = {};  ///< the version of `Home` that the eviction was based on
  // For display only. Nodes may have different texts.
  std::string cancelled_by = {};  ///< address or name of the caller
  std::string evicted_by = {};    ///< the caller that released the preservation; empty if the eviction was automatic

  Version version() const { return std::max(cancelled, evicted); }
  Cause cause() const { return cancelled > evicted ? Cause::cancelled : why; }
  const std::string& by() const { return cancelled > evicted ? cancelled_by : evicted_by; }
};

/// The last cancel and the last eviction that a registration superseded, each with the version of that registration.
/// They merge independently, in the same order as those of tombstones. A registration that superseded one cancel has
/// not superseded a cancel with a greater `fenced`, even an earlier one.
struct Superseded {
  struct Cancel {
    Incarnation fenced = 0;
    Version cancelled;
    Version version;

    auto operator<=>(const Cancel&) const = default;
  };
  struct Eviction {
    Version evicted_home;
    Version evicted;
    Version version;

    auto operator<=>(const Eviction&) const = default;
  };
  Cancel cancel;
  Eviction eviction;

  bool operator==(const Superseded&) const = default;
};

/// The replicated state of one key. Each member merges independently, and the last version wins, except where the
/// member has its own rule above. When an instance registers again after it was removed, its earlier metadata overrides
/// are dropped. Rare members are pointers to immutable, shared values.
struct Record {
  std::optional<Registration> registration = {};
  std::shared_ptr<const MetadataOverrides> metadata_overrides = {};
  ShownOverride override_ = {};
  Home home = {};
  std::shared_ptr<const Unreachable> unreachable = {};
  std::shared_ptr<const Tombstone> tombstone = {};
  std::shared_ptr<const Superseded> superseded = {};
  std::shared_ptr<const Extensions> extensions = {};
};

/// The state of a lease, as its home node sees it. It is not part of the content: no hash or shared encoding includes
/// it.
enum class LeaseState : std::uint8_t { ok, late, preserved };
std::string_view to_string(LeaseState state);

}  // namespace muster::model
