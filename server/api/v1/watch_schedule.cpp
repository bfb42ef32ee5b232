#include "server/api/v1/watch_schedule.hpp"

#include <algorithm>
#include <utility>

#include "server/api/v1/watch_updates.hpp"

namespace muster::api::v1 {

Waiter::Waiter(WatchSchedule& schedule, core::FollowedServices services) : group_(schedule.group(std::move(services))) {
  group_->waiters.push_back(*this);
}

WatchGroup::WatchGroup(WatchSchedule& all, core::FollowedServices followed)
    : schedule(all), services(std::move(followed)) {
  for (const std::string& service : services) schedule.followers_[service].insert(this);
  if (services.empty()) schedule.followers_[{}].insert(this);
}

WatchGroup::~WatchGroup() {
  const auto leave = [this](const std::string& service) {
    const auto place = schedule.followers_.find(service);
    place->second.erase(this);
    if (place->second.empty()) schedule.followers_.erase(place);
  };
  std::for_each(services.begin(), services.end(), leave);
  if (services.empty()) leave({});
  if (changed) std::erase(schedule.changed_, this);
  schedule.groups_.erase(services);
}

WatchSchedule::WatchSchedule(Registry& registry) : registry_(registry) {
  registry_.set_follower(this);
}

WatchSchedule::~WatchSchedule() {
  registry_.set_follower(nullptr);
}

std::shared_ptr<WatchGroup> WatchSchedule::group(core::FollowedServices services) {
  std::weak_ptr<WatchGroup>& known = groups_[services];
  if (auto group = known.lock()) return group;
  auto group = std::make_shared<WatchGroup>(*this, std::move(services));
  known = group;
  return group;
}

void WatchSchedule::wake(Waiter& waiter) {
  waiter.WaiterListHook::unlink();
  due_.push_back(waiter);
  call_by(registry_.monotonic());
}

void WatchSchedule::wake(WatchGroup& group) {
  if (!std::exchange(group.changed, true)) changed_.push_back(&group);
  call_by(next_round_);
}

void WatchSchedule::wake_all() {
  for (const auto& [services, group] : groups_)
    if (const auto alive = group.lock()) wake(*alive);
}

void WatchSchedule::wake_at(Waiter& waiter, core::Monotonic time) {
  waiter.WaiterTimeHook::unlink();
  waiter.time_ = time;
  timers_.insert(waiter);
  call_by(time);
}

void WatchSchedule::on_changes(const std::vector<core::Change>& changes) {
  if (groups_.empty()) return;
  for (const core::Change& change : changes) {
    if (change.revision == 0) continue;
    changed(*change.entry->service);
    changed({});
  }
}

void WatchSchedule::changed(const std::string& service) {
  const auto place = followers_.find(service);
  if (place == followers_.end()) return;
  for (WatchGroup* group : place->second) wake(*group);
}

void WatchSchedule::on_time() {
  call_at_ = core::Monotonic::max();
  const core::Monotonic now = registry_.monotonic();
  while (!timers_.empty() && timers_.begin()->time_ <= now) {
    Waiter& waiter = *timers_.begin();
    timers_.erase(timers_.begin());
    wake(waiter);
  }
  if (due_.empty() && !changed_.empty() && now >= next_round_) begin_round(now);
  if (!due_.empty()) serve_turn(now);
  if (!due_.empty()) return call_by(now);
  if (!changed_.empty()) call_by(next_round_);
  if (!timers_.empty()) call_by(timers_.begin()->time_);
}

void WatchSchedule::begin_round(core::Monotonic now) {
  for (WatchGroup* group : std::exchange(changed_, {})) {
    group->changed = false;
    due_.splice(due_.end(), group->waiters);
  }
  next_round_ = now + round_period;
}

void WatchSchedule::serve_turn(core::Monotonic began) {
  core::Monotonic now = began;
  while (!due_.empty() && now - began < turn) {
    Waiter& waiter = due_.front();
    due_.pop_front();
    waiter.group_->waiters.push_back(waiter);
    waiter.serve();
    now = registry_.monotonic();
  }
  busy_ += now - began;
  if (due_.empty()) next_round_ = std::max(next_round_, now + std::exchange(busy_, core::Monotonic{0}));
}

void WatchSchedule::call_by(core::Monotonic time) {
  if (time >= call_at_) return;
  call_at_ = time;
  registry_.wake_follower_at(time);
}

}  // namespace muster::api::v1
