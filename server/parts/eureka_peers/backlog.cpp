#include "server/parts/eureka_peers/backlog.hpp"

#include <algorithm>
#include <utility>

namespace muster::parts::eureka_peers {

void News::add(const News& more) {
  registration = registration || more.registration;
  override_ = override_ || more.override_;
  heartbeat = heartbeat || more.heartbeat;
  end = end || more.end;
  dirty_min_ms = std::max(dirty_min_ms, more.dirty_min_ms);
}

void Backlog::add(const Waiting& waiting) {
  const auto [place, is_new] = places_.try_emplace(waiting.key);
  if (is_new) place->second = order_.insert(order_.end(), waiting);
  place->second->news.add(waiting.news);
  place->second->rejections = std::max(place->second->rejections, waiting.rejections);
}

void Backlog::put_back(const Waiting& waiting) {
  add(waiting);
  const auto place = places_.at(waiting.key);
  place->since = waiting.since;
  order_.splice(order_.begin(), order_, place);
}

Waiting Backlog::take() {
  Waiting first = std::move(order_.front());
  order_.pop_front();
  places_.erase(first.key);
  return first;
}

void Backlog::clear() {
  places_.clear();
  order_.clear();
}

}  // namespace muster::parts::eureka_peers
