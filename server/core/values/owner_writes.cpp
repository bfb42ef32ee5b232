#include "server/core/values/owner_writes.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "server/core/base/hybrid_clock.hpp"
#include "server/core/base/rules.hpp"
#include "server/core/values/drains/ledger.hpp"
#include "server/core/values/extensions.hpp"
#include "server/core/values/metadata_undo.hpp"
#include "server/core/values/status_rules.hpp"

namespace muster::core {
namespace {

// The extensions are stored, so their form never changes.
constexpr std::string_view owner_extension = "owner";                ///< the value is the rank
constexpr std::string_view restart_extension = "restart";            ///< no value
constexpr std::string_view dated_cancel_extension = "owner.cancel";  ///< no value
constexpr std::string_view rewrite_extension = "rewrite";            ///< the value is "CLOCK NODE BOOT" of the base
constexpr std::string_view repetition_extension = "repeats";         ///< the value has the same form

void note_earlier_version(Record& record, DeclaredExtension kind, const Version& earlier) {
  set_extension(
      record, kind,
      {record.registration->version, std::to_string(earlier.clock) + " " + std::to_string(earlier.origin.node) + " " +
                                         std::to_string(earlier.origin.boot)});
}

Version earlier_version(const Record& record, std::string_view name) {
  const MetadataOverride* mark = find_extension(record, name);
  if (mark == nullptr || !mark->value || mark->version != record.registration->version) return {};
  Version earlier;
  const char* at = mark->value->data();
  const char* const end = at + mark->value->size();
  for (std::uint64_t* number : {&earlier.clock, &earlier.origin.node, &earlier.origin.boot}) {
    at = std::from_chars(at, end, *number).ptr;
    if (at != end) ++at;
  }
  return earlier < mark->version ? earlier : Version{};
}

}  // namespace

bool is_durable(const Record& record) {
  if (record.override_ || record.metadata_overrides || (record.registration && is_checked(record))) return true;
  if (!record.extensions) return false;
  return std::ranges::any_of(*record.extensions, [](const auto& item) { return ends_other_writes(item.first); });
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
  registration.rank = std::max(registration.rank, HybridClock::physical_ms(registration.version));
  set_extension(record, owner_extension, {registration.version, std::to_string(registration.rank)});
}

bool is_dated(const Record& record) {
  const MetadataOverride* date = find_extension(record, owner_extension);
  return date != nullptr && date->value == std::to_string(record.registration->rank);
}

void note_restart(Record& record) {
  set_extension(record, restart_extension, {record.registration->version, std::nullopt});
}

Version version_of_restart(const Record& record) {
  const MetadataOverride* note = find_extension(record, restart_extension);
  return note != nullptr ? note->version : Version{};
}

Version owners_version(const Record& record) {
  if (is_dated(record)) return find_extension(record, owner_extension)->version;
  const Version base = base_of_rewrite(record);
  return base ? base : record.registration->version;
}

bool is_ordered_by_time(const Record& record) {
  if (!is_checked(record) || !applies(Rule::owners_times_decide)) return false;
  // Earlier releases leave no date. But a client's incarnation is also its dirty timestamp, and only Consul's checks
  // have ids.
  const Registration& registration = *record.registration;
  return is_dated(record) || static_cast<Incarnation>(registration.dirty_ms) != registration.incarnation ||
         registration.incarnation == HybridClock::physical_ms(owners_version(record)) ||
         std::ranges::any_of(checks_of(record), [](const model::Check& check) { return !check.id.empty(); });
}

void date_cancel(Record& record, const Version& version) {
  set_extension(record, dated_cancel_extension, {version, std::nullopt});
}

Incarnation removed_ms(const Record& record) {
  const MetadataOverride* date = record.tombstone ? find_extension(record, dated_cancel_extension) : nullptr;
  return date != nullptr && date->version >= record.tombstone->cancelled ? fenced(record) : 0;
}

Incarnation cancelled_incarnation(const Record& record) {
  if (find_extension(record, dated_cancel_extension) == nullptr) return fenced(record);
  return std::min(fenced(record), record.registration ? record.registration->incarnation : 0);
}

bool is_registered_after_cancel(const Record& record) {
  if (record.registration->incarnation > fenced(record) || !is_dated(record)) return false;
  return is_after_cancel(record, owners_version(record));
}

bool is_after_cancel(const Record& record, const Version& version) {
  return version > record.tombstone->cancelled ||
         (removed_ms(record) != 0 && HybridClock::physical_ms(version) > removed_ms(record));
}

void mark_rewrite(Record& record, const Version& base) {
  note_earlier_version(record, rewrite_extension, base);
}

Version base_of_rewrite(const Record& record) {
  return earlier_version(record, rewrite_extension);
}

void mark_repetition(Record& record, const Version& first) {
  note_earlier_version(record, repetition_extension, first);
}

Version shown_version(const Record& record) {
  const Version first = record.extensions ? earlier_version(record, repetition_extension) : Version{};
  return first ? first : record.registration->version;
}

bool is_unmarked(const Record& record) {
  const auto is_older = [&](std::string_view name) {
    const MetadataOverride* mark = find_extension(record, name);
    return mark == nullptr || mark->version < record.registration->version;
  };
  return is_older(owner_extension) && is_older(rewrite_extension);
}

}  // namespace muster::core
