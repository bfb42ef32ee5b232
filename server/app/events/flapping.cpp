#include "server/app/events/flapping.hpp"

#include <algorithm>
#include <cstdlib>
#include <tuple>
#include <utility>

#include "server/core/encoding/author.hpp"
#include "server/core/values/copies.hpp"
#include "server/store/snapshot_format.hpp"

namespace muster::app {
namespace {

/// Spring reports DOWN, and other programs close their port, at most this long before they deregister.
/// The starter drains for 65 s if callers lack it, and Spring's own shutdown can take 30 s more.
constexpr core::WallMs shutdown_ms_max = 120'000;
constexpr core::WallMs sweep_period_ms = 60'000;

/// A deregistration has a reason only if the instance has failed, as when the program under `muster register` has.
bool is_failed_exit(const Event& event) {
  return event.is(core::Cause::cancelled) && !core::remark_of_author(event.by).empty();
}

std::uint64_t key_on_shelf(std::string_view service, std::string_view id) {
  return store::checksum(id, store::checksum(service, 0));
}

/// Whether the instance does not respond.
bool shows_silence(const Event& event) {
  return event.cause == cause_number("check_failing") || event.finding() == Finding::no_response;
}

}  // namespace

/// Only an instance that callers get can fail, so nothing counts while it is drained or shuts down. One that starts
/// may be DOWN for a while, but its process must not end.
std::optional<Flapping::Condition> Flapping::failure_in(const Event& event) {
  const bool was_up = event.old_status == core::Status::up;
  if (!was_up && event.old_status != core::Status::starting) return std::nullopt;
  if (is_failed_exit(event) || event.finding() == Finding::crashed) return Condition::crashed;
  if (!was_up || event.is(core::Cause::cancelled) || event.is(core::Cause::drained)) return std::nullopt;
  if (event.cause == cause_number("check_failing")) return Condition::silent;
  const bool is_evicted = !event.new_status && event.finding() != Finding::cause_unknown;
  return is_evicted || event.new_status == core::Status::down ? std::optional(Condition::down) : std::nullopt;
}

void Flapping::observe(const Event& event) {
  if (event.is_of_reserve && core::is_id_of_copy(event.id)) return;  // the cluster of its original reports that
  if (event.old_status) {
    if (event.old_status == event.new_status && event.reason.empty()) return;  // as most changes
    if (const auto failure = failure_in(event)) return count(event, *failure);
  }
  if ((size_ == 0 && shelf_.empty()) || event.id.empty()) return;
  const auto group = by_service_.find(event.name);
  if (Followed* const known = group == by_service_.end() ? nullptr : find(group->second, event.id))
    return follow(*known, event);
  if (const auto shelved = shelf_.find(key_on_shelf(event.name, event.id)); shelved != shelf_.end()) {
    Followed followed = shelved->second.with_id({});
    follow(followed, event);
    shelved->second = Shelved::of(followed);
  } else if (group != by_service_.end()) {
    note_heir(group->second, event);
  }
}

Flapping::Shelved Flapping::Shelved::of(const Followed& followed) {
  const FailureSeries& series = followed.series;
  return {series.failures,           series.crashes,    series.since_ms, series.last_ms, followed.before_last_ms,
          followed.adopted_until_ms, followed.condition};
}

Flapping::Followed Flapping::Shelved::with_id(std::string_view id) const {
  return {{std::string(id), failures, crashes, since_ms, last_ms}, condition, before_last_ms, adopted_until_ms};
}

void Flapping::shelve(std::string_view service, const Followed& followed) {
  --size_;
  if (shelf_.size() >= room_) {
    std::vector<core::WallMs> times;
    times.reserve(shelf_.size());
    for (const auto& [key, one] : shelf_) times.push_back(one.last_ms);
    const auto median = times.begin() + std::ssize(times) / 2;
    std::ranges::nth_element(times, median);
    boost::unordered::erase_if(shelf_, [&](const auto& one) { return one.second.last_ms <= *median; });
  }
  shelf_.insert_or_assign(key_on_shelf(service, followed.series.id), Shelved::of(followed));
}

/// Shelves a tenth, so that the next ones need no such pass. Each service keeps a flapping instance as long as it can.
void Flapping::shelve_least() {
  using Weight = std::tuple<bool, std::uint64_t, core::WallMs>;
  const auto weight_of = [](const Group& group, const Followed& one) {
    return Weight(&one == group.data() && one.series.failures >= failures_min, one.series.failures, one.series.last_ms);
  };
  std::vector<Weight> weights;
  for (auto& [service, group] : by_service_) {
    const auto worst = std::ranges::max_element(group, {}, [](const Followed& one) { return one.series.failures; });
    if (worst != group.begin()) std::iter_swap(group.begin(), worst);
    for (const Followed& one : group) weights.push_back(weight_of(group, one));
  }
  const auto limit = weights.begin() + std::ssize(weights) / 10;
  std::ranges::nth_element(weights, limit);
  auto equals_left = std::count(weights.begin(), limit + 1, *limit);
  for (auto place = by_service_.begin(); place != by_service_.end();) {
    auto& [service, group] = *place;
    for (auto one = group.end(); one != group.begin();) {
      const Weight weight = weight_of(group, *--one);
      if (weight > *limit || (weight == *limit && --equals_left < 0)) continue;
      shelve(service, *one);
      one = group.erase(one);
    }
    group.shrink_to_fit();
    place = group.empty() ? by_service_.erase(place) : std::next(place);
  }
}

Flapping::Followed* Flapping::find(Group& group, std::string_view id) {
  const auto found = std::ranges::find_if(group, [id](const Followed& one) { return one.series.id == id; });
  return found == group.end() ? nullptr : &*found;
}

Flapping::Followed& Flapping::find_or_add(std::string_view service, std::string_view id) {
  if (const auto place = by_service_.find(service); place != by_service_.end()) {
    Group& group = place->second;
    if (Followed* known = find(group, id)) return *known;
    // A program that takes a new id at each start continues its series.
    if (const auto former = std::ranges::find(group, id, &Followed::heir); former != group.end()) {
      former->series.id = std::exchange(former->heir, {});
      return *former;
    }
    if (group.size() == series_of_service_max) {
      const auto least = std::ranges::min_element(
          group, {}, [](const Followed& one) { return std::pair(one.series.failures, one.series.last_ms); });
      shelve(service, *least);
      std::iter_swap(least, group.end() - 1);
      group.pop_back();
    }
  }
  if (size_ == series_max) shelve_least();
  Shelved earlier;
  if (const auto shelved = shelf_.find(key_on_shelf(service, id)); shelved != shelf_.end()) {
    earlier = shelved->second;
    shelf_.erase(shelved);
  }
  ++size_;
  may_flap_ = may_flap_ || earlier.failures >= failures_min;
  return by_service_[std::string(service)].emplace_back(earlier.with_id(id));
}

void Flapping::count(const Event& event, Condition condition) {
  // Nobody calls forget_quiet() while the stored events are read.
  if (event.at_ms - swept_ms_ > sweep_period_ms) forget_quiet(event.at_ms);
  Followed& followed = find_or_add(event.name, event.id);
  FailureSeries& series = followed.series;
  const bool goes_on = followed.condition == Condition::silent && condition != Condition::crashed;
  if (goes_on || event.at_ms <= followed.adopted_until_ms) return;
  if (series.failures == 0 || event.at_ms - series.last_ms > quiet_time.count())
    series = {.id = std::string(event.id), .since_ms = event.at_ms};
  if (++series.failures >= failures_min) may_flap_ = true;
  series.crashes += condition == Condition::crashed ? 1 : 0;
  followed.before_last_ms = std::exchange(series.last_ms, std::max(series.last_ms, event.at_ms));
  followed.condition = condition;
  followed.address = event.address;
}

void Flapping::note_heir(Group& group, const Event& event) {
  if (event.old_status || !event.new_status || !event.address) return;
  const auto former = std::ranges::find_if(group, [&](const Followed& one) {
    return one.condition == Condition::crashed && one.address == event.address && one.heir.empty();
  });
  if (former != group.end()) former->heir = event.id;
}

void Flapping::follow(Followed& followed, const Event& event) {
  FailureSeries& series = followed.series;
  Condition& condition = followed.condition;
  const bool has_just_failed = condition == Condition::down && event.at_ms - series.last_ms <= shutdown_ms_max;
  if (is_failed_exit(event)) {
    if (!has_just_failed) return;
    ++series.crashes;
    condition = Condition::crashed;
  } else if (event.is(core::Cause::cancelled)) {
    if (has_just_failed && event.old_status == core::Status::down) {  // that was its shutdown, and no failure
      --series.failures;
      series.last_ms = followed.before_last_ms;
    }
    if (condition != Condition::crashed) condition = Condition::left;
  } else if (shows_silence(event)) {
    condition = Condition::silent;
  } else if (event.new_status && event.new_status != core::Status::down) {
    const bool is_sign_of_life =
        !event.old_status || event.old_status == core::Status::down || event.cause == cause_number("check_passing");
    if (!is_sign_of_life && condition == Condition::silent) return;
    condition = Condition::works;
    followed.heir.clear();
  }
}

void Flapping::adopt(const std::string& service, const FailureSeries& series) {
  Followed& followed = find_or_add(service, series.id);
  FailureSeries& own = followed.series;
  may_flap_ = true;
  if (series.failures > own.failures) {
    const core::WallMs last_ms = std::max(own.last_ms, series.last_ms);
    own = series;
    followed.adopted_until_ms = followed.before_last_ms = own.last_ms = last_ms;
    if (!own.version.empty()) own.versions_read_ms = last_ms;
  } else if (own.previous_version.empty() && (own.version.empty() || own.version == series.version)) {
    own.version = series.version;
    own.previous_version = series.previous_version;
  }
}

void Flapping::forget_quiet(core::WallMs now_ms) {
  // A failure far in the future was recorded by a wrong clock.
  const auto is_quiet = [now_ms](core::WallMs last_ms) { return std::abs(now_ms - last_ms) > quiet_time.count(); };
  if (std::abs(now_ms - swept_ms_) > sweep_period_ms) {
    swept_ms_ = now_ms;
    boost::unordered::erase_if(shelf_, [&](const auto& one) { return is_quiet(one.second.last_ms); });
    if (shelf_.empty()) shelf_ = decltype(shelf_)();
  }
  const auto is_over = [&](const Followed& one) { return is_quiet(one.series.last_ms); };
  for (auto group = by_service_.begin(); group != by_service_.end();) {
    if (const std::size_t ended = std::erase_if(group->second, is_over); ended > 0) {
      size_ -= ended;
      group->second.shrink_to_fit();
    }
    group = group->second.empty() ? by_service_.erase(group) : std::next(group);
  }
}

void Flapping::for_each(const std::function<void(const std::string&, FailureSeries&)>& visit) {
  if (!std::exchange(may_flap_, false)) return;
  for (auto& [service, group] : by_service_) {
    for (Followed& one : group) {
      if (one.series.failures < failures_min) continue;
      may_flap_ = true;
      if (one.condition != Condition::left) visit(service, one.series);
    }
  }
}

}  // namespace muster::app
