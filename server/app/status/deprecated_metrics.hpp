#pragma once

#include <vector>

#include <prometheus/metric_family.h>

#include "server/core/node.hpp"

namespace muster::app {

/// Adds the names and labels that metrics had in an earlier release, with the values of those in `families`.
void add_deprecated_metrics(std::vector<prometheus::MetricFamily>& families, const std::vector<core::PeerView>& peers);

}  // namespace muster::app
