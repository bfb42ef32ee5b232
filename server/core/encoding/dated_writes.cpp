#include "server/core/encoding/dated_writes.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "server/core/base/rules.hpp"
#include "server/core/encoding/extensions.hpp"

namespace muster::core {
namespace {

constexpr Field<Incarnation> dated_rank{"owner"};  // these stored names have nothing to do with the owners of drains
constexpr std::string_view dated_cancel_extension = "owner.cancel";
constexpr Field<> cancel_is_dated{dated_cancel_extension};

/// Whether the extension ends a write that another node may have.
bool ends_other_writes(std::string_view name) {
  return name == ledger_extension || name == dated_cancel_extension || name.starts_with(family::patch_log.prefix) ||
         name.starts_with(family::ended_purposes.prefix) || name.starts_with(family::ended_reasons.prefix);
}

Version earlier_registration(const Record& record, const Field<Version>& relation) {
  const auto [version, earlier] = relation.in(record);
  return earlier && *earlier < version && version == record.registration->version ? *earlier : Version{};
}

}  // namespace

bool is_durable(const Record& record) {
  if (record.override_ || record.metadata_overrides || (record.registration && is_checked(record))) return true;
  if (!record.extensions) return false;
  return std::ranges::any_of(*record.extensions, [](const auto& item) {
    return ends_other_writes(item.first) || item.first == fact_extension;
  });
}

Record bare_removal(Record record) {
  record.registration.reset();
  record.metadata_overrides.reset();
  auto extensions = std::make_shared<model::Extensions>(*record.extensions);
  std::erase_if(*extensions, [&](const auto& item) {
    return item.second.version < record.tombstone->cancelled && !ends_other_writes(item.first);
  });
  record.extensions = std::move(extensions);
  return record;
}

void date_registration(Record& record) {
  if (!applies(Rule::owners_times_decide)) return;
  Registration& registration = *record.registration;
  registration.rank = std::max(registration.rank, time_of(registration.version));
  dated_rank.set(record, registration.version, registration.rank);
}

bool is_dated(const Record& record) {
  return dated_rank.in(record).value == record.registration->rank;
}

Version registered_version(const Record& record) {
  if (is_dated(record)) return dated_rank.in(record).version;
  const Version base = base_of_rewrite(record);
  return base ? base : record.registration->version;
}

bool follows_registration(const Record& record, const Version& version) {
  return is_dated(record) ? version > registered_version(record) : time_of(version) > record.registration->rank;
}

Version version_of_rank(const Record& record) {
  return {HybridClock::clock_at(static_cast<WallMs>(record.registration->rank)), {}};
}

bool is_ordered_by_time(const Record& record) {
  if (!is_checked(record) || !applies(Rule::owners_times_decide)) return false;
  // Earlier releases leave no date. But a client's incarnation is also its dirty timestamp, and only Consul's checks
  // have ids.
  const Registration& registration = *record.registration;
  return is_dated(record) || static_cast<Incarnation>(registration.dirty_ms) != registration.incarnation ||
         registration.incarnation == time_of(registered_version(record)) ||
         std::ranges::any_of(checks_of(record), [](const model::Check& check) { return !check.id.empty(); });
}

Version base_of_rewrite(const Record& record) {
  return earlier_registration(record, field::rewrite_of);
}

bool is_plain_write(const Record& record) {
  return std::max(dated_rank.in(record).version, field::rewrite_of.in(record).version) < record.registration->version;
}

Version shown_version(const Record& record) {
  const Version first = earlier_registration(record, field::repetition_of);
  return first ? first : record.registration->version;
}

Record dated_cancel(const Record& before, const Version& version, VersionMs as_of_ms, std::string by) {
  Tombstone tombstone;
  tombstone.cancelled = version;
  tombstone.cancelled_by = std::move(by);
  tombstone.fenced = std::max({as_of_ms, fenced(before), before.registration ? before.registration->incarnation : 0});
  Record out;
  out.tombstone = std::make_shared<const Tombstone>(std::move(tombstone));
  cancel_is_dated.set(out, version);
  return out;
}

void keep_date_of_cancel(Record& record, const Record& before) {
  if (fenced(record) == removed_ms(before)) cancel_is_dated.set(record, record.tombstone->cancelled);
}

VersionMs removed_ms(const Record& record) {
  return record.tombstone && cancel_is_dated.in(record).version >= record.tombstone->cancelled ? fenced(record) : 0;
}

Incarnation cancelled_incarnation(const Record& record) {
  if (!cancel_is_dated.in(record).version) return fenced(record);
  return std::min(fenced(record), record.registration ? record.registration->incarnation : 0);
}

bool is_after_cancel(const Record& record, const Version& version) {
  return version > record.tombstone->cancelled || (removed_ms(record) != 0 && time_of(version) > removed_ms(record));
}

}  // namespace muster::core
