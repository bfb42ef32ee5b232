#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>

#include "server/core/catalog/slot.hpp"

namespace muster::core {

/// Finds the live instances by the address that they have registered.
class AddressIndex {
 public:
  /// Both read the slot's present record.
  void add(Slot& slot);
  void remove(Slot& slot);

  bool has(std::string_view address) const;
  /// Ordered by Slot::key_hash.
  std::vector<Slot*> at(std::string_view address) const;

 private:
  // Both are by a hash of the address. Most addresses have one instance, which then needs no set.
  boost::unordered_flat_map<std::uint64_t, Slot*> single_;
  boost::unordered_flat_map<std::uint64_t, boost::unordered_flat_set<Slot*>> shared_;
};

}  // namespace muster::core
