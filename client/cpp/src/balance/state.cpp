#include "client/cpp/src/balance/state.hpp"

#include <algorithm>
#include <mutex>
#include <utility>

#include "client/cpp/src/balance/adaptive.hpp"

namespace muster::detail {
namespace {

/// How often a call tries all endpoints, if the list changes again and again.
constexpr int rounds_max = 10;

/// A call that is cancelled after so many times the usual length lowers the share of its endpoint, or is a timeout.
constexpr float late_factor = 1.5F;
constexpr float overdue_factor = 5;

/// Keeps times small enough to be added to others.
BalancerSettings limited(BalancerSettings settings) {
  for (std::chrono::milliseconds* time :
       {&settings.eject, &settings.eject_max, &settings.slow_start, &settings.warm_up})
    *time = std::clamp(*time, std::chrono::milliseconds(0), std::chrono::milliseconds(std::chrono::years(1)));
  return settings;
}

/// Writes only another value, so that threads go on sharing the cache line. Returns whether it was another one.
template <class Value>
bool change(std::atomic<Value>& shared, Value value) noexcept {
  if (shared.load(std::memory_order_relaxed) == value) return false;
  shared.store(value, std::memory_order_relaxed);
  return true;
}

/// The new instance is the same endpoint with other data. Its calls in flight stay with the old one.
void copy_numbers(const Instance& from, Instance& to) {
  const auto copy = [](const auto& source, auto& target) { target.store(source.load()); };
  to.history = from.history;
  copy(from.points, to.points);
  copy(from.connections, to.connections);
  copy(from.failures, to.failures);
  copy(from.ejections, to.ejections);
  copy(from.ejected_until, to.ejected_until);
  copy(from.spared, to.spared);
  copy(from.returns, to.returns);
  copy(from.joined, to.joined);
  copy(from.ended, to.ended);
  copy(from.failing_since, to.failing_since);
  copy(from.suspect, to.suspect);
  copy(from.failed_slot, to.failed_slot);
}

/// Whether what is known about the calls to an endpoint still holds after a change of its data.
bool same_process(const Endpoint& before, const Endpoint& after) {
  return before.incarnation == after.incarnation && before.address == after.address && before.port == after.port &&
         before.secure_port == after.secure_port && (before.status == Status::up || after.status != Status::up);
}

/// An endpoint of weight 0 is no candidate for calls that one with weight can serve.
void mark_candidates(const std::vector<Instance*>& listed) {
  for (const bool secure : {false, true}) {
    const bool some_have_weight = std::any_of(listed.begin(), listed.end(), [secure](const Instance* instance) {
      return instance->endpoint.weight > 0 && serves(instance->endpoint, secure);
    });
    for (Instance* instance : listed) {
      instance->candidate[secure ? 1 : 0] =
          serves(instance->endpoint, secure) && (instance->endpoint.weight > 0 || !some_have_weight);
    }
  }
}

/// Finds one id after another in a list. Both are sorted.
class SortedSearch {
 public:
  explicit SortedSearch(const std::vector<Instance*>& listed) : at_(listed.begin()), end_(listed.end()) {}

  Instance* find(const std::string& id) {
    while (at_ != end_ && (*at_)->endpoint.id < id) ++at_;
    return at_ != end_ && (*at_)->endpoint.id == id ? *at_ : nullptr;
  }

 private:
  std::vector<Instance*>::const_iterator at_;
  const std::vector<Instance*>::const_iterator end_;
};

}  // namespace

bool has_metadata(const Endpoint& endpoint, const std::map<std::string, std::string>& wanted) {
  return std::all_of(wanted.begin(), wanted.end(), [&](const auto& one) {
    const auto found = endpoint.metadata.find(one.first);
    return (found == endpoint.metadata.end() ? std::string_view() : found->second) == one.second;
  });
}

State::State(BalancerSettings settings)
    : settings_(limited(std::move(settings))),
      random_(settings_.random),
      pools_(settings_.zone),
      ejections_(settings_, random_),
      split_(settings_, random_) {
  update({}, Time());
}

void State::update(std::vector<Endpoint> endpoints, Time now) {
  std::erase_if(endpoints, [this](const Endpoint& endpoint) { return !has_metadata(endpoint, settings_.metadata); });
  const auto by_id = [](const Endpoint& a, const Endpoint& b) { return a.id < b.id; };
  if (!std::is_sorted(endpoints.begin(), endpoints.end(), by_id))
    std::stable_sort(endpoints.begin(), endpoints.end(), by_id);
  const auto same_id = [](const Endpoint& a, const Endpoint& b) { return a.id == b.id; };
  endpoints.erase(std::unique(endpoints.begin(), endpoints.end(), same_id), endpoints.end());
  for (Endpoint& endpoint : endpoints) endpoint.weight = std::min(endpoint.weight, weight_max);
  const std::lock_guard lock(mutex_);
  std::vector<Instance*> unused = find_unused();
  std::vector<Instance*> listed;
  SortedSearch old(listed_);
  // Endpoints that are the first to serve need no warm-up: no other one could take their calls.
  const bool has_served = !instances_.empty() && !(everywhere(false).empty() && everywhere(true).empty());
  for (Endpoint& endpoint : endpoints) {
    Instance* before = old.find(endpoint.id);
    if (before != nullptr && before->endpoint == endpoint) {
      listed.push_back(before);
      continue;
    }
    if (before != nullptr && !same_process(before->endpoint, endpoint)) before = nullptr;
    listed.push_back(make(std::move(endpoint), before, unused));
    if (before == nullptr && has_served) listed.back()->joined.store(nanoseconds(now));
  }
  if (listed == listed_ && !instances_.empty()) return;
  pools_.reserve(listed.size());

  for (Instance* instance : listed) instance->activity.list();
  std::swap(listed, listed_);
  mark_candidates(listed_);
  split_.regroup(listed_);
  apply(now, true);
  SortedSearch current(listed_);
  for (Instance* instance : listed) {
    if (current.find(instance->endpoint.id) != instance) instance->activity.remove();
  }
  for (const auto& instance : instances_) {
    // Once the endpoint has left the list or is another process, earlier calls do not count, even if it comes back.
    const Instance* before = instance->successor.load();
    if (!instance->activity.leaves() || before == nullptr) continue;
    Instance* after = find_locked(instance->endpoint.id);
    instance->successor.store(after != nullptr && same_process(before->endpoint, after->endpoint) ? after : nullptr);
  }
}

std::vector<Instance*> State::find_unused() {
  std::vector<Instance*> unused;
  for (const auto& instance : instances_) {
    if (!instance->activity.unused()) continue;
    instance->successor.store(nullptr);
    unused.push_back(instance.get());
  }
  for (const auto& instance : instances_) {
    const Instance* earlier = instance->earlier.load();
    while (earlier != nullptr && earlier->successor.load() == nullptr) {
      earlier = earlier->earlier.load();
      instance->earlier.store(earlier);
    }
  }
  return unused;
}

Instance* State::make(Endpoint endpoint, const Instance* before, std::vector<Instance*>& unused) {
  if (unused.empty()) {
    instances_.push_back(std::make_unique<Instance>());
    unused.push_back(instances_.back().get());
  }
  Instance* instance = unused.back();
  unused.pop_back();
  const Instance unknown;
  copy_numbers(before != nullptr ? *before : unknown, *instance);
  instance->earlier.store(before);
  instance->successor.store(instance);
  instance->hash.store(hash_of_id(endpoint.id));
  instance->hash_weight.store(limited_weight(endpoint.weight));
  gather_calls(*instance);  // of the endpoint that it was
  instance->share = share_of(endpoint);
  instance->has_share.store(instance->share.has_value());
  instance->endpoint = std::move(endpoint);
  return instance;
}

void State::apply_if_due(Time now) noexcept {
  if (nanoseconds(now) < apply_at_.load(std::memory_order_relaxed)) return;
  const std::unique_lock lock(mutex_, std::try_to_lock);
  if (lock) apply(now, false);
}

void State::apply(Time now, bool list_changed) noexcept {
  // An ejection that begins from here on sets the time to 0 again, and the next call applies it.
  std::int64_t never = nanoseconds(Time::max());
  apply_at_.exchange(never, std::memory_order_acq_rel);
  const Ejections::Applied applied = ejections_.apply(listed_, now);
  if (list_changed || applied.changed) {
    pools_.fill(listed_, list_changed, random_);
    split_.fill(list_changed);
  }
  apply_at_.compare_exchange_strong(never, nanoseconds(applied.next), std::memory_order_relaxed);
}

Instance* State::begin(const CallOptions& options, Time now) noexcept {
  apply_if_due(now);
  if (options.avoid.empty()) {
    std::uint32_t attempt = 0;
    Instance* instance = choose(pools_for(options, /*takes_turn=*/true), options, attempt, now);
    if (instance != nullptr && begin_at(*instance, options.secure, now)) return instance;
  }
  return begin_elsewhere(options, now);
}

Pools& State::pools_for(const CallOptions& options, bool takes_turn) noexcept {
  Pools* group = split_.applies(options.secure) ? split_.pick(options, takes_turn) : nullptr;
  return group != nullptr ? *group : pools_;
}

bool State::begin_at(Instance& instance, bool secure, Time now) noexcept {
  const unsigned waiting = instance.calls().waiting;
  if (!instance.activity.begin()) return false;
  instance.history.begin(waiting, now);
  // The instance may have become another endpoint since it was picked.
  if (everywhere(secure).accepts(instance.endpoint)) return true;
  instance.activity.end();
  return false;
}

Instance* State::begin_elsewhere(CallOptions options, Time now) noexcept {
  for (int round = 0; round < rounds_max; ++round) {
    std::uint32_t attempt = 0;
    // In the end, any endpoint is better than none.
    Pools& pools = round == rounds_max - 1 ? pools_ : pools_for(options, /*takes_turn=*/false);
    while (Instance* instance = choose(pools, options, attempt, now)) {
      ++attempt;
      if (!begin_at(*instance, options.secure, now)) continue;
      if (std::find(options.avoid.begin(), options.avoid.end(), instance->endpoint.id) == options.avoid.end())
        return instance;
      instance->activity.end();
    }
    options.avoid = {};  // there is no other endpoint, or the list changes at this moment
  }
  return nullptr;
}

bool State::uses_own_zone(Pools& pools, bool secure) noexcept {
  const double part = 2 * pools.own_zone(secure).mean_weight() / std::max(pools.everywhere(secure).mean_weight(), 1.0);
  return part >= 1 || random_.between(0, 1) < part;
}

Instance* State::choose(Pools& pools, const CallOptions& options, std::uint32_t& attempt, Time now) noexcept {
  Pool& all = pools.everywhere(options.secure);
  const Evidence evidence = this->evidence(now);
  // A retry takes no turn: else all first attempts could go to the same instance.
  if (options.policy != Policy::automatic || attempt > 0 || !options.avoid.empty())
    return all.pick(options, attempt, false, random_, evidence);
  const bool follows_failure = call_failed_.load(std::memory_order_relaxed) && call_failed_.exchange(false);
  const bool takes_turn = !follows_failure || evidence.is_at_limit() || random_.between(0, 3) < 1;
  if (takes_turn && !settings_.zone.empty() && uses_own_zone(pools, options.secure)) {
    Instance* own = pools.own_zone(options.secure).pick(options, attempt, true, random_, evidence);
    if (own != nullptr && !own->ejected.load(std::memory_order_relaxed)) {
      Instance* better = all.first_or_better(own, random_, evidence);
      if (better == own || Evidence::would_overload(*own, *better)) return own;
      return random_.between(0, 1) < evidence.leaving_share(*own, *better) ? better : own;
    }
  }
  return all.pick(options, attempt, takes_turn, random_, evidence);
}

void State::responded(Instance& instance, const Flight& flight, Time now) noexcept {
  instance.activity.stop_waiting();
  Instance* successor = instance.successor.load(std::memory_order_acquire);
  if (successor != nullptr && flight.status >= 200) measure(*successor, flight, now);
}

void State::measure(Instance& instance, const Flight& flight, Time now) noexcept {
  instance.history.unanswered = 0;
  if (flight.status == 429 || flight.status == 503) service_.refused_at = now;
  if (flight.status >= 400) return;  // a quick refusal says nothing about speed
  const float length = log_length(seconds_between(flight.began, now));
  instance.history.add_length(length, now);
  service_.add_length(length);
}

void State::end(Instance& instance, Outcome outcome, const Flight& flight, Time now) noexcept {
  const bool is_waiting = flight.status == 0;
  if (Instance* successor = instance.successor.load(std::memory_order_acquire)) {
    if (is_waiting && outcome == Outcome::success) measure(*successor, flight, now);
    if (is_waiting && outcome == Outcome::cancelled) cancelled(*successor, flight, now);
    record(*successor, outcome, flight, now);
  }
  if (instance.activity.end(is_waiting)) release();
}

void State::cancelled(Instance& instance, const Flight& flight, Time now) noexcept {
  const Mean usual = service_.length.get();
  const float excess = log_length(seconds_between(flight.began, now)) - usual.value;
  if (usual.count == 0 || excess <= std::log(late_factor)) return;
  if (excess > std::log(overdue_factor)) return record(instance, Outcome::timeout, flight, now);
  instance.history.add_result(true, now);
}

void State::record(Instance& instance, Outcome outcome, const Flight& flight, Time now) noexcept {
  if (outcome == Outcome::caller_error || outcome == Outcome::cancelled) return;
  const bool success = outcome == Outcome::rejected || outcome == Outcome::success;
  const std::int32_t slot = flight.slot;
  if (instance.has_share.load(std::memory_order_relaxed)) instance.tally.add(!success);
  instance.history.add_result(!success || flight.status == 429, now);
  instance.ended.store(nanoseconds(now), std::memory_order_relaxed);
  instance.history.has_refused = outcome != Outcome::success || flight.status >= 400;
  const bool new_key = change(instance.failed_slot, outcome == Outcome::server_error ? slot : no_slot);
  add_points(instance, success ? Outcome::success : outcome);
  if (success && !Ejections::has_failed(instance)) return;
  apply_if_due(now);
  if (success) return Ejections::succeeded(instance, now);
  change(call_failed_, true);
  const bool same_key_again = outcome == Outcome::server_error && slot != no_slot && !new_key;
  if (!same_key_again && ejections_.failed(instance, now)) {
    apply_at_.store(0, std::memory_order_release);
    apply_if_due(now);
  }
}

void State::count_connection(std::string_view id, bool opened) {
  const std::lock_guard lock(mutex_);  // else `update` might copy the old number at the same time
  Instance* instance = find_locked(id);
  if (instance == nullptr) return;
  const std::uint32_t open = instance->connections.load();
  // There may be none: the endpoint may have left the list and come back since the connection was opened.
  instance->connections.store(opened ? open + 1 : std::max(open, 1U) - 1);
}

Instance* State::find(std::string_view id) const {
  const std::lock_guard lock(mutex_);
  return find_locked(id);
}

Instance* State::find_locked(std::string_view id) const {
  const auto found = std::lower_bound(
      listed_.begin(), listed_.end(), id,
      [](const Instance* instance, std::string_view wanted) { return instance->endpoint.id < wanted; });
  return found != listed_.end() && (*found)->endpoint.id == id ? *found : nullptr;
}

std::vector<Endpoint> State::ejected(Time now, Time until) {
  const std::lock_guard lock(mutex_);
  if (nanoseconds(now) >= apply_at_.load(std::memory_order_relaxed)) apply(now, false);
  std::vector<Endpoint> ejected;
  for (const Instance* instance : listed_) {
    if (instance->ejected.load() && instance->ejected_until.load() <= nanoseconds(until))
      ejected.push_back(instance->endpoint);
  }
  return ejected;
}

Observations State::take_observations(Time now) {
  const std::lock_guard lock(mutex_);
  if (nanoseconds(now) >= apply_at_.load(std::memory_order_relaxed)) apply(now, false);
  Observations observed;
  for (const Instance* instance : listed_) {
    if (instance->ejected.load()) observed.ejected.insert(instance->endpoint.id);
    if (ejections_.is_avoided(*instance, now)) observed.avoided.insert(instance->endpoint.id);
  }
  for (const auto& instance : instances_) gather_calls(*instance);
  observed.calls = std::exchange(calls_, {});
  return observed;
}

void State::gather_calls(Instance& instance) {
  if (!instance.share) return;
  const std::string& group = instance.share->group;
  const auto version = group == others_group ? std::nullopt : std::optional(group.substr(version_prefix.size()));
  add_counts(calls_, version, instance.tally.take());
}

void State::prolong_ejection(std::string_view id, Time now) {
  const std::lock_guard lock(mutex_);
  Instance* instance = find_locked(id);
  if (instance != nullptr && ejections_.prolong(*instance, now)) apply(now, false);
}

std::string State::why_none(bool secure) const {
  const std::lock_guard lock(mutex_);
  if (!everywhere(secure).empty()) return "";
  if (listed_.empty())
    return settings_.metadata.empty() ? "it has no instances" : "it has no instances with this metadata";
  const auto is_up = [](const Instance* instance) { return instance->endpoint.status == Status::up; };
  if (std::none_of(listed_.begin(), listed_.end(), is_up)) {
    return "none of its " + std::to_string(listed_.size()) + " instances is UP";
  }
  return std::string("none of its UP instances has an address and a ") + (secure ? "secure_port" : "port");
}

void State::abandon() noexcept {
  for (const auto& instance : instances_) {
    users_.fetch_add(1, std::memory_order_relaxed);
    if (!instance->activity.abandon()) release();
  }
  release();
}

void State::release() noexcept {
  if (users_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete this;
}

}  // namespace muster::detail
