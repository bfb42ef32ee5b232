#include "server/parts/eureka_peers/outgoing_batch.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "proto/model/service_name.hpp"
#include "server/core/values/status_rules.hpp"

namespace muster::parts::eureka_peers {

using muster::eureka::BatchAction;
using muster::eureka::BatchEntry;
using muster::eureka::BatchResult;

/// A crash is sent as a cancel. DOWN would outlast the return of the instance, whereas a cancel is repaired by its next
/// heartbeat.
void OutgoingBatch::add(Waiting waiting) {
  const core::InstanceState state = node_.instance(waiting.key);
  const bool alive = state.entry && !core::is_unreachable(state.entry->record);
  const std::size_t first = entries_;
  if (alive) {
    // It has come back. A cancel would hide it from readers for a moment, so send what the cancel would have removed.
    if (std::exchange(waiting.news.end, false)) waiting.news.add({.registration = true, .override_ = true});
    add_live(state, waiting.news);
  } else if (waiting.news.end && (state.entry || node_.ended(waiting.key))) {
    append({.action = BatchAction::cancel, .app = model::upper_name(waiting.key.service), .id = waiting.key.id});
  }
  if (entries_ > first) items_.push_back({std::move(waiting), alive ? state.entry : nullptr, first, entries_ - first});
}

void OutgoingBatch::add_live(const core::InstanceState& state, News news) {
  // The weights of a split change without a write, and a node that copies from the server would take them for its own.
  core::InstanceState own = state;
  if (state.entry->allotment) {
    auto entry = std::make_shared<core::Entry>(*state.entry);
    entry->allotment.reset();
    own.entry = std::move(entry);
  }
  muster::eureka::InstanceOut shown = writer_.describe(own);
  shown.dirty_ms = std::max(shown.dirty_ms, news.dirty_min_ms);
  shown.action = "ADDED";
  auto override_ = core::override_value(state.entry->record);
  if (shared_ids_.is_overridden(state.entry->key())) {
    // Java gets the statuses, but no override. Each message repairs one that it has from before, or from a node's list.
    override_.reset();
    shown.overridden = core::Status::unknown;
    news.override_ = true;
  }
  const auto entry_for = [&](BatchAction action, core::Status status) {
    return BatchEntry{action, std::string(shown.app), state.entry->id, shown.dirty_ms, status};
  };
  const auto append_registration = [&] {
    std::string instance;
    muster::eureka::write_instance(instance, shown, muster::eureka::Format::json, muster::eureka::Shape::full);
    BatchEntry entry = entry_for(BatchAction::register_, shown.status);
    entry.instance = instance;
    append(entry);
  };
  if (news.registration) append_registration();
  if (news.override_ && override_) {
    append(entry_for(BatchAction::status_update, *override_));
    if (shown.status != *override_) append_registration();  // or Java would show the override in place of DOWN
  } else if (news.override_) {
    // Java ignores the end of an override that it lacks, although it may show its status.
    append(entry_for(BatchAction::status_update, shown.status));
    append(entry_for(BatchAction::delete_override, shown.status));
  }
  if (news.heartbeat && state.lease == core::LeaseState::ok) {
    BatchEntry entry = entry_for(BatchAction::heartbeat, shown.status);
    entry.overridden = override_;
    append(entry);
  }
}

void OutgoingBatch::append(const BatchEntry& entry) {
  muster::eureka::append_batch_entry(text_, entry);
  ++entries_;
}

OutgoingBatch::Sequel OutgoingBatch::evaluate(const Item& item, std::span<const BatchResult> results) {
  Sequel out;
  out.news = overtaken(item);
  // Otherwise the server may have just cancelled it. If it lives, it registers there by itself.
  const bool renews_here = item.entry && core::gateway_of(item.entry->record).empty();
  for (const BatchResult& result : results.subspan(item.first, item.size)) {
    if (result.status == 404)  // the server lacks the instance, or has an older registration
      out.news.registration = out.news.registration || (renews_here && !item.waiting.news.registration);
    else if (result.status == 409)
      out.newer = result.instance;
    else if (result.status / 100 != 2)
      out.rejected = true;
  }
  if (out.newer.empty() || !item.entry || !writer_.describe(core::InstanceState{item.entry}).payload->native)
    return out;
  // A native client renews here, so the server has an earlier process whose timestamp was greater.
  const auto read = muster::eureka::read_json(std::exchange(out.newer, {}));
  if (const auto* const theirs = std::get_if<muster::eureka::Registration>(&read))
    out.news.add({.registration = true, .dirty_min_ms = theirs->dirty_ms.value_or(0)});
  return out;
}

/// Another node or server may have sent a later change while this batch was on its way. If that arrived first, this
/// batch has undone it.
News OutgoingBatch::overtaken(const Item& item) const {
  const News& sent = item.waiting.news;
  if (!item.entry || (!sent.registration && !sent.override_)) return {};
  const core::EntryPtr now = node_.instance(item.waiting.key).entry;
  if (!now) {
    const core::EntryPtr ended = node_.ended(item.waiting.key);
    return {.end = sent.registration && ended && core::is_cancelled(ended->record)};
  }
  const core::Record& before = item.entry->record;
  const bool overrides_differ = core::override_value(before) != core::override_value(now->record);
  if (core::is_unreachable(now->record)) return {.end = sent.registration};
  return {.registration = sent.registration && !core::same_content(before, now->record), .override_ = overrides_differ};
}

}  // namespace muster::parts::eureka_peers
