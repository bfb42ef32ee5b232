#pragma once

#include "server/parts/interface/part.hpp"

namespace muster::parts::consul {

/// Serves Consul's discovery API on a port of its own, if `consul.listen` is set.
PartKind part_kind();

}  // namespace muster::parts::consul
