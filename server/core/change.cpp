#include "server/core/change.hpp"

#include <algorithm>
#include <utility>

#include "server/core/hybrid_clock.hpp"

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

Source source_of(Cause cause, const Record& record) {
  switch (cause) {
    case Cause::registered:
    case Cause::changed:
      return {last_content(record), {}};
    case Cause::drained:
    case Cause::undrained:
      if (!record.override_) return {};
      return {record.override_->version, record.override_->ends ? std::string() : record.override_->by};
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

Change describe(Cause cause, EntryPtr entry, const std::string& caller, WallMs now_ms) {
  Source source = source_of(cause, entry->record);
  Change out;
  out.cause = cause;
  out.entry = std::move(entry);
  out.by = source.by.empty() ? caller : std::move(source.by);
  out.node = source.version.origin.node;
  out.boot = source.version.origin.boot;
  const auto written_ms = static_cast<WallMs>(HybridClock::physical_ms(source.version));
  out.at_ms = source.version ? std::min(written_ms, now_ms) : now_ms;
  return out;
}

}  // namespace muster::core
