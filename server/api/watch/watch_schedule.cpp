#include "server/api/watch/watch_schedule.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace muster::api {

Waiter::Waiter(WatchSchedule& schedule, const WatchNames& names) : group_(schedule.group(names)) {
  group_->waiters.push_back(*this);
  ++group_->size;
}

Waiter::~Waiter() {
  --group_->size;
}

WatchGroup::WatchGroup(WatchSchedule& all, FollowedTopics followed, ServiceFilter filter)
    : schedule(all), topics(std::move(followed)), readable(std::move(filter)) {
  for (WatchTopic* topic : topics) topic->groups.insert(this);
  schedule.groups_.emplace(WatchSchedule::GroupKey{topics, readable.key()}, this);
}

WatchGroup::~WatchGroup() {
  if (changed) std::erase(schedule.changed_, this);
  schedule.groups_.erase(WatchSchedule::GroupKey{topics, readable.key()});
  for (WatchTopic* topic : topics) schedule.topics_.leave(*topic, this);
}

bool WatchSchedule::ByTopics::operator()(const GroupKey& a, const GroupKey& b) const {
  if (a.filter != b.filter) return a.filter < b.filter;
  return std::lexicographical_compare(a.topics.begin(), a.topics.end(), b.topics.begin(), b.topics.end(),
                                      std::less<>());
}

WatchSchedule::WatchSchedule(Registry& registry)
    : registry_(registry), topics_(registry.core().name_hash()), subscription_(registry.subscribe(*this, nullptr)) {}

WatchSchedule::~WatchSchedule() = default;

std::shared_ptr<WatchGroup> WatchSchedule::group(const WatchNames& names) {
  FollowedTopics topics = topics_.find_or_add(names, registry_.core().revision());
  if (const auto known = groups_.find({topics, names.readable.key()}); known != groups_.end())
    return known->second->shared_from_this();
  return std::make_shared<WatchGroup>(*this, std::move(topics), names.readable);
}

void WatchSchedule::wake(Waiter& waiter) {
  waiter.WaiterListHook::unlink();
  due_.push_back(waiter);
  call_by(registry_.monotonic());
}

void WatchSchedule::wake(WatchGroup& group) {
  if (!std::exchange(group.changed, true)) changed_.push_back(&group);
  call_by(pace_.next());
}

void WatchSchedule::wake_all() {
  for (const auto& [topics, group] : groups_) wake(*group);
}

void WatchSchedule::wake_at(Waiter& waiter, core::Monotonic time) {
  waiter.WaiterTimeHook::unlink();
  waiter.time_ = time;
  timers_.insert(timers_.end(), waiter);  // where it mostly belongs
  call_by(time);
}

void WatchSchedule::on_changes(const std::vector<core::Change>& changes) {
  if (groups_.empty()) return;
  for (const core::Change& change : changes)
    if (change.revision != 0) topics_.note(change);
  small_topics_pending_ = topics_.has_changed();
  if (small_topics_pending_) call_by(std::min(pace_.next(), small_pace_.next()));
}

void WatchSchedule::on_time() {
  call_at_ = core::Monotonic::max();
  const core::Monotonic now = registry_.monotonic();
  while (!timers_.empty() && timers_.begin()->time_ <= now) {
    Waiter& waiter = *timers_.begin();
    timers_.erase(timers_.begin());
    wake(waiter);
  }
  const bool round_is_due = has_changes() && now >= pace_.next();
  if (small_topics_pending_ && (round_is_due || now >= small_pace_.next())) put_small_topics_first(now);
  if (round_is_due) begin_round(now);
  serve_turn(now);
  if (!first_.empty() || !due_.empty()) return call_by(now);
  if (has_changes()) call_by(pace_.next());
  if (small_topics_pending_) call_by(small_pace_.next());
  if (!timers_.empty()) call_by(timers_.begin()->time_);
}

void WatchSchedule::put_small_topics_first(core::Monotonic now) {
  std::size_t room = first_max;
  const auto fits = [&room](const WatchTopic& topic) {
    const std::size_t most = std::min(room, small_topic_max);
    std::size_t clients = 0;
    for (const WatchGroup* group : topic.groups)
      if ((clients += group->size) > most) return false;
    room -= clients;
    return true;
  };
  for (const WatchTopic* topic : topics_.take_changed(fits))
    for (WatchGroup* group : topic->groups) first_.splice(first_.end(), group->waiters);
  small_topics_pending_ = room < small_topic_max;
  small_pace_.begin(now);
}

void WatchSchedule::begin_round(core::Monotonic now) {
  for (const WatchTopic* topic : topics_.take_changed([](const WatchTopic&) { return true; }))
    for (WatchGroup* group : topic->groups)
      if (!std::exchange(group->changed, true)) changed_.push_back(group);
  for (WatchGroup* group : std::exchange(changed_, {})) {
    group->changed = false;
    due_.splice(due_.end(), group->waiters);
  }
  small_topics_pending_ = false;
  pace_.begin(now);
}

void WatchSchedule::serve_turn(core::Monotonic began) {
  core::Monotonic now = serve(first_, registry_.monotonic(), began + turn);
  small_pace_.spend(now - began);
  if (first_.empty()) small_pace_.end(now);
  now = serve(due_, now, began + turn);
  pace_.spend(now - began);
  if (first_.empty() && due_.empty()) pace_.end(now);
}

/// Returns the time when it has stopped.
core::Monotonic WatchSchedule::serve(WatchGroup::Waiters& waiters, core::Monotonic now, core::Monotonic until) {
  while (!waiters.empty() && now < until) {
    Waiter& waiter = waiters.front();
    waiters.pop_front();
    waiter.group_->waiters.push_back(waiter);
    waiter.serve();
    now = registry_.monotonic();
  }
  return now;
}

void WatchSchedule::call_by(core::Monotonic time) {
  if (time >= call_at_) return;
  call_at_ = time;
  subscription_->wake_at(time);
}

}  // namespace muster::api
