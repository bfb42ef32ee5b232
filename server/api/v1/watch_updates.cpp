#include "server/api/v1/watch_updates.hpp"

#include <algorithm>
#include <utility>

#include "server/api/v1/list_document.hpp"
#include "server/api/v1/watch_cursor.hpp"

namespace muster::api::v1 {
namespace {

/// How long watchers get the same long lists, followed by what changed since.
constexpr core::Monotonic long_lists_max_age{5'000'000};

/// For how many cursors the parts are kept. Watchers that return together have few different ones.
constexpr std::size_t resumed_max = 4;

/// How many jobs the streams may have in the background. The rest of its queue is for other readers.
constexpr std::size_t stream_jobs_max = 8;
/// Streams with `vip` begin a job only while there are fewer, so that other streams always find room.
constexpr std::size_t vip_stream_jobs_max = 6;
/// The same for VIP lists. Jobs run in order, so this many can delay those of other streams.
constexpr std::size_t vip_list_jobs_max = 2;

/// Whether the changes since then are not known, so that the reader gets full lists. There are none if all instances of
/// all services are gone.
bool is_full(const core::Update& update) {
  return update.complete || !update.lists.empty();
}

/// The number of instances to decode for one list.
std::size_t cost_of(const WatchUpdate& update, std::size_t list) {
  const core::ServiceView& view = *update.lists[list];
  const Selector& selector = update.selector_of(list);
  if (selector.cost(view) > 0) return view.size;
  const Selection selection = selector.select(view);
  return find_shared_list(view, selection, /*compressed=*/false) ? 0 : selection.size;
}

std::size_t cost_of(const WatchUpdate& update) {
  std::size_t instances = update.changes.size();
  for (std::size_t list = 0; list < update.lists.size(); ++list) instances += cost_of(update, list);
  return instances;
}

/// Whether the update has many instances to encode in lists that are only a part of their service.
bool needs_vip_list(const WatchUpdate& update) {
  std::size_t instances = 0;
  for (std::size_t list = update.lists.size() - update.vip_lists; list < update.lists.size(); ++list) {
    const core::ServiceView& view = *update.lists[list];
    const std::size_t unindexed = update.by_vip.cost(view);
    if (unindexed > loop_instances_max) return true;
    if (unindexed > 0 && view.size <= loop_instances_max) continue;
    const Selection selection = update.by_vip.select(view);
    if (selection.size < view.size && !find_shared_list(view, selection, /*compressed=*/false))
      instances += selection.size;
  }
  return instances > loop_instances_max;
}

}  // namespace

void RecentLists::use_in(WatchUpdate& update, std::uint64_t oldest, core::Monotonic now) const {
  for (std::size_t at = 0; at < update.lists.size(); ++at) {
    const auto found = lists_.find(update.lists[at]->name);
    if (found == lists_.end()) continue;
    const List& recent = found->second;
    if (recent.view == update.lists[at] || recent.revision < oldest || now - recent.at > long_lists_max_age ||
        cost_of(update, at) == 0)
      continue;
    update.lists[at] = recent.view;
    update.revision = std::min(update.revision, recent.revision);
  }
}

void RecentLists::add(const WatchUpdate& update, core::Monotonic now) {
  for (std::size_t at = 0; at < update.lists.size(); ++at) {
    const core::ServiceViewPtr& view = update.lists[at];
    if (cost_of(update, at) == 0) continue;
    if (List& list = lists_[view->name]; list.view != view) list = {view, update.revision, now};
  }
}

void RecentLists::drop_old(core::Monotonic now) {
  if (now < next_drop_) return;
  next_drop_ = now + long_lists_max_age;
  std::erase_if(lists_, [&](const auto& item) { return now - item.second.at > long_lists_max_age; });
}

WatchUpdates::WatchUpdates(Registry& registry, Background& background, SharedByStreams& shared,
                           const FollowedTopics& topics, const ServiceFilter& readable, std::function<void()> ready)
    : registry_(registry),
      background_(background),
      shared_(shared),
      content_(registry.core(), topics, readable),
      ready_(std::move(ready)) {}

bool WatchUpdates::admit() {
  if (waits_for_vip_list_ || !content_.follows_vips() || !needs_vip_list(content_.everything())) return true;
  if (shared_.vip_waiters >= vip_waiters_max) return false;
  waits_for_vip_list_ = true;
  ++shared_.vip_waiters;
  return true;
}

void WatchUpdates::stop_waiting() {
  if (std::exchange(waits_for_vip_list_, false)) --shared_.vip_waiters;
}

bool WatchUpdates::may_begin_job() const {
  if (waits_for_vip_list_) return shared_.jobs < vip_list_jobs_max;
  return shared_.jobs < (content_.follows_vips() ? vip_stream_jobs_max : stream_jobs_max);
}

void WatchUpdates::drop_old() {
  const core::Node& core = registry_.core();
  const core::Monotonic now = registry_.monotonic();
  shared_.lists.drop_old(now);
  shared_.changes.drop_old(now);
  if (long_lists_ && long_lists_->part && now - long_lists_->at > long_lists_max_age) long_lists_ = nullptr;
  if (revision_ == core.revision() && clock_ == core.clock()) return;
  revision_ = core.revision();
  clock_ = core.clock();
  first_ = {};
  next_.clear();
  resumed_.clear();
}

/// Encodes a part. If other streams may need it, remembers it in `known`.
WatchPartPtr WatchUpdates::encode(const WatchUpdate& update, std::optional<Synced> synced, WeakPart& known) {
  const core::Node& core = registry_.core();
  // The client may return with wider roles, and then lacks more than the changes since its cursor.
  const bool needs_lists = core.shows_more_than_known() || content_.is_filtered() || content_.has_reserves();
  auto part = std::make_shared<const WatchPart>(update, shared_.changes, update.revision == revision_, synced,
                                                write_cursor(core.known(), needs_lists));
  if (is_shared_) {
    shared_.parts.add(part);
    known = part;
  }
  if (!update.lists.empty() || update.complete) stop_waiting();
  return part;
}

/// Whether the changes since this revision are known. Only then are its lists of any use.
bool WatchUpdates::may_continue(std::uint64_t revision) const {
  return !is_full(content_.since(WatchProgress{revision, revision}));
}

WatchPartPtr WatchUpdates::first(bool isolated, std::uint64_t oldest) {
  drop_old();
  WeakPart& known = first_[isolated ? 1 : 0];
  if (auto part = known.lock(); part && part->revision >= oldest) {
    stop_waiting();
    return part;
  }
  if (long_lists_ && !long_lists_->part) return nullptr;
  if (long_lists_) {
    WatchPartPtr part = long_lists_->part;
    // There may be thousands of other groups, and their parts are quick to build again from the recent lists.
    if (!content_.follows_all()) long_lists_ = nullptr;
    if (part->revision >= oldest && may_continue(part->revision)) {
      stop_waiting();
      return part;
    }
  }
  if (waits_for_vip_list_ && !may_begin_job()) return nullptr;
  WatchUpdate update = content_.everything();
  if (cost_of(update) > loop_instances_max) {
    WatchUpdate older = update;
    shared_.lists.use_in(older, oldest, registry_.monotonic());
    if (may_continue(older.revision)) update = std::move(older);
    if (cost_of(update) > loop_instances_max) return long_lists(std::move(update));
  }
  return encode(update, Synced{.complete = true, .isolated = isolated}, known);
}

WatchPartPtr WatchUpdates::next(const WatchProgress& progress, const Synced& synced, bool wanted, bool only_up) {
  drop_old();
  WeakPart unshared;
  WeakPart& known = is_shared_ ? next_[{progress, wanted, synced, only_up}] : unshared;
  if (auto part = known.lock()) return part;
  WatchUpdate update = content_.since(progress);
  const bool full = is_full(update);
  if (full && cost_of(update) > loop_instances_max) return first(synced.isolated, progress.revision);
  if (!full && update.changes.size() > loop_instances_max) {
    update.changes.resize(loop_instances_max);
    update.revision = update.changes.back().revision;
  }
  if (only_up)
    for (core::InstanceChange& change : update.changes) change.removed |= change.entry->visible != core::Status::up;
  if (!wanted && !full) return encode(update, std::nullopt, known);
  return encode(update, Synced{.complete = synced.complete || update.complete, .isolated = synced.isolated}, known);
}

WatchPartPtr WatchUpdates::resume(const core::Position& position, std::string_view cursor, bool isolated,
                                  std::uint64_t oldest) {
  drop_old();
  if (resumed_.size() > resumed_max) resumed_.clear();
  WeakPart unshared;
  WeakPart& known = position.new_services.empty() ? resumed_[{std::string(cursor), isolated}] : unshared;
  if (waits_for_vip_list_) return first(isolated, oldest);
  if (auto part = known.lock()) return part;
  const WatchUpdate update = content_.since(position);
  if (cost_of(update) > loop_instances_max) return first(isolated, oldest);
  return encode(update, Synced{.complete = update.complete, .isolated = isolated}, known);
}

WatchPartPtr WatchUpdates::resume_held(const core::Position& position, const HeldLists& held, bool isolated,
                                       std::uint64_t oldest) {
  drop_old();
  if (waits_for_vip_list_) return first(isolated, oldest);
  const WatchUpdate update = content_.since(position, held);
  if (update.complete || cost_of(update) > loop_instances_max) return first(isolated, oldest);
  WeakPart unshared;
  return encode(update, Synced{.complete = false, .isolated = isolated}, unshared);
}

/// Encodes lists in the background, if that has room. Returns null.
WatchPartPtr WatchUpdates::long_lists(WatchUpdate update) {
  long_lists_ = nullptr;
  if (!may_begin_job()) return nullptr;
  long_lists_ = std::make_shared<Lists>();
  long_lists_->at = registry_.monotonic();
  shared_.lists.add(update, long_lists_->at);
  auto encode_all = [update = std::move(update)] {
    ChangeEvents none;
    return std::make_shared<const WatchPart>(update, none, /*last=*/false, std::nullopt, std::string_view{});
  };
  auto done = [this, &shared = shared_, weak = std::weak_ptr(long_lists_)](const std::optional<WatchPartPtr>& part) {
    --shared.jobs;
    if (weak.expired()) return;  // this object may not exist any more
    long_lists_->part = part.value_or(nullptr);
    if (!part) long_lists_ = nullptr;
    ready_();
  };
  ++shared_.jobs;
  if (background_.submit(std::move(encode_all), std::move(done))) return nullptr;
  --shared_.jobs;
  long_lists_ = nullptr;
  return nullptr;
}

}  // namespace muster::api::v1
