#include "server/api/v1/watch_updates.hpp"

#include <utility>

#include "proto/v1/json_writer.hpp"
#include "server/api/v1/instance_document.hpp"
#include "server/api/v1/list_document.hpp"
#include "server/api/v1/watch_cursor.hpp"

namespace muster::api::v1 {
namespace {

/// How long watchers get the same long lists, followed by what changed since.
constexpr core::Monotonic long_lists_max_age{5'000'000};

/// For how many cursors the parts are kept. Watchers that return together have few different ones.
constexpr std::size_t resumed_max = 4;

/// Whether the changes since then are not known, so that the reader gets full lists. There are none if all instances of
/// all services are gone.
bool is_full(const core::Update& update) {
  return update.complete || !update.lists.empty();
}

/// The number of instances to encode.
std::size_t cost_of(const core::Update& update) {
  std::size_t instances = update.changes.size();
  for (const core::ServiceViewPtr& view : update.lists)
    if (!find_shared_list(*view, /*compressed=*/false)) instances += view->size;
  return instances;
}

std::size_t bytes_in(const WatchPart& part) {
  std::size_t bytes = 0;
  for (const std::string_view piece : part.pieces()) bytes += piece.size();
  return bytes;
}

void write_synced(const Synced& synced, std::string& text) {
  muster::v1::JsonWriter out(text);
  out.open_object().boolean("complete", synced.complete).boolean("isolated", synced.isolated).close_object();
}

}  // namespace

WatchPart::WatchPart(const core::Update& update, bool is_last, std::optional<Synced> wanted, std::string_view cursor)
    : revision(update.revision), last(is_last), complete(update.complete), synced(is_last ? wanted : std::nullopt) {
  std::vector<std::size_t> list_places;  // where the lists are in the text
  for (const core::ServiceViewPtr& view : update.lists) {
    begin_event("service");
    list_places.push_back(text_.size());
    lists_.push_back(shared_list(*view, /*compressed=*/false));
  }
  for (const core::InstanceChange& change : update.changes) add(change);
  if (synced) {
    begin_event("synced");
    write_synced(*synced, text_);
  }
  if (events > 0) text_ += '\n';
  if (last) text_.append("id: ").append(cursor).append("\n");
  text_ += '\n';

  std::size_t done = 0;
  const std::string_view text = text_;
  for (std::size_t i = 0; i < lists_.size(); ++i) {
    pieces_.push_back(text.substr(done, list_places[i] - done));
    pieces_.push_back(*lists_[i]);
    done = list_places[i];
  }
  pieces_.push_back(text.substr(done));
}

void WatchPart::begin_event(std::string_view name) {
  if (events++ > 0) text_ += "\n\n";
  text_.append("event: ").append(name).append("\ndata: ");
}

void WatchPart::add(const core::InstanceChange& change) {
  begin_event("change");
  const core::Entry& entry = *change.entry;
  muster::v1::JsonWriter out(text_);
  out.open_object().text("service", *entry.service).text("id", entry.id);
  out.text("cause", model::to_string(change.cause)).time("at", entry.times.updated_ms).key("instance");
  if (change.removed) {
    out.null();
  } else {
    InstanceDocument document;
    document.open(entry);
    document.write(out, change.lease);
  }
  out.close_object();
}

void RecentParts::add(WatchPartPtr part) {
  bytes_ += bytes_in(*part);
  while (!parts_.empty() && (parts_.size() >= parts_max || bytes_ > bytes_max)) {
    bytes_ -= bytes_in(*parts_.front());
    parts_.pop_front();
  }
  parts_.push_back(std::move(part));
}

WatchUpdates::WatchUpdates(Registry& registry, Background& background, RecentParts& recent,
                           const core::FollowedServices& services, std::function<void()> ready)
    : registry_(registry), background_(background), recent_(recent), services_(services), ready_(std::move(ready)) {}

void WatchUpdates::drop_old() {
  const core::Node& core = registry_.core();
  if (long_lists_ && long_lists_->part && registry_.monotonic() - long_lists_->at > long_lists_max_age)
    long_lists_ = nullptr;
  if (revision_ == core.revision() && clock_ == core.clock()) return;
  revision_ = core.revision();
  clock_ = core.clock();
  first_ = {};
  next_.clear();
  resumed_.clear();
}

/// Encodes a part, and remembers it in `known`.
WatchPartPtr WatchUpdates::encode(const core::Update& update, std::optional<Synced> synced, WeakPart& known) {
  auto part = std::make_shared<const WatchPart>(update, update.revision == revision_, synced,
                                                write_cursor(registry_.core().known()));
  recent_.add(part);
  known = part;
  return part;
}

WatchPartPtr WatchUpdates::first(bool isolated, std::uint64_t oldest) {
  drop_old();
  WeakPart& known = first_[isolated ? 1 : 0];
  if (auto part = known.lock()) return part;
  if (long_lists_ && !long_lists_->part) return nullptr;
  // The lists are only useful if the changes since then are known.
  if (long_lists_ && long_lists_->update.revision >= oldest &&
      !is_full(registry_.core().update(services_, long_lists_->update.revision)))
    return long_lists_->part;
  core::Update update = registry_.core().everything(services_);
  if (cost_of(update) > loop_instances_max) return long_lists(std::move(update));
  return encode(update, Synced{.complete = true, .isolated = isolated}, known);
}

WatchPartPtr WatchUpdates::next(std::uint64_t revision, const Synced& synced, bool wanted) {
  drop_old();
  WeakPart& known = next_[{revision, wanted, synced}];
  if (auto part = known.lock()) return part;
  core::Update update = registry_.core().update(services_, revision);
  const bool full = is_full(update);
  if (full && cost_of(update) > loop_instances_max) return first(synced.isolated);
  if (!full && update.changes.size() > loop_instances_max) {
    update.changes.resize(loop_instances_max);
    update.revision = update.changes.back().revision;
  }
  if (!wanted && !full) return encode(update, std::nullopt, known);
  return encode(update, Synced{.complete = synced.complete || update.complete, .isolated = synced.isolated}, known);
}

WatchPartPtr WatchUpdates::resume(const core::Position& position, std::string_view cursor, bool isolated,
                                  std::uint64_t oldest) {
  drop_old();
  if (resumed_.size() > resumed_max) resumed_.clear();
  WeakPart& known = resumed_[{std::string(cursor), position.new_services, isolated}];
  if (auto part = known.lock()) return part;
  const core::Update update = registry_.core().update(services_, position);
  if (cost_of(update) > loop_instances_max) return first(isolated, oldest);
  return encode(update, Synced{.complete = update.complete, .isolated = isolated}, known);
}

/// Encodes lists in the background. Returns null.
WatchPartPtr WatchUpdates::long_lists(core::Update update) {
  auto lists = std::make_shared<Lists>();
  lists->update = std::move(update);
  lists->at = registry_.monotonic();
  auto encode_all = [views = lists->update.lists] {
    for (const core::ServiceViewPtr& view : views) shared_list(*view, /*compressed=*/false);
  };
  auto done = [this, weak = std::weak_ptr(lists)] {
    const auto encoded = weak.lock();
    if (!encoded) return;  // this object may not exist any more
    encoded->part =
        std::make_shared<const WatchPart>(encoded->update, /*last=*/false, std::nullopt, std::string_view{});
    ready_();
  };
  long_lists_ = std::move(lists);
  if (!background_.run(std::move(encode_all), std::move(done))) long_lists_ = nullptr;
  return nullptr;
}

}  // namespace muster::api::v1
