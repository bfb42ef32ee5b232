#include "server/app/events/empty_services.hpp"

#include <ranges>

namespace muster::app {

void EmptyServices::update(const std::string& service, bool empty, core::WallMs at_ms, bool cancelled) {
  if (const auto known = by_name_.find(service); known != by_name_.end()) {
    if (empty && at_ms < known->second.first) return;  // removals of the past arrive in any order
    forget(known->second);
  }
  if (!empty) return;
  const Order order{at_ms, ++added_};
  by_name_.emplace(by_time_.emplace(order, api::v1::GoneService{service, at_ms, cancelled}).first->second.name, order);
  if (cancelled) cancelled_.insert(order);
  if (by_time_.size() <= room_) return;
  const Order oldest = by_time_.begin()->first;
  forget(cancelled_.empty() || std::chrono::milliseconds(at_ms - oldest.first) >= memory ? oldest
                                                                                         : *cancelled_.begin());
}

void EmptyServices::forget(Order order) {
  by_name_.erase(by_time_.at(order).name);
  by_time_.erase(order);
  cancelled_.erase(order);
}

void EmptyServices::adopt(const api::v1::GoneService& service) {
  if (!by_name_.contains(service.name)) update(service.name, /*empty=*/true, service.since_ms, service.cancelled);
}

void EmptyServices::forget_if(const std::function<bool(const api::v1::GoneService&)>& is_forgotten) {
  for (auto place = by_time_.begin(); place != by_time_.end();)
    if (const auto& [order, service] = *place++; is_forgotten(service)) forget(order);
}

std::vector<api::v1::GoneService> EmptyServices::services(core::WallMs now_ms) const {
  std::vector<api::v1::GoneService> out;
  for (const auto& [order, service] : std::views::reverse(by_time_)) {
    if (std::chrono::milliseconds(now_ms - service.since_ms) >= memory) break;
    out.push_back(service);
  }
  return out;
}

}  // namespace muster::app
