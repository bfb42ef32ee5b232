#include "server/api/consul/shares.hpp"

#include <algorithm>
#include <numeric>
#include <vector>

#include "server/api/consul/listed.hpp"
#include "server/core/values/weight.hpp"

namespace muster::api::consul {
namespace {

/// What was registered here keeps its `Weights`, even if its `Meta` has another `weight` than 0.
model::Weight weight_for_readers(const core::Entry& entry, const wire::Service& service) {
  if (entry.has_share()) return {entry.allotment->weight, entry.allotment->weight};
  thread_local model::PayloadView payload;
  model::unpack(*entry.record.registration->payload, payload);
  const model::Weight weight = core::weight_of(entry.record, payload);
  const bool keeps_own = !service.agent.empty() && !weight.is_overridden && weight.passing > 0;
  const std::uint32_t passing = keeps_own ? service.weights.passing * model::usual_weight : weight.passing;
  const std::uint32_t warning = service.weights.warning * model::usual_weight;
  return {passing, keeps_own ? warning : std::min(warning, passing)};
}

}  // namespace

void Shares::show(const core::Entry& entry, const model::Weight& weight, wire::Listed& listed) const {
  wire::Service& service = listed.service;
  service.weights.passing = std::max(weight.passing / unit, 1U);
  if (service.weights.warning > 0) service.weights.warning = std::max(weight.warning / unit, 1U);
  if (stops_weightless && entry.visible == core::Status::up && weight.passing == 0)
    listed.health.push_back({"muster-weight:" + service.id, "Weight 0", wire::critical, "", "",
                             "It is UP, but gets no calls while another instance passes and has weight."});
}

void WeightSummary::add(const WeightSummary& other) {
  divisor = std::gcd(divisor, other.divisor);
  highest = std::max(highest, other.highest);
  has_weightless = has_weightless || other.has_weightless;
  has_weighted = has_weighted || other.has_weighted;
  has_critical = has_critical || other.has_critical;
  has_usable = has_usable || other.has_usable;
}

model::Weight WeightSummary::add(const core::Entry& entry, const wire::Listed& listed) {
  const model::Weight weight = weight_for_readers(entry, listed.service);
  add({weight.passing, std::max(weight.passing, weight.warning), weight.passing == 0,
       weight.passing > 0 && passes_all_checks(listed), is_critical(listed), !is_critical(listed)});
  return weight;
}

Shares WeightSummary::shares() const {
  return {std::max(divisor, (highest + wire::Weights::max - 1) / wire::Weights::max), has_weightless && has_weighted,
          has_critical && !has_usable};
}

}  // namespace muster::api::consul
