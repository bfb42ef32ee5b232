#include "server/core/values/replacement.hpp"

#include <algorithm>
#include <tuple>

#include "server/core/values/copies.hpp"
#include "server/core/values/gateway.hpp"

namespace muster::core {
namespace {

/// Two processes may start at two nodes at once. They get one of this many incarnations, so that one of them wins.
/// Twice this is less than the milliseconds between two starts of a program, whose incarnation must be greater.
constexpr Incarnation start_spread = 8;

Incarnation latest_barred(const Record& record) {
  const auto [version, barred] = field::barred.in(record);
  return barred && record.tombstone && version >= record.tombstone->cancelled ? *barred : fenced(record);
}

bool is_known_to_have_left(const Record& record, Incarnation incarnation) {
  return incarnation == fenced(record) || incarnation == field::left.in(record).value;
}

bool has_ended_for_good(const Record& record, Incarnation incarnation) {
  return incarnation <= latest_barred(record) || is_known_to_have_left(record, incarnation);
}

/// No incarnation that has had the id is above it.
Incarnation ceiling(const Record& record) {
  return std::max(fenced(record), record.registration ? record.registration->rank : 0);
}

bool is_registered_as(const Record& record, Incarnation incarnation) {
  return record.registration && record.registration->incarnation == incarnation;
}

bool is_restored(const Record& record) {
  return is_cancelled(record) && field::restored.in(record).version > record.tombstone->cancelled;
}

}  // namespace

bool needs_restore(const Key& key, const Record& record) {
  if (!record.registration || is_live(record) || !is_cancelled(record)) return false;
  if (is_cancelled_by_gateway(record) || is_id_of_copy(key.id)) return false;
  if (is_checked(record)) return true;
  // The clients with other habits register again whenever a heartbeat fails.
  return latest_barred(record) == fenced(record) && !is_restored(record) &&
         model::unpacked(*record.registration->payload).node_choice == NodeChoice::avoids_isolated;
}

void set_end_without_bar(Record& record, const Record& before) {
  const Version version = record.tombstone->version();
  if (const Incarnation barred = latest_barred(before); barred < fenced(record))
    field::barred.set(record, version, barred);
  if (const Incarnation ended = before.registration->incarnation; is_cancelled(record) && ended < fenced(record))
    field::left.set(record, version, ended);
}

Replacement replacement_of(const Record& record, Incarnation replaced) {
  if (is_live(record)) {
    if (has_ended_for_good(record, replaced) && !is_cancelled_by_gateway(record)) return Replacement::cancelled;
    // Not `evicted`, which would make the evicted process itself wait until it can reach its own port.
    return stands_in_for(record, replaced) ? Replacement::left : Replacement::registered;
  }
  if (!record.tombstone) return Replacement::unknown;
  if (replaced == fenced(record) && is_restored(record)) return Replacement::restored;
  if (has_ended_for_good(record, replaced) || (is_cancelled(record) && latest_barred(record) == fenced(record)))
    return Replacement::cancelled;
  if (stands_in_for(record, replaced)) return Replacement::left;
  const Incarnation latest = std::max(fenced(record), record.registration ? record.registration->incarnation : 0);
  if (replaced >= latest || has_returned_as(record, replaced)) return Replacement::unknown;
  return is_cancelled(record) ? Replacement::left : Replacement::evicted;
}

/// It skips one spread, which is the room for the returns of the process before it.
Incarnation incarnation_for_start(const Record& record, Incarnation asking) {
  return std::min(ceiling(record) + 1 + start_spread + asking % start_spread, model::incarnation_max);
}

/// A return takes the next incarnation, since that is how the other workers of a server notice it. If the starts were
/// too close for that, as when clients count them, the next one may belong to another process.
Incarnation incarnation_for_return(const Record& record, Incarnation replaced) {
  const bool has_room = replaced + start_spread < ceiling(record);
  Incarnation next = has_room ? replaced + 1 : std::max(replaced, fenced(record) + 1);
  while (is_known_to_have_left(record, next) || is_registered_as(record, next)) ++next;
  return std::min(next, model::incarnation_max);
}

bool may_return_as(const Record& record, Incarnation incarnation) {
  if (has_ended_for_good(record, incarnation)) return false;
  return !is_live(record) || stands_in_for(record, incarnation) || stands_in_for(record, incarnation - 1);
}

bool has_returned_as(const Record& record, Incarnation incarnation) {
  if (!is_registered_as(record, incarnation) || !record.tombstone || !record.superseded) return false;
  const auto& known = record.superseded->cancel;
  return std::tie(known.fenced, known.cancelled) >= std::tie(record.tombstone->fenced, record.tombstone->cancelled);
}

/// The rank of a lease is above each incarnation that has had the id before it. That of a checked instance is a time,
/// and so may be that of a restart.
bool stands_in_for(const Record& record, Incarnation later) {
  const auto& own = record.registration;
  return own && own->incarnation < later && later < own->rank && !is_checked(record) &&
         !field::restart.in(record).version;
}

}  // namespace muster::core
