#pragma once

#include <algorithm>
#include <array>
#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/core/base/copy_on_write.hpp"
#include "server/core/base/name_hash.hpp"
#include "server/core/base/settings.hpp"
#include "server/core/catalog/address_index.hpp"
#include "server/core/catalog/change_log.hpp"
#include "server/core/catalog/content_tree.hpp"
#include "server/core/catalog/entry_table.hpp"
#include "server/core/catalog/ordered_leaves.hpp"
#include "server/core/catalog/port_index.hpp"
#include "server/core/catalog/slot.hpp"

namespace muster::core {

/// All slots and services of the node, indexed for look-ups, and the views built from them. It knows nothing of leases
/// and time. Only Records changes it. Runs on the registry loop.
class Catalog {
 public:
  /// `seed` is the key of the hash function, so that clients cannot choose ids that collide.
  explicit Catalog(std::uint64_t seed);

  Slot* find(std::string_view service, std::string_view id) const;
  /// The live instance with this Slot::key_hash, or null.
  Slot* find_live(std::uint64_t key_hash) const;
  const Service* find_service(std::string_view name) const;
  bool knows_service(std::string_view name) const { return find_service(name) != nullptr; }
  /// Finds the slot, or creates an empty one.
  Slot& slot(const Key& key);
  /// Returns all slots that `wanted` accepts, live or not, ordered by key.
  std::vector<Slot*> slots_where(const std::function<bool(const Slot&)>& wanted) const;
  std::vector<Slot*> live_slots_of(const Service& service) const { return leaves_.slots_of(*service.name); }
  /// Removes a slot that is not live. Also removes its service if that has no other slot and no recent change.
  void forget(Slot& slot);
  void drop_if_unused(Service& service);

  /// Replaces the entry of a slot and updates counters, hashes, order and views.
  void replace(Slot& slot, EntryPtr entry, bool live);
  /// Call it after replace() if content changed. Sets the revision of the service and of the registry.
  void changed(Service& service, std::uint64_t revision);
  void set_lease_state(Slot& slot, LeaseState state, std::uint32_t now_s);
  void set_doubt(Slot& slot, Doubt doubt);

  ServiceViewPtr service_view(std::string_view name) const;
  RegistryViewPtr registry_view() const;
  std::vector<LeasedSegment> leased_segments() const { return leaves_.leased_segments(); }
  EntryPages live_entries() const { return live_entries_.share(); }
  /// Tombstones and orphaned overrides.
  EntryPages dead_entries() const { return dead_entries_.share(); }
  ServicesViewPtr services_view() const;
  DeltaViewPtr delta_view(std::vector<EntryPtr> changed) const;
  std::vector<ServiceViewPtr> services_of_vip(std::string_view name, bool secure) const;
  std::vector<std::string> services_of_vip_key(std::string_view key, std::size_t count_max = SIZE_MAX) const;
  bool has_vip_key(std::string_view service, std::string_view key) const;

  NameHash name_hash() const { return {seed_}; }
  const ContentTree& tree() const { return tree_; }
  std::size_t live() const { return live_; }
  /// The sum of memory_of() the live instances, and of the memory of their services, VIP addresses, zones and checks.
  std::size_t live_bytes() const { return live_bytes_; }
  /// The sum of content_bytes_of() the live instances. The rest of live_bytes() is their *overhead*.
  std::size_t content_bytes() const { return content_bytes_; }
  /// What is compared with the shares of MemoryLimits: the content, and the overhead beyond its own share.
  std::size_t counted_bytes(const MemoryLimits& limits) const {
    return live_bytes_ - std::min(live_bytes_ - content_bytes_, limits.overhead_bytes);
  }
  /// The sum of memory_of_orphan() the other records.
  std::size_t orphan_bytes() const { return orphan_bytes_; }
  /// The number of services, with or without a live instance. limits.services applies to it.
  std::size_t services() const { return services_.size(); }
  std::size_t live_services() const { return live_services_; }
  /// The number of live instances that have field::probe_obstacle.
  std::size_t noted_obstacles() const { return noted_obstacles_; }
  /// The live instances by gateway_of(), without those that have none.
  const std::map<std::string, std::set<Key>, std::less<>>& by_gateway() const { return by_gateway_; }
  /// Makes all views anew, without the bodies that readers have attached.
  void drop_views();
  /// The number of instances that are shown as UP, and of those that would be if they were not presumed dead.
  std::size_t up() const { return counts_[static_cast<std::size_t>(Status::up)]; }
  std::size_t presumed_dead() const { return presumed_dead_; }
  /// The instances whose lease is late or preserved, in no particular order.
  const std::vector<Slot*>& overdue() const { return overdue_; }
  /// The number of instances that are UP, and renew, pass their checks or have an open port.
  std::size_t serving(const Service& service) const;
  std::vector<std::string> services_with_unusual_supply() const;
  const AddressIndex& addresses() const { return addresses_; }
  const PortIndex& ports() const { return ports_; }
  /// A write to an instance that may have or be a successor marks its endpoints, for Successors to examine.
  std::optional<std::uint64_t> take_changed_endpoint() { return ports_.take_changed(); }
  /// Returns the name of a service whose Standings have changed so that its reserves may have to.
  std::optional<std::string> take_changed_standings();
  bool has_changed_standings() const { return !changed_standings_.empty(); }
  /// See Standings::set_silent(). Does nothing unless the service has a reserve.
  void set_silent_own(std::string_view service, std::size_t count);
  /// The same for Standings::set_most_have_failed().
  void set_most_have_failed(std::string_view service, bool have);
  /// Sets or, with null, ends the split of a service, which need not exist. Returns its live slots, whose entries still
  /// have their earlier allotments.
  std::vector<Slot*> set_portions(const std::string& service, std::unique_ptr<Portions> portions);
  /// Null unless the service has a split.
  const Portions* portions_of(std::string_view service) const;
  /// Returns the slots of one service whose allotments no longer fit its other instances. Empty if there are none.
  std::vector<Slot*> take_unsettled_allotments();
  /// In no particular order.
  std::vector<const Service*> services_with_reserves() const;
  /// The number of live instances that are reserves.
  std::size_t reserves() const { return reserves_; }
  /// The number of late leases, whichever node is their home.
  std::size_t late() const { return by_lease_state_[static_cast<std::size_t>(LeaseState::late)]; }
  std::size_t preserved() const { return by_lease_state_[static_cast<std::size_t>(LeaseState::preserved)]; }

 private:
  /// The key of a look-up, with its hash.
  struct Wanted {
    std::size_t hash;
    std::string_view service, id;
  };
  /// A slot with its hash. When the table grows, it finds the hashes here and need not read a million slots, so the
  /// registry loop does not stop for long.
  struct Place {
    std::size_t hash;
    std::unique_ptr<Slot> slot;
  };
  struct Hash {
    using is_transparent = void;
    using is_avalanching = void;
    std::size_t operator()(const Place& place) const { return place.hash; }
    std::size_t operator()(const Wanted& wanted) const { return wanted.hash; }
  };
  struct Equal {
    using is_transparent = void;
    bool operator()(const Place& a, const Place& b) const { return a.slot == b.slot; }
    bool operator()(const Wanted& a, const Place& b) const;
    bool operator()(const Place& a, const Wanted& b) const { return (*this)(b, a); }
  };

  /// Services and their summaries, at the same indexes.
  struct SummaryGroup {
    std::vector<Service*> services;
    CopyOnWrite<std::vector<ServiceSummary>> summaries;
  };

  Wanted wanted(std::string_view service, std::string_view id) const;
  Service& add_service(const std::string& name);
  EntryTable* table_of(const Entry& entry, bool live);
  void set_entry(Slot& slot, EntryPtr entry, bool live);
  RegistryView totals() const;
  void summarise(const Service& service);
  void count_in(Slot& slot);
  void count_extensions(Slot& slot, bool add);
  void count_standing(Service& service, const Entry& entry, bool add);
  void count_portion(const Service& service, const Entry& entry, bool add);
  void count_out(Slot& slot);
  void index_vips(Service& service, const Entry& entry, bool add);

  std::uint64_t seed_;
  boost::unordered_flat_set<Place, Hash, Equal> slots_;
  /// The keys refer to the names of the services.
  boost::unordered_flat_map<std::string_view, std::unique_ptr<Service>, NameHash> services_;
  /// By model::service_key() of a VIP address: the services, each with the number of its `vips` and `secure_vips` that
  /// have this key.
  std::map<std::string, std::map<std::string_view, std::size_t>, std::less<>> vips_;
  ContentTree tree_;
  EntryTable live_entries_, dead_entries_;
  std::array<SummaryGroup, 512> groups_;  ///< with 100,000 services, about 200 in each
  // Mutable, because views are built when a reader needs them.
  mutable OrderedLeaves leaves_;
  mutable RegistryViewPtr registry_;       ///< null until a reader needs it
  mutable ServicesViewPtr services_view_;  ///< null until a reader needs it
  ContentHash hash_;
  ContentHash names_hash_;  ///< of the services with live instances
  StatusCounts counts_{};
  std::uint64_t revision_ = 0;
  std::size_t live_ = 0;
  std::size_t live_bytes_ = 0;
  std::size_t content_bytes_ = 0;
  std::size_t orphan_bytes_ = 0;
  std::size_t live_services_ = 0;
  std::size_t noted_obstacles_ = 0;
  std::size_t presumed_dead_ = 0;
  std::size_t reserves_ = 0;
  std::set<std::string> changed_standings_;
  std::map<std::string, std::unique_ptr<Portions>, std::less<>> portions_;
  std::set<std::string> changed_portions_;
  std::vector<Slot*> overdue_;
  AddressIndex addresses_;
  PortIndex ports_;
  std::map<std::string, std::set<Key>, std::less<>> by_gateway_;
  /// Number of instances by lease state; those that are ok are not counted.
  std::array<std::size_t, 3> by_lease_state_{};
};

}  // namespace muster::core
