#include "server/app/events/empty_services.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace muster::app {

void EmptyServices::update(const std::string& service, bool empty, core::WallMs at_ms, bool cancelled) {
  if (const auto place = places_.find(service); place != places_.end()) {
    if (empty && at_ms < place->second->since_ms) return;  // removals of the past arrive in any order
    forget(place->second);
  }
  if (!empty) return;
  const auto earlier = std::ranges::find_if(latest_first_, [&](const auto& each) { return each.since_ms <= at_ms; });
  const auto added = latest_first_.insert(earlier, {service, at_ms, cancelled});
  places_.emplace(added->name, added);
  if (latest_first_.size() <= services_max) return;
  const auto needless = std::find_if(latest_first_.rbegin(), latest_first_.rend(), [&](const auto& each) {
    return each.cancelled || std::chrono::milliseconds(at_ms - each.since_ms) >= memory;
  });
  forget(std::prev(needless == latest_first_.rend() ? latest_first_.end() : needless.base()));
}

void EmptyServices::forget(Services::iterator service) {
  places_.erase(service->name);
  latest_first_.erase(service);
}

void EmptyServices::adopt(const api::v1::GoneService& service) {
  if (!places_.contains(service.name)) update(service.name, /*empty=*/true, service.since_ms, service.cancelled);
}

std::vector<api::v1::GoneService> EmptyServices::services(core::WallMs now_ms) const {
  std::vector<api::v1::GoneService> out;
  for (const api::v1::GoneService& service : latest_first_)
    if (std::chrono::milliseconds(now_ms - service.since_ms) < memory) out.push_back(service);
  return out;
}

}  // namespace muster::app
