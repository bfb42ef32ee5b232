#pragma once

#include "server/parts/interface/part.hpp"

namespace muster::app::consul {

/// Serves Consul's discovery API on a port of its own, if `consul.listen` is set.
bridges::PartKind part_kind();

}  // namespace muster::app::consul
