#include "server/core/values/change.hpp"

#include <algorithm>
#include <utility>

#include "server/core/encoding/drain_ledger.hpp"
#include "server/core/values/reserve.hpp"
#include "server/core/values/write_times.hpp"

namespace muster::core {
namespace {

/// The write that made a change and, if the record names it, the caller that asked for the write.
struct Source {
  Version version;
  std::string by;
};

Version last_content(const Record& record) {
  Version out = record.registration ? record.registration->version : Version{};
  if (record.metadata_overrides)
    for (const auto& [key, entry] : *record.metadata_overrides) out = std::max(out, entry.version);
  return out;
}

/// Returns the latest write that readers see and `earlier` lacks. Without one, it is that of the content.
Version last_difference(const Record& record, const Record& earlier) {
  Version out;
  const auto compare = [&](const Version& now, const Version& before) {
    if (now != before) out = std::max(out, now);
  };
  compare(record.registration->version, earlier.registration->version);
  compare(last_content(record), last_content(earlier));
  if (record.override_) compare(record.override_->version, earlier.override_ ? earlier.override_->version : Version{});
  if (record.unreachable)
    compare(record.unreachable->version, earlier.unreachable ? earlier.unreachable->version : Version{});
  if (is_unreachable(earlier) && !is_unreachable(record)) compare(record.home.version, earlier.home.version);
  return out ? out : last_content(record);
}

/// An eviction is undone by a write of the home node alone, long after the content was written.
Version listed_by(const Record& record) {
  const Version content = last_content(record);
  return record.tombstone && record.tombstone->version() > content ? std::max(content, record.home.version) : content;
}

Source source_of(Cause cause, const Record& record, const Entry* earlier) {
  switch (cause) {
    case Cause::registered:
    case Cause::changed:
      return {earlier ? last_difference(record, earlier->record) : listed_by(record), {}};
    case Cause::drained:
    case Cause::undrained:
      if (!record.override_) return {};
      return {record.override_->version, author_of_override(record)};
    case Cause::cancelled:
    case Cause::expired:
    case Cause::preservation_expired:
    case Cause::preservation_released:
      if (!record.tombstone) return {};
      return {record.tombstone->version(), record.tombstone->by()};
    case Cause::unreachable:
      return {record.unreachable ? record.unreachable->version : Version{}, {}};
    case Cause::reachable_again:
      return {record.home.version, {}};
    case Cause::conflict:  // a conflict causes no write
      return {};
  }
  return {};
}

}  // namespace

bool is_reserve(const Change& change) {
  const Entry& last = change.new_status || !change.earlier ? *change.entry : *change.earlier;
  if (change.new_status || change.earlier) return last.standing.rank != Rank::own;
  return last.record.registration && last.record.registration->payload && rank_of(last.record) != Rank::own;
}

Cause cause_of_override(const Record& before, const Record& after) {
  const OverridesByOwner earlier = overrides_by_owner(before), later = overrides_by_owner(after);
  const auto has_ended = [&](const auto& item) { return !later.contains(item.first); };
  const auto is_new = [&](const auto& item) { return !earlier.contains(item.first); };
  return std::ranges::any_of(earlier, has_ended) && std::ranges::none_of(later, is_new) ? Cause::undrained
                                                                                        : Cause::drained;
}

std::string_view why_unreachable(const Change& change) {
  if (change.cause != Cause::unreachable) return {};
  if (change.entry->presumed_dead()) return reason_of_presumption(*change.entry);
  const auto& unreachable = change.entry->record.unreachable;
  return unreachable ? std::string_view(unreachable->reason) : std::string_view();
}

Change describe(Cause cause, EntryPtr entry, EntryPtr earlier, const std::string& caller, WallMs now_ms) {
  Source source = source_of(cause, entry->record, earlier.get());
  Change out;
  out.cause = cause;
  out.entry = std::move(entry);
  out.earlier = std::move(earlier);
  out.by = source.by.empty() ? caller : std::move(source.by);
  out.node = source.version.origin.node;
  out.boot = source.version.origin.boot;
  out.clock = source.version.clock;
  out.at_ms = source.version ? std::min(time_of_write(out.entry->record, source.version), now_ms) : now_ms;
  return out;
}

}  // namespace muster::core
