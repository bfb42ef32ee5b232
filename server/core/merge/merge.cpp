#include "server/core/merge/merge.hpp"

#include <algorithm>
#include <string_view>
#include <tuple>

#include "server/core/base/rules.hpp"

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

std::shared_ptr<const Unreachable> later(const std::shared_ptr<const Unreachable>& a,
                                         const std::shared_ptr<const Unreachable>& b) {
  if (!a || !b) return a ? a : b;
  return std::tie(a->home, a->version) < std::tie(b->home, b->version) ? b : a;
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

Record merge(const Record& a, const Record& b) {
  Record merged;
  const bool first = !b.registration || (a.registration && !precedes(*a.registration, *b.registration));
  merged.registration = first ? a.registration : b.registration;
  merged.metadata_overrides = merge_metadata_overrides(a.metadata_overrides, b.metadata_overrides);
  merged.extensions = merge_metadata_overrides(a.extensions, b.extensions);
  merged.override_ =
      !a.override_ || (b.override_ && is_earlier(*a.override_, *b.override_)) ? b.override_ : a.override_;
  merged.unreachable = later(a.unreachable, b.unreachable);
  set_home(merged, a.home.version < b.home.version ? b.home : a.home);
  merged.tombstone = merge_tombstones(a.tombstone, b.tombstone);
  merged.superseded = merge_superseded(a.superseded, b.superseded);
  drop_ended_metadata(merged);
  return merged;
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

bool is_earlier(const Override& a, const Override& b) {
  return place_of(a) < place_of(b);
}

void supersede_end(Record& record, const Version& by) {
  const Tombstone& end = *record.tombstone;
  Superseded superseded = record.superseded ? *record.superseded : Superseded{};
  // As merge() does: the later one stays, and covers this tombstone too.
  if (end.cancelled) superseded.cancel = std::max(superseded.cancel, {end.fenced, end.cancelled, by});
  if (end.evicted) superseded.eviction = std::max(superseded.eviction, {end.evicted_home, end.evicted, by});
  record.superseded = std::make_shared<const Superseded>(superseded);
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
    Override again = *record.override_;
    again.version = version;
    out.override_ = model::ShownOverride(std::move(again));
  }
  out.metadata_overrides = with_version(record.metadata_overrides, version);
  out.extensions = with_version(record.extensions, version);
  return out;
}

}  // namespace muster::core
