#pragma once

#include "server/parts/interface/part.hpp"

// Not `prometheus`, which would hide the namespace of the library for /metrics.
namespace muster::parts::http_sd {

/// Lists the instances for Prometheus on the node's own port, if `prometheus.http_sd` is set.
PartKind part_kind();

}  // namespace muster::parts::http_sd
