#include "server/api/consul/shares.hpp"

#include <algorithm>
#include <numeric>
#include <vector>

#include "server/api/common/weight.hpp"
#include "server/api/consul/listed.hpp"

namespace muster::api::consul {
namespace {

/// What was registered here keeps its `Weights`, even if its `Meta` has another `weight` than 0.
Weight weight_for_readers(const core::Entry& entry, const wire::Service& service) {
  thread_local model::PayloadView payload;
  model::unpack(*entry.record.registration->payload, payload);
  const Weight weight = weight_of(entry.record, payload);
  const bool keeps_own = !service.agent.empty() && !weight.is_overridden && weight.passing > 0;
  const std::uint32_t passing = keeps_own ? service.weights.passing * usual_weight : weight.passing;
  const std::uint32_t warning = service.weights.warning * usual_weight;
  return {passing, keeps_own ? warning : std::min(warning, passing)};
}

}  // namespace

void show_shares(std::span<const core::Entry* const> entries, std::span<wire::Listed> listed) {
  std::vector<Weight> weights;
  weights.reserve(listed.size());
  std::uint32_t unit = usual_weight, highest = 0, highest_passing = 0;
  for (std::size_t i = 0; i < listed.size(); ++i) {
    const Weight& weight = weights.emplace_back(weight_for_readers(*entries[i], listed[i].service));
    unit = std::gcd(unit, weight.passing);
    highest = std::max({highest, weight.passing, weight.warning});
    if (passes_all_checks(listed[i])) highest_passing = std::max(highest_passing, weight.passing);
  }
  unit = std::max(unit, (highest + wire::Weights::max - 1) / wire::Weights::max);
  for (std::size_t i = 0; i < listed.size(); ++i) {
    wire::Service& service = listed[i].service;
    service.weights.passing = std::max(weights[i].passing / unit, 1U);
    if (service.weights.warning > 0) service.weights.warning = std::max(weights[i].warning / unit, 1U);
    if (entries[i]->visible == core::Status::up && !gets_calls(weights[i].passing, highest_passing))
      listed[i].health.push_back({"muster-weight:" + service.id, "Weight 0", wire::critical, "", "",
                                  "It is UP, but gets no calls while another instance passes and has weight."});
  }
}

}  // namespace muster::api::consul
