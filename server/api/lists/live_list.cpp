#include "server/api/lists/live_list.hpp"

#include <algorithm>
#include <utility>

namespace muster::api {
namespace {

/// So one list takes at most a fifth of a processor, unless its readers must see all writes.
constexpr int time_per_encoding = 5;
/// Less than the shortest interval at which clients poll, and as long as Nacos gathers changes.
constexpr core::Monotonic gathering_max{500'000};
constexpr core::Monotonic harmless_age{100'000}, pause_after_failure{100'000};
/// After a longer wait, such as a pause of the node, a list is too old for readers that come later.
constexpr core::Monotonic usual_wait_max{5'000'000};
/// A watcher that has not come for its list by then has probably left.
constexpr core::Monotonic delivery_max{5'000'000};

}  // namespace

core::Monotonic pause_after_list(std::size_t bytes) {
  constexpr std::size_t small_bytes_max = 64 << 10, bytes_per_microsecond = 2;
  return std::min(core::Monotonic(bytes <= small_bytes_max ? 0 : bytes / bytes_per_microsecond), gathering_max);
}

ListPtr LiveList::find(const ListState& state) {
  if (!list_ || state != state_) return nullptr;
  state_at_ = queue_.now();
  return list_;
}

ListResult LiveList::last() const {
  return {list_,
          std::chrono::duration_cast<std::chrono::milliseconds>(list_ ? queue_.now() - state_at_ : core::Monotonic{0})};
}

void LiveList::read(const ListState& state, const Prepare& prepare, Done done) {
  if (find(state)) return done({list_});
  for (std::optional<Job>* job : {&running_, &next_})
    if (*job && (*job)->state == state && (*job)->number > number_) return (*job)->readers.push_back(std::move(done));
  Job job = job_for(state, prepare);
  if (encode_on_loop(job)) {
    const ListResult result{list_};
    if (!job.encoding.is_kept) keep(nullptr);
    return done(result);
  }
  if (next_) job.readers = std::move(next_->readers);
  job.readers.push_back(std::move(done));
  if (!running_) return start(std::move(job));
  next_ = std::move(job);
}

bool LiveList::is_recent() const {
  const core::Monotonic now = queue_.now();
  return list_ && (now < due_for_pollers_ + last_wait_ || now - state_at_ <= harmless_age);
}

void LiveList::read_recent(const ListState& state, const Prepare& prepare, Done done) {
  if (find(state)) return done({list_});
  if (running_ && running_->spares_loop && running_->state == state)
    return running_->readers.push_back(std::move(done));
  Job job = job_for(state, prepare);
  job.spares_loop = may_spare_loop(job.encoding);
  if (!job.spares_loop && encode_on_loop(job)) return done({list_});
  if (job.spares_loop || !is_recent()) {
    if (running_) return running_->readers.push_back(std::move(done));
    job.readers.push_back(std::move(done));
    return start(std::move(job));
  }
  // During a long encoding only a part changes, which is quick to encode. After a few such steps, readers get the
  // newest state again. Each costs at most half as much as the one before, so all together cost twice the first.
  const bool catches_up = is_expensive_ && 2 * job.encoding.cost <= last_cost_;
  const ListResult result = last();
  if (!running_ && (job.state_at >= due_for_pollers_ || catches_up)) start(std::move(job));
  done(result);
}

bool LiveList::try_read_recent(const Done& done) {
  const core::Monotonic now = queue_.now();
  if (running_ ? is_recent() : list_ && is_expensive_ && (now < due_for_pollers_ || now - state_at_ < harmless_age))
    done(last());
  else if (running_)
    running_->readers.push_back(done);
  else
    return false;
  return true;
}

LiveList::Followed LiveList::follow(const ListState& state, const Prepare& prepare, core::Monotonic since,
                                    const std::shared_ptr<WatchGroup>& group, const std::optional<ListState>& known) {
  awaited_until_.reset();
  if (find(state)) return {.list = list_, .state = state_};
  if (known == state) return {};
  if (!running_ && queue_.now() >= due_for_watchers_) {
    if (Job job = job_for(state, prepare); !encode_on_loop(job)) start(std::move(job));
    if (find(state)) return {.list = list_, .state = state_};
  }
  if (running_ && group) watchers_ = group;
  return {state_at_ >= since ? list_ : nullptr, running_ ? core::Monotonic::max() : due_for_watchers_, state_};
}

bool LiveList::may_spare_loop(const Encoding& encoding) const {
  constexpr EncodingCost cost_of_handing_over = std::chrono::microseconds(50);
  return encoding.prefers_background && encoding.cost > cost_of_handing_over && encoding.cost <= loop_cost_max &&
         !running_ && queue_.is_background_idle();
}

bool LiveList::encode_on_loop(const Job& job) {
  if (!queue_.take_loop_time(job.encoding.priority, job.encoding.cost)) return false;
  take(job, job.encoding.encode(list_), /*is_expensive=*/false);
  return true;
}

void LiveList::start(Job job) {
  const auto result = std::make_shared<ListPtr>();
  auto encoder = job.spares_loop ? job.encoding.encode : std::exchange(job.encoding.encode, nullptr);
  EncodingQueue::Job queued{
      job.encoding.priority, [result, encode = std::move(encoder), earlier = list_] { *result = encode(earlier); },
      [result, weak = weak_from_this(), began = queue_.now()](std::optional<std::chrono::nanoseconds> took) {
        if (const auto self = weak.lock()) self->finish(*result, took, began);
      }};
  running_ = std::move(job);
  queue_.add(std::move(queued));
}

void LiveList::finish(const ListPtr& list, std::optional<std::chrono::nanoseconds> took, core::Monotonic began) {
  const Job job = *std::exchange(running_, std::nullopt);
  ListResult result{.list = nullptr, .was_refused = !took};
  due_for_watchers_ = queue_.now() + pause_after_failure;
  if (job.spares_loop) {
    // The background gives up sooner than the loop when memory is short.
    if (!list_ || job.number > number_) take(job, list ? list : job.encoding.encode(list_), /*is_expensive=*/false);
    result = {list_};
  } else if (list && took) {
    // Meanwhile the loop may have encoded a newer state, if that was cheap.
    if (!list_ || job.number > number_) take(job, list, /*is_expensive=*/true);
    plan_next(job, *took, began);
    result = last();
    if (!job.encoding.is_kept) keep(nullptr);
  }
  if (const auto group = std::exchange(watchers_, {}).lock()) {
    awaited_until_ = queue_.now() + delivery_max;
    group->schedule.wake(*group);
  }
  if (next_) start(*std::exchange(next_, std::nullopt));
  for (const Done& done : job.readers) done(result);
}

void LiveList::plan_next(const Job& job, std::chrono::nanoseconds took, core::Monotonic began) {
  const auto time = std::chrono::duration_cast<core::Monotonic>(took);
  const core::Monotonic share = time * time_per_encoding;
  const core::Monotonic waited = queue_.now() - began - time;
  const auto backoff = std::clamp<core::Monotonic>(waited * time_per_encoding, {}, job.encoding.backoff_max);
  const core::Monotonic period = std::max(share, std::min(time * job.encoding.period_factor, gathering_max)) + backoff;
  // An encoding that has come early to catch up delays the next one.
  const core::Monotonic period_began = job.readers.empty() ? std::max(due_for_pollers_, began) : began;
  due_for_pollers_ = std::max<core::Monotonic>(period_began + period, began + job.encoding.period_min);
  due_for_watchers_ = began + std::max(std::min(share, time + gathering_max), pause_after_list(list_->sent_bytes));
  last_cost_ = job.encoding.cost;
  last_wait_ = time + std::min(waited, usual_wait_max);
}

void LiveList::take(const Job& job, ListPtr list, bool is_expensive) {
  keep(std::move(list));
  state_ = job.state;
  state_at_ = job.state_at;
  number_ = job.number;
  is_expensive_ = is_expensive;
}

void LiveList::keep(ListPtr list) {
  total_bytes_ += (list ? list->bytes : 0) - (list_ ? list_->bytes : 0);
  list_ = std::move(list);
}

}  // namespace muster::api
