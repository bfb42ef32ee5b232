#pragma once

#include "server/core/values/view.hpp"

namespace muster::core {

/// Returns what one live instance adds to the content hash of its service. It covers key, incarnation, payload,
/// metadata overrides, visible status and override. It leaves out lease states, home nodes, versions and local times,
/// so nodes with equal content agree. XXH3 (128 bits) with a fixed seed; it does not protect against deliberate
/// collisions.
ContentHash hash_of(const Entry& entry);

}  // namespace muster::core
