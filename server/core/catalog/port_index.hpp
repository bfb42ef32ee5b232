#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include <boost/container/static_vector.hpp>
#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>

#include "server/core/catalog/slot.hpp"

namespace muster::core {

/// Hashes of the address of an instance with each of its ports.
using Endpoints = boost::container::static_vector<std::uint64_t, 2>;
/// Precondition: there is a registration.
Endpoints endpoints_of(const Record& record);
bool share_endpoint(const Endpoints& a, const Endpoints& b);

/// Finds the live instances by their address and port.
class PortIndex {
 public:
  /// at() and neighbours_of() leave out an endpoint with more instances than these. The second limit is lower, since
  /// its callers ask for each instance.
  static constexpr std::size_t instances_max = 2'000, neighbours_max = 256;

  /// Both read the slot's present record.
  void add(Slot& slot);
  void remove(Slot& slot);

  /// The instances at an endpoint, ordered by Slot::key_hash.
  std::vector<Slot*> at(std::uint64_t endpoint, std::size_t count_max = instances_max) const;
  /// The other instances at the endpoints of this one.
  std::vector<Slot*> neighbours_of(const Slot& slot) const;
  /// Whether an instance other than this one is at one of these endpoints.
  bool has_others(const Endpoints& endpoints, const Slot& slot) const;

  /// Notes that the record of this instance has changed.
  void mark_changed(const Slot& slot);
  /// Returns an endpoint of an instance that was marked, and forgets the mark.
  std::optional<std::uint64_t> take_changed();

 private:
  void mark(std::uint64_t endpoint);

  boost::unordered_flat_map<std::uint64_t, Slot*> single_;  ///< null if the endpoint is in `shared_`
  boost::unordered_flat_map<std::uint64_t, boost::unordered_flat_set<Slot*>> shared_;
  boost::unordered_flat_set<std::uint64_t> changed_;
  std::deque<std::uint64_t> changed_in_order_;  ///< it may still have endpoints that have left `changed_`
};

}  // namespace muster::core
