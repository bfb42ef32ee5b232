#pragma once

#include <string>

#include "client/sync/compare/state.hpp"

namespace muster::sync {

/// Returns the body with which a copy is registered in muster.
std::string registration_of(const Entry& entry, const std::string& ip, unsigned lease_s);

/// Whether a copy that muster lists has the fields of the entry, as far as muster shows them.
bool is_registered_as(const Item& copy, const Entry& entry);

/// Whether the metadata `weight` is only muster's form of the metadata `nacos-weight`.
bool weight_repeats_nacos(const Entry& entry);

/// A third of the lease, but from 1 to 10 s.
unsigned renewal_interval_s(unsigned lease_s);

}  // namespace muster::sync
