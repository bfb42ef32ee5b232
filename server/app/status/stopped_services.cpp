#include "server/app/status/stopped_services.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace muster::app {
namespace {

constexpr std::chrono::seconds stopped_census_period{5};

bool is_deregistered(const api::v1::DisruptedService& service) {
  return service.outage && service.outage->cause == core::OutageCause::deregistered;
}

}  // namespace

void StoppedServices::review(core::Monotonic now) {
  const auto count = static_cast<std::size_t>(std::ranges::count_if(*outages_.services(), is_deregistered));
  const bool has_grown = count > std::exchange(asked_for_, count);
  if (count == 0 || (!has_grown && now < next_census_)) return;
  const api::v1::WatchersQuery query{.service = "", .limit = peer::calls_max, .calls = peer::CallScope::unknown_names};
  const bool has_asked = census_.ask_for_calls(query, [this](api::v1::CollectedCalls collected) {
    may_all_be_called_ = collected.calls.truncated && collected.calls.incoming.size() >= peer::calls_max;
    called_.clear();
    for (peer::Call& call : collected.calls.incoming) called_.insert(std::move(call.callee));
  });
  if (has_asked) next_census_ = now + stopped_census_period;
}

bool StoppedServices::contains(std::string_view service) const {
  const api::v1::DisruptedList all = outages_.services();
  const auto found = std::ranges::lower_bound(*all, service, std::less(), &api::v1::DisruptedService::name);
  return found != all->end() && found->name == service && is_deregistered(*found) && !may_all_be_called_ &&
         !called_.contains(service);
}

}  // namespace muster::app
