#include "server/core/values/write_times.hpp"

#include <algorithm>

#include "server/core/base/trusted_clock.hpp"

namespace muster::core {
namespace {

/// A version that is at most this far ahead of the wall clock counts as the time of its write. So small differences
/// between clocks are not stored.
constexpr WallMs version_lead_max_ms = 100;

WallMs version_ms(const Version& version) {
  return static_cast<WallMs>(time_of(version));
}

WallMs status_since(const Record& record, const Field<WallMs>& since, const Version& version) {
  const auto repeated = since.in(record);
  return repeated.value && repeated.version == version ? *repeated.value : time_of_write(record, version);
}

}  // namespace

WallMs reported_since(const Record& record) {
  return status_since(record, field::reported_since, record.registration->version);
}

WallMs overridden_since(const Record& record) {
  return status_since(record, field::overridden_since, record.override_->version);
}

void date_writes(Record& record, const Record& before, std::uint64_t written_until, WallMs now_ms) {
  const Version last = newest(record);
  const auto is_new = [&](const Version& version) {
    return version.origin == last.origin && version.clock > written_until;
  };
  if (time_of_own_write(last, now_ms) != version_ms(last)) set_times_of_writes(record, before, is_new, now_ms);
  if (!is_live(record)) return;
  if (override_value(record)) {
    const Version version = record.override_->version;
    // A drain outlives its instance, whose extensions end with it.
    if (!is_new(version) && time_of_write(record, version) == version_ms(version) &&
        time_of_write(before, version) != version_ms(version))
      set_time_of_override(record, time_of_write(before, version), last);
    if (is_new(version) && is_live(before) && override_value(before) == override_value(record) &&
        before.override_->ends_with_cancel == record.override_->ends_with_cancel &&
        (record.override_->ends_with_cancel || same_content(before, record)))
      field::overridden_since.set(record, version, overridden_since(before));
  }
  const Registration& registration = *record.registration;
  if (registration.reported != Status::up && is_new(registration.version) && is_live(before) &&
      before.registration->reported == registration.reported)
    field::reported_since.set(record, registration.version, reported_since(before));
}

void read_times(const Record& record, Times& times) {
  const Registration& registration = *record.registration;
  times.registered_ms = version_ms(registration.version);
  times.up_since_ms = registration.reported == Status::up ? times.registered_ms : 0;
  if (const auto [version, stored] = field::times.in(record); stored && version >= registration.version) {
    times.registered_ms = stored->registered_ms;
    times.up_since_ms = stored->up_since_ms;
  }
  if (times.up_since_ms == 0 && visible_status(record) == Status::up)
    times.up_since_ms =
        time_of_write(record, std::max(registration.version, record.override_ ? record.override_->version : Version{}));
}

void write_times(Record& record, const Times& times, const Version& version) {
  Times stored;
  read_times(record, stored);
  if (stored.registered_ms == times.registered_ms && stored.up_since_ms == times.up_since_ms) return;
  field::times.set(record, version, SharedTimes{times.registered_ms, times.up_since_ms});
}

WallMs time_of_own_write(const Version& version, WallMs now_ms) {
  // A version lags behind the wall clock until a step of that clock is trusted.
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
