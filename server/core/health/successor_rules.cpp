#include "server/core/health/successor_rules.hpp"

#include <algorithm>
#include <optional>
#include <tuple>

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

bool follows_failed_check(const Record& newer, const Record& older) {
  const std::optional<Failure> failure = last_failure(older);
  if (!failure || !is_checked(newer)) return false;
  const WallMs newer_ms = appeared_ms(newer);
  return newer_ms >= failure->began_ms &&
         (failure->ended_ms == 0 || newer_ms <= failure->ended_ms + time_to_register_ms) &&
         send_same_requests(check_target_of(*newer.registration->payload),
                            check_target_of(*older.registration->payload));
}

}  // namespace

bool is_successor(const Record& newer, const Record& older) {
  if (!has_own_address(older) || !has_own_address(newer)) return false;
  return is_checked(older) ? follows_failed_check(newer, older) : appeared_ms(newer) > last_heard_ms(older);
}

const Slot* find_successor(const PortIndex& ports, const Slot& slot) {
  const Slot* out = nullptr;
  for (const Slot* other : ports.neighbours_of(slot))
    if ((out == nullptr || appeared_ms(other->entry->record) > appeared_ms(out->entry->record)) &&
        is_successor(other->entry->record, slot.entry->record))
      out = other;
  return out;
}

Failure new_failure_of(const PortIndex& ports, const Slot& slot) {
  const Record& record = slot.entry->record;
  // The restart of a successor must not end the suspicion.
  if (const auto earlier = last_failure(record); earlier && find_successor(ports, slot) != nullptr)
    return {.began_ms = earlier->began_ms};
  // The failure began at some time after the last pass. A neighbour that has been UP since then was there before it.
  WallMs worked_ms = std::max(slot.lease.renewed_ms(), last_heard_ms(record));
  for (const Slot* other : ports.neighbours_of(slot))
    if (other->entry->times.up_since_ms != 0) worked_ms = std::max(worked_ms, appeared_ms(other->entry->record));
  return {.began_ms = worked_ms + 1};
}

}  // namespace muster::core
