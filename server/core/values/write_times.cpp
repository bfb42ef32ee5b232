#include "server/core/values/write_times.hpp"

#include <xxhash.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "server/core/base/hybrid_clock.hpp"
#include "server/core/base/trusted_clock.hpp"
#include "server/core/values/extensions.hpp"
#include "server/core/values/probe_obstacle.hpp"
#include "server/core/values/status_rules.hpp"

namespace muster::core {
namespace {

// Each part of a record has its own extension, so that writes on both sides of a split keep their times.

/// Followed by the name of the part. The value is label_of_write() and the time in milliseconds.
constexpr std::string_view written_prefix = "at.";
/// These have the version of a write that has repeated a status. The value is the time of the first such write.
constexpr std::string_view reported_extension = "since.reported";
constexpr std::string_view overridden_extension = "since.override";
/// Its value is `registered_ms` and `up_since_ms`, with a comma between them.
constexpr std::string_view times_extension = "times";

/// A version that is at most this far ahead of the wall clock counts as the time of its write. So small differences
/// between clocks need no extension.
constexpr WallMs version_lead_max_ms = 100;

WallMs version_ms(const Version& version) {
  return static_cast<WallMs>(HybridClock::physical_ms(version));
}

std::string label_of_write(const Version& version) {
  return std::to_string(version.clock).append(".").append(std::to_string(version.origin.node)).append(",");
}

WallMs stored_time(std::string_view text, WallMs if_damaged) {
  WallMs time_ms = if_damaged;
  std::from_chars(text.data(), text.data() + text.size(), time_ms);
  return std::clamp<WallMs>(time_ms, 0, version_ms({model::clock_max, {}}));
}

std::string format_times(const Times& times) {
  constexpr std::size_t digits_max = 20;
  std::array<char, 2 * digits_max + 1> text{};
  char* at = std::to_chars(text.data(), text.data() + digits_max, times.registered_ms).ptr;
  *at++ = ',';
  return {text.data(), std::to_chars(at, at + digits_max, times.up_since_ms).ptr};
}

/// Leaves `times` as it is if the text is damaged.
void parse_times(std::string_view text, Times& times) {
  const char* const end = text.data() + text.size();
  WallMs registered_ms = 0, up_since_ms = 0;
  const auto first = std::from_chars(text.data(), end, registered_ms);
  if (first.ec != std::errc{} || first.ptr == end || std::from_chars(first.ptr + 1, end, up_since_ms).ec != std::errc{})
    return;
  const WallMs latest_ms = version_ms({model::clock_max, {}});
  times.registered_ms = std::clamp<WallMs>(registered_ms, 0, latest_ms);
  times.up_since_ms = std::clamp<WallMs>(up_since_ms, 0, latest_ms);
}

WallMs status_since(const Record& record, std::string_view extension, const Version& version) {
  const WallMs written_ms = time_of_write(record, version);
  const MetadataOverride* first = find_extension(record, extension);
  return first && first->value && first->version == version ? stored_time(*first->value, written_ms) : written_ms;
}

/// The name and the content of the extension that dates a write. The extension itself has the version `now`.
std::pair<std::string, MetadataOverride> date_of(std::string_view part, const Version& version, WallMs time_ms,
                                                 const Version& now) {
  return {std::string(written_prefix).append(part), {now, label_of_write(version).append(std::to_string(time_ms))}};
}

/// Dates the parts that `is_new` accepts.
template <class IsNew>
void date_parts(Record& record, const Record& before, const IsNew& is_new, WallMs now_ms) {
  model::Extensions dates;
  const auto date = [&](std::string_view part, const Version& version) {
    if (is_new(version)) dates.insert(date_of(part, version, now_ms, version));
  };
  if (record.registration) date("registration", record.registration->version);
  if (record.override_) date("override", record.override_->version);
  if (record.unreachable) date("unreachable", record.unreachable->version);
  if (record.tombstone) date("end", record.tombstone->version());
  if (is_unreachable(before)) date("home", record.home.version);  // no other move of a lease is shown
  if (const MetadataOverride* noted = find_extension(record, obstacle_extension))
    date(obstacle_extension, noted->version);
  if (record.metadata_overrides)
    for (const auto& [key, entry] : *record.metadata_overrides)
      date(std::to_string(XXH3_64bits(key.data(), key.size())), entry.version);
  set_extensions(record, written_prefix, std::move(dates));
}

}  // namespace

WallMs time_of_write(const Record& record, const Version& version) {
  if (!record.extensions) return version_ms(version);
  for (const auto& [name, entry] : *record.extensions) {
    if (!name.starts_with(written_prefix) || !entry.value) continue;
    const std::string label = label_of_write(version);
    if (entry.value->starts_with(label))
      return stored_time(std::string_view(*entry.value).substr(label.size()), version_ms(version));
  }
  return version_ms(version);
}

WallMs reported_since(const Record& record) {
  return status_since(record, reported_extension, record.registration->version);
}

WallMs overridden_since(const Record& record) {
  return status_since(record, overridden_extension, record.override_->version);
}

void date_writes(Record& record, const Record& before, std::uint64_t written_until, WallMs now_ms) {
  const Version last = newest(record);
  const auto is_new = [&](const Version& version) {
    return version.origin == last.origin && version.clock > written_until;
  };
  if (time_of_own_write(last, now_ms) != version_ms(last)) date_parts(record, before, is_new, now_ms);
  if (!is_live(record)) return;
  if (override_value(record)) {
    const Version version = record.override_->version;
    // A drain outlives its instance, whose extensions end with it.
    if (!is_new(version) && time_of_write(record, version) == version_ms(version) &&
        time_of_write(before, version) != version_ms(version)) {
      set_extensions(record, written_prefix, {date_of("override", version, time_of_write(before, version), last)});
    }
    if (is_new(version) && is_live(before) && override_value(before) == override_value(record) &&
        has_status_override(before) == has_status_override(record) &&
        (has_status_override(record) || same_content(before, record)))
      set_extension(record, overridden_extension, {version, std::to_string(overridden_since(before))});
  }
  const Registration& registration = *record.registration;
  if (registration.reported != Status::up && is_new(registration.version) && is_live(before) &&
      before.registration->reported == registration.reported)
    set_extension(record, reported_extension, {registration.version, std::to_string(reported_since(before))});
}

void read_times(const Record& record, Times& times) {
  const Registration& registration = *record.registration;
  times.registered_ms = version_ms(registration.version);
  times.up_since_ms = registration.reported == Status::up ? times.registered_ms : 0;
  const MetadataOverride* stored = find_extension(record, times_extension);
  if (stored && stored->value && stored->version >= registration.version) parse_times(*stored->value, times);
  if (times.up_since_ms == 0 && visible_status(record) == Status::up)
    times.up_since_ms =
        time_of_write(record, std::max(registration.version, record.override_ ? record.override_->version : Version{}));
}

void write_times(Record& record, const Times& times, const Version& version) {
  Times stored;
  read_times(record, stored);
  if (stored.registered_ms == times.registered_ms && stored.up_since_ms == times.up_since_ms) return;
  set_extension(record, times_extension, {version, format_times(times)});
}

WallMs time_of_own_write(const Version& version, WallMs now_ms) {
  // A version lags behind the wall clock while that is in doubt.
  const WallMs lead_ms = version_ms(version) - now_ms;
  return lead_ms <= version_lead_max_ms && lead_ms >= -TrustedClock::step_max_ms ? version_ms(version) : now_ms;
}

WallMs time_of_content(const Record& record, WallMs now_ms) {
  Record content = record;
  content.home = {};
  content.extensions.reset();
  content.tombstone.reset();
  return std::min(time_of_write(record, newest(content)), now_ms);
}

}  // namespace muster::core
