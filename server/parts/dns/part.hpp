#pragma once

#include "server/parts/interface/part.hpp"

namespace muster::app::dns {

/// Answers DNS queries on a port of its own, if `dns.listen` is set.
bridges::PartKind part_kind();

}  // namespace muster::app::dns
