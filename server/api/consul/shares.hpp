#pragma once

#include <span>

#include "server/api/consul/exchange.hpp"
#include "server/core/values/view.hpp"

namespace muster::api::consul {

/// Says in Consul's terms which share of the calls each of these instances of one service should get. `listed` has the
/// listed_of() of each entry.
///
/// Consul's weights are whole numbers from 1. So all are multiplied by the least number that keeps their ratios, and an
/// instance of weight 0 gets a critical check while another one passes and has weight. A warning would not stop
/// Traefik. The check exists only in responses, so it never leads to a removal.
void show_shares(std::span<const core::Entry* const> entries, std::span<wire::Listed> listed);

}  // namespace muster::api::consul
