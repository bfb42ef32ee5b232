#pragma once

#include "server/parts/interface/part.hpp"

namespace muster::parts::dns {

/// Answers DNS queries on a port of its own, if `dns.listen` is set.
PartKind part_kind();

}  // namespace muster::parts::dns
