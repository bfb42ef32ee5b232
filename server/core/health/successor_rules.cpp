#include "server/core/health/successor_rules.hpp"

#include <algorithm>
#include <optional>
#include <tuple>

#include "server/core/encoding/dated_writes.hpp"
#include "server/core/encoding/wall_times.hpp"
#include "server/core/values/checked_record.hpp"

namespace muster::core {
namespace {

/// A program may listen for this long before it registers, and meanwhile pass the check of its predecessor.
constexpr WallMs time_to_register_ms = 120'000;

/// Intervals, timeouts and names play no part, since the program that responds does not see them.
bool send_same_requests(const CheckTarget& a, const CheckTarget& b) {
  const auto request = [](const CheckTarget& target) {
    const model::Check& check = target.check;
    return std::tie(check.kind, check.host, check.method, check.path, check.headers, check.options.server_name,
                    check.options.body, target.port, target.tls, target.stands_in);
  };
  return request(a) == request(b) && std::ranges::equal(a.further, b.further, send_same_requests);
}

WallMs service_appeared_ms_of(const Record& record) {
  return field::service_appeared.in(record).value.value_or(appeared_ms(record));
}

/// Whether the older instance had not begun to work when the newer one came. A process may register all its names
/// before it opens its port, and then their checks fail together.
bool was_starting(const Entry& older, const Failure& failure, WallMs newer_ms) {
  constexpr WallMs between_names_ms = 3000, slack_ms = 100;
  const WallMs up_ms = older.times.up_since_ms, heard_ms = last_heard_ms(older.record);
  if (up_ms == 0 || up_ms > newer_ms) return true;
  // A third party may register a name long before its process starts. Then its first pass has ended this failure.
  if (failure.ended_ms != 0 && up_ms + slack_ms >= failure.ended_ms) return true;
  // A failure begins at the last pass, or else at the last registration.
  const bool has_passed_since = up_ms > heard_ms || failure.began_ms > heard_ms + slack_ms;
  return !has_passed_since && newer_ms <= heard_ms + between_names_ms;
}

bool follows_failed_check(const Entry& newer, const Entry& older) {
  const std::optional<Failure> failure = last_failure(older.record);
  if (!failure || !is_checked(newer.record)) return false;
  const bool is_same_service = *newer.service == *older.service;
  const WallMs newer_ms = is_same_service ? appeared_ms(newer.record) : service_appeared_ms_of(newer.record);
  return newer_ms >= failure->began_ms && (is_same_service || !was_starting(older, *failure, newer_ms)) &&
         (failure->ended_ms == 0 || newer_ms <= failure->ended_ms + time_to_register_ms) &&
         send_same_requests(check_target_of(*newer.record.registration->payload),
                            check_target_of(*older.record.registration->payload));
}

}  // namespace

bool is_successor(const Entry& newer, const Entry& older) {
  if (!has_own_address(older.record) || !has_own_address(newer.record)) return false;
  if (is_checked(older.record)) return follows_failed_check(newer, older);
  return appeared_ms(newer.record) > last_heard_ms(older.record);
}

std::optional<WallMs> service_appeared_ms(const PortIndex& ports, const Tombstones& tombstones, const Slot& slot,
                                          const Endpoints& endpoints) {
  if (!ports.has_others(endpoints, slot)) return std::nullopt;
  std::optional<WallMs> out;
  const auto note = [&out](const Record& earlier) {
    const WallMs earlier_ms = service_appeared_ms_of(earlier);
    out = std::min(out.value_or(earlier_ms), earlier_ms);
  };
  WallMs neighbours_appeared_ms = 0, neighbours_heard_ms = 0;
  for (const Slot* other : ports.at(endpoints[0], PortIndex::neighbours_max)) {
    const Record& record = other->entry->record;
    if (other->service != slot.service) {
      neighbours_appeared_ms = std::max(neighbours_appeared_ms, service_appeared_ms_of(record));
      neighbours_heard_ms = std::max(neighbours_heard_ms, last_heard_ms(record));
    } else if (other != &slot && find_successor(ports, *other) == nullptr) {
      note(record);
    }
  }
  // One that has left was in the neighbours' process if it left after they came, and did not come long after them.
  tombstones.for_each(*slot.service->name, [&](const EntryPtr& ended) {
    const Record& record = ended->record;
    if (!record.registration || !is_deregistered(record) || !share_endpoint(endpoints_of(record), endpoints)) return;
    if (time_of_write(record, record.tombstone->cancelled) > neighbours_appeared_ms &&
        service_appeared_ms_of(record) <= neighbours_heard_ms + time_to_register_ms)
      note(record);
  });
  return out;
}

const Slot* find_successor(const PortIndex& ports, const Slot& slot) {
  const Slot* out = nullptr;
  for (const Slot* other : ports.neighbours_of(slot))
    if ((out == nullptr || appeared_ms(other->entry->record) > appeared_ms(out->entry->record)) &&
        is_successor(*other->entry, *slot.entry))
      out = other;
  return out;
}

Failure new_failure_of(const PortIndex& ports, const Slot& slot) {
  const Record& record = slot.entry->record;
  // The restart of a successor must not end the succession.
  if (const auto earlier = last_failure(record); earlier && find_successor(ports, slot) != nullptr)
    return {.began_ms = earlier->began_ms};
  // The failure began at some time after the last pass. A neighbour that has been UP since then was there before it.
  WallMs worked_ms = std::max(slot.lease.renewed_ms(), last_heard_ms(record));
  for (const Slot* other : ports.neighbours_of(slot))
    if (other->entry->times.up_since_ms != 0) worked_ms = std::max(worked_ms, appeared_ms(other->entry->record));
  return {.began_ms = worked_ms + 1};
}

}  // namespace muster::core
