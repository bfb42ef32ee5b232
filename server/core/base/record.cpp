#include "server/core/base/record.hpp"

#include <algorithm>
#include <tuple>

#include "server/core/base/rules.hpp"

namespace muster::core {

bool is_live(const Record& record) {
  if (!record.registration) return false;
  if (!record.tombstone) return true;
  const Registration& registration = *record.registration;
  const Tombstone& tombstone = *record.tombstone;
  static const Superseded nothing;
  const Superseded& superseded = record.superseded ? *record.superseded : nothing;
  const bool cancel_unseen =
      std::tie(superseded.cancel.fenced, superseded.cancel.cancelled) < std::tie(tombstone.fenced, tombstone.cancelled);
  const bool eviction_unseen = std::tie(superseded.eviction.evicted_home, superseded.eviction.evicted) <
                               std::tie(tombstone.evicted_home, tombstone.evicted);
  const bool fenced = tombstone.cancelled && cancel_unseen && registration.incarnation <= tombstone.fenced;
  const bool evicted = tombstone.evicted && eviction_unseen &&
                       (record.home.version <= tombstone.evicted_home || !applies(Rule::move_beats_eviction));
  return !fenced && !evicted;
}

std::optional<Status> override_value(const Record& record) {
  return record.override_ ? record.override_->value : std::nullopt;
}

bool is_unreachable(const Record& record) {
  return record.unreachable &&
         (record.unreachable->home == record.home.version || !applies(Rule::finding_ends_with_home));
}

void set_home(Record& record, const Home& home) {
  record.home = home;
  if (record.unreachable && record.unreachable->home < home.version && applies(Rule::finding_ends_with_home))
    record.unreachable.reset();
}

bool is_cancelled(const Record& record) {
  return record.tombstone && record.tombstone->cause() == Cause::cancelled;
}

Incarnation fenced(const Record& record) {
  return record.tombstone ? record.tombstone->fenced : 0;
}

Version newest(const Record& record) {
  Version out = record.home.version;
  if (record.registration) out = std::max(out, record.registration->version);
  if (record.superseded) out = std::max({out, record.superseded->cancel.version, record.superseded->eviction.version});
  if (record.tombstone) out = std::max(out, record.tombstone->version());
  if (record.override_) out = std::max(out, record.override_->version);
  if (record.unreachable) out = std::max(out, record.unreachable->version);
  if (record.metadata_overrides)
    for (const auto& [key, entry] : *record.metadata_overrides) out = std::max(out, entry.version);
  if (record.extensions)
    for (const auto& [name, entry] : *record.extensions) out = std::max(out, entry.version);
  return out;
}

Version end_of_last_life(const Record& record) {
  return record.superseded ? std::max(record.superseded->cancel.cancelled, record.superseded->eviction.evicted)
                           : Version{};
}

}  // namespace muster::core
