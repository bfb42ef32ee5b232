#include "server/api/v1/watch_part.hpp"

#include <chrono>
#include <utility>

#include "proto/v1/json_writer.hpp"
#include "server/api/v1/instance_document.hpp"
#include "server/api/v1/list_document.hpp"

namespace muster::api::v1 {
namespace {

std::size_t bytes_in(const WatchPart& part) {
  std::size_t bytes = 0;
  for (const std::string_view piece : part.pieces()) bytes += piece.size();
  return bytes;
}

std::string change_event(const core::InstanceChange& change) {
  thread_local std::string text;  // it keeps its memory, and the result is a copy of the right size
  text = "event: change\ndata: ";
  const core::Entry& entry = *change.entry;
  muster::v1::JsonWriter out(text);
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
  text += "\n\n";
  return text;
}

}  // namespace

std::shared_ptr<const std::string> ChangeEvents::of(const core::InstanceChange& change) {
  if (bytes_ > bytes_max) {
    events_.clear();
    bytes_ = 0;
  }
  std::shared_ptr<const std::string>& event = events_[{change.entry, change.cause, change.lease, change.removed}];
  if (!event) {
    event = std::make_shared<const std::string>(change_event(change));
    bytes_ += event->size();
  }
  return event;
}

void ChangeEvents::drop_old(core::Monotonic now) {
  if (now < next_drop_) return;
  next_drop_ = now + std::chrono::seconds(1);
  events_.clear();
  bytes_ = 0;
}

WatchPart::WatchPart(const WatchUpdate& update, ChangeEvents& changes, bool is_last, std::optional<Synced> wanted,
                     std::string_view cursor)
    : revision(update.revision),
      last(is_last),
      complete(update.complete),
      synced(is_last ? wanted : std::nullopt),
      events(update.lists.size() + update.changes.size() + (synced ? 1 : 0)) {
  shared_.reserve(update.lists.size() + update.changes.size());
  pieces_.reserve(3 * update.lists.size() + update.changes.size() + 1);
  for (std::size_t at = 0; at < update.lists.size(); ++at) {
    const core::ServiceView& view = *update.lists[at];
    shared_.push_back(list_for_stream(view, update.selector_of(at).select(view)));
    pieces_.insert(pieces_.end(), {"event: service\ndata: ", *shared_.back(), "\n\n"});
  }
  for (const core::InstanceChange& change : update.changes)
    pieces_.emplace_back(*shared_.emplace_back(changes.of(change)));
  end_.reserve(cursor.size() + std::string_view("id: \n\n").size());
  if (synced) {
    end_ = "event: synced\ndata: ";
    muster::v1::JsonWriter out(end_);
    out.open_object().boolean("complete", synced->complete).boolean("isolated", synced->isolated).close_object();
    end_ += '\n';
  } else if (!pieces_.empty()) {
    pieces_.back().remove_suffix(1);  // the cursor belongs to the last event
  }
  if (last) end_.append("id: ").append(cursor).append("\n");
  end_ += '\n';
  pieces_.emplace_back(end_);
}

void RecentParts::add(WatchPartPtr part) {
  bytes_ += bytes_in(*part);
  while (!parts_.empty() && (parts_.size() >= parts_max || bytes_ > bytes_max)) {
    bytes_ -= bytes_in(*parts_.front());
    parts_.pop_front();
  }
  parts_.push_back(std::move(part));
}

}  // namespace muster::api::v1
