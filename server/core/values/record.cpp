#include "server/core/values/record.hpp"

#include <algorithm>
#include <string_view>
#include <tuple>

#include "server/core/base/rules.hpp"
#include "server/core/values/checked_record.hpp"
#include "server/core/values/metadata_undo.hpp"

namespace muster::core {
namespace {

/// Orders registrations of equal version. These have equal content, unless memory failed or two nodes ran with copies
/// of one data directory. In that case any order works, if all nodes use the same one.
auto content(const Registration& registration) {
  const model::Payload& payload = registration.payload;
  return std::tuple(registration.incarnation, registration.reported, registration.lease.interval_s,
                    registration.lease.duration_s, payload ? std::string_view(*payload) : std::string_view());
}

bool precedes(const Registration& a, const Registration& b) {
  if (a.rank != b.rank && applies(Rule::later_incarnation_wins)) return a.rank < b.rank;
  return a.version == b.version ? content(a) < content(b) : a.version < b.version;
}

/// The place of an override in the order of writes. An end that names an override (`ends`) comes directly after that
/// override.
auto place_of(const Override& value) {
  const bool ends = value.ends && applies(Rule::ends_only_its_override);
  return std::tuple(ends ? value.ends : value.version, ends, value.version);
}

std::shared_ptr<const Override> later(const std::shared_ptr<const Override>& a,
                                      const std::shared_ptr<const Override>& b) {
  if (!a || !b) return a ? a : b;
  return place_of(*a) < place_of(*b) ? b : a;
}

std::shared_ptr<const Unreachable> later(const std::shared_ptr<const Unreachable>& a,
                                         const std::shared_ptr<const Unreachable>& b) {
  if (!a || !b) return a ? a : b;
  return std::tie(a->home, a->version) < std::tie(b->home, b->version) ? b : a;
}

void drop_ended_unreachable(Record& record) {
  if (record.unreachable && record.unreachable->home < record.home.version && applies(Rule::finding_ends_with_home))
    record.unreachable.reset();
}

std::shared_ptr<const MetadataOverrides> merge_metadata_overrides(const std::shared_ptr<const MetadataOverrides>& a,
                                                                  const std::shared_ptr<const MetadataOverrides>& b) {
  if (!a || !b || a == b) return a ? a : b;
  auto merged = std::make_shared<MetadataOverrides>(*a);
  for (const auto& [key, entry] : *b) {
    auto [place, fresh] = merged->try_emplace(key, entry);
    if (!fresh && place->second.version < entry.version) place->second = entry;
  }
  return merged;
}

std::shared_ptr<const Tombstone> merge_tombstones(const std::shared_ptr<const Tombstone>& a,
                                                  const std::shared_ptr<const Tombstone>& b) {
  if (!a || !b || a == b) return a ? a : b;
  auto merged = std::make_shared<Tombstone>(*a);
  if (std::tie(a->fenced, a->cancelled) < std::tie(b->fenced, b->cancelled)) {
    merged->fenced = b->fenced;
    merged->cancelled = b->cancelled;
    merged->cancelled_by = b->cancelled_by;
  }
  if (std::tie(a->evicted_home, a->evicted) < std::tie(b->evicted_home, b->evicted)) {
    merged->evicted_home = b->evicted_home;
    merged->evicted = b->evicted;
    merged->why = b->why;
    merged->evicted_by = b->evicted_by;
  }
  return merged;
}

std::shared_ptr<const Superseded> merge_superseded(const std::shared_ptr<const Superseded>& a,
                                                   const std::shared_ptr<const Superseded>& b) {
  if (!a || !b || a == b || *a == *b) return a ? a : b;
  return std::make_shared<const Superseded>(
      Superseded{std::max(a->cancel, b->cancel), std::max(a->eviction, b->eviction)});
}

// The next functions serve both metadata overrides and extensions.
using VersionedEntries = std::shared_ptr<const MetadataOverrides>;

void drop_entries_before(VersionedEntries& entries, const Version& end) {
  const auto before = [&end](const auto& item) { return item.second.version < end; };
  if (!entries || std::none_of(entries->begin(), entries->end(), before)) return;
  auto left = std::make_shared<MetadataOverrides>(*entries);
  std::erase_if(*left, before);
  entries.reset();
  if (!left->empty()) entries = std::move(left);
}

VersionedEntries with_version(const VersionedEntries& entries, const Version& version) {
  if (!entries) return nullptr;
  auto out = std::make_shared<MetadataOverrides>(*entries);
  for (auto& [key, entry] : *out) entry.version = version;
  return out;
}

bool same_versions(const VersionedEntries& a, const VersionedEntries& b) {
  if (a == b) return true;
  static const MetadataOverrides nothing;
  const MetadataOverrides& left = a ? *a : nothing;
  const MetadataOverrides& right = b ? *b : nothing;
  return std::equal(left.begin(), left.end(), right.begin(), right.end(), [](const auto& one, const auto& other) {
    return one.first == other.first && one.second.version == other.second.version;
  });
}

}  // namespace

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

void supersede_end(Record& record, const Version& by) {
  const Tombstone& end = *record.tombstone;
  Superseded superseded = record.superseded ? *record.superseded : Superseded{};
  // As merge() does: the later one stays, and covers this tombstone too.
  if (end.cancelled) superseded.cancel = std::max(superseded.cancel, {end.fenced, end.cancelled, by});
  if (end.evicted) superseded.eviction = std::max(superseded.eviction, {end.evicted_home, end.evicted, by});
  record.superseded = std::make_shared<const Superseded>(superseded);
}

std::optional<Status> override_value(const Record& record) {
  return record.override_ ? record.override_->value : std::nullopt;
}

std::string_view zone_of(const Record& record, const model::PayloadView& payload) {
  const MetadataOverride* patch = find_patch(record, "zone");
  if (patch == nullptr) return model::effective_zone(payload);
  if (patch->value) return *patch->value;
  model::PayloadView rest = payload;
  rest.metadata.clear();
  return model::effective_zone(rest);
}

bool is_unreachable(const Record& record) {
  return record.unreachable &&
         (record.unreachable->home == record.home.version || !applies(Rule::finding_ends_with_home));
}

void set_home(Record& record, const Home& home) {
  record.home = home;
  drop_ended_unreachable(record);
}

const MetadataOverride* find_extension(const Record& record, std::string_view name) {
  if (!record.extensions) return nullptr;
  const auto place = record.extensions->find(name);
  return place == record.extensions->end() ? nullptr : &place->second;
}

Version end_of_last_life(const Record& record) {
  return record.superseded ? std::max(record.superseded->cancel.cancelled, record.superseded->eviction.evicted)
                           : Version{};
}

void drop_ended_metadata(Record& record) {
  if (!record.superseded) return;
  drop_entries_before(record.metadata_overrides, end_of_last_life(record));
  drop_entries_before(record.extensions, end_of_last_life(record));
}

Record written_anew(const Record& record, const Version& version) {
  Record out;
  out.registration = record.registration;
  out.registration->version = version;
  if (override_value(record)) {
    auto override_ = std::make_shared<Override>(*record.override_);
    override_->version = version;
    out.override_ = std::move(override_);
  }
  out.metadata_overrides = with_version(record.metadata_overrides, version);
  out.extensions = with_version(record.extensions, version);
  return out;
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

bool same_writes(const Record& a, const Record& b) {
  const auto versions = [](const Record& record) {
    const Tombstone none;
    const Tombstone& tombstone = record.tombstone ? *record.tombstone : none;
    const Superseded superseded = record.superseded ? *record.superseded : Superseded{};
    return std::tuple(record.registration ? record.registration->version : Version{},
                      record.override_ ? record.override_->version : Version{}, record.home.version,
                      record.unreachable ? record.unreachable->version : Version{}, superseded.cancel.version,
                      superseded.eviction.version, tombstone.cancelled, tombstone.evicted);
  };
  return versions(a) == versions(b) && (!a.registration || content(*a.registration) == content(*b.registration)) &&
         same_versions(a.metadata_overrides, b.metadata_overrides) && same_versions(a.extensions, b.extensions);
}

bool same_content(const Record& a, const Record& b) {
  const Registration& left = *a.registration;
  const Registration& right = *b.registration;
  if (left.incarnation != right.incarnation || left.reported != right.reported || !(left.lease == right.lease) ||
      *left.payload != *right.payload)
    return false;
  static const MetadataOverrides nothing;
  const MetadataOverrides& metadata_a = a.metadata_overrides ? *a.metadata_overrides : nothing;
  const MetadataOverrides& metadata_b = b.metadata_overrides ? *b.metadata_overrides : nothing;
  if (!std::equal(metadata_a.begin(), metadata_a.end(), metadata_b.begin(), metadata_b.end(),
                  [](const auto& one, const auto& other) {
                    return one.first == other.first && one.second.value == other.second.value;
                  }))
    return false;
  if (is_zone_restored(a) != is_zone_restored(b) || is_unreachable(a) != is_unreachable(b)) return false;
  if (is_unreachable(a) && a.unreachable->version != b.unreachable->version) return false;
  return same_override(a, b);
}

bool same_override(const Record& a, const Record& b) {
  if (override_value(a) != override_value(b)) return false;
  if (!override_value(a)) return true;
  const Override& set_a = *a.override_;
  const Override& set_b = *b.override_;
  return set_a.reason == set_b.reason && set_a.by == set_b.by && set_a.until_ms == set_b.until_ms;
}

Status visible_status(const Record& record) {
  const Status reported = record.registration->reported;
  switch (reported) {
    case Status::down:
    case Status::starting:
    case Status::unknown:
      return reported;
    case Status::up:
    case Status::out_of_service:
      break;
  }
  if (!is_unreachable(record)) return override_value(record).value_or(reported);
  return override_value(record).value_or(awaits_first_check(record) ? Status::starting : Status::down);
}

bool is_earlier(const Override& a, const Override& b) {
  return place_of(a) < place_of(b);
}

Override end_of(Override override_, const Version& version) {
  override_.ends = override_.version;
  override_.version = version;
  override_.value.reset();
  return override_;
}

void clear_override(Record& record, const Version& version) {
  record.override_ = std::make_shared<const Override>(end_of(*record.override_, version));
}

Record merge(const Record& a, const Record& b) {
  Record merged;
  const bool first = !b.registration || (a.registration && !precedes(*a.registration, *b.registration));
  merged.registration = first ? a.registration : b.registration;
  merged.metadata_overrides = merge_metadata_overrides(a.metadata_overrides, b.metadata_overrides);
  merged.extensions = merge_metadata_overrides(a.extensions, b.extensions);
  merged.override_ = later(a.override_, b.override_);
  merged.home = a.home.version < b.home.version ? b.home : a.home;
  merged.unreachable = later(a.unreachable, b.unreachable);
  drop_ended_unreachable(merged);
  merged.tombstone = merge_tombstones(a.tombstone, b.tombstone);
  merged.superseded = merge_superseded(a.superseded, b.superseded);
  drop_ended_metadata(merged);
  return merged;
}

}  // namespace muster::core
