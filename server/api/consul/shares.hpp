#pragma once

#include <cstdint>

#include "server/api/consul/exchange.hpp"
#include "server/core/values/view.hpp"
#include "server/core/values/weight.hpp"

namespace muster::api::consul {

/// Says in Consul's terms which share of the calls each instance of a list should get.
///
/// Consul's weights are whole numbers from 1. So all are multiplied by the least number that keeps their ratios, and an
/// instance of weight 0 gets a critical check while another one passes and has weight. A warning would not stop
/// Traefik. The check exists only in responses, so it never leads to a removal.
struct Shares {
  std::uint32_t unit = model::usual_weight;
  bool stops_weightless = false;
  bool are_all_critical = false;

  bool operator==(const Shares&) const = default;
  void show(const core::Entry& entry, const model::Weight& weight, wire::Listed& listed) const;
};

/// What the Shares of some instances depend on.
struct WeightSummary {
  std::uint32_t divisor = model::usual_weight, highest = 0;
  bool has_weightless = false, has_weighted = false;  ///< the second counts only those that pass
  bool has_critical = false, has_usable = false;

  void add(const WeightSummary& other);
  /// Returns the weight of the instance. `listed` is its listed_of().
  model::Weight add(const core::Entry& entry, const wire::Listed& listed);
  Shares shares() const;
};

}  // namespace muster::api::consul
