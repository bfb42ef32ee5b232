#include "server/core/values/replacement.hpp"

#include <algorithm>
#include <charconv>
#include <string>
#include <string_view>
#include <tuple>

#include "server/core/values/checked_record.hpp"
#include "server/core/values/extensions.hpp"
#include "server/core/values/gateway.hpp"
#include "server/core/values/owner_writes.hpp"

namespace muster::core {
namespace {

/// It is stored, so its form never changes. The value is the latest barred incarnation. A later cancel outdates it.
constexpr std::string_view barred_extension = "barred";

/// It is stored too. The value is the last incarnation that has left below a cancelled one.
constexpr std::string_view left_extension = "left";

/// Two processes may start at two nodes at once. They get one of this many incarnations, so that one of them wins.
/// Twice this is less than the milliseconds between two starts of a program, whose incarnation must be greater.
constexpr Incarnation start_spread = 8;

Incarnation latest_barred(const Record& record) {
  Incarnation barred = fenced(record);
  const MetadataOverride* note = record.tombstone ? find_extension(record, barred_extension) : nullptr;
  if (note != nullptr && note->value && note->version >= record.tombstone->cancelled)
    std::from_chars(note->value->data(), note->value->data() + note->value->size(), barred);
  return barred;
}

bool is_known_to_have_left(const Record& record, Incarnation incarnation) {
  const MetadataOverride* note = find_extension(record, left_extension);
  return incarnation == fenced(record) || (note != nullptr && note->value == std::to_string(incarnation));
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

}  // namespace

void note_end_without_bar(Record& record, const Record& before) {
  const Version version = record.tombstone->version();
  if (const Incarnation barred = latest_barred(before); barred < fenced(record))
    set_extension(record, barred_extension, {version, std::to_string(barred)});
  if (const Incarnation ended = before.registration->incarnation; is_cancelled(record) && ended < fenced(record))
    set_extension(record, left_extension, {version, std::to_string(ended)});
}

Replacement replacement_of(const Record& record, Incarnation replaced) {
  if (is_live(record)) {
    if (has_ended_for_good(record, replaced) && !is_cancelled_by_gateway(record)) return Replacement::cancelled;
    // Not `evicted`, which would make the evicted process itself wait until it can reach its own port.
    return stands_in_for(record, replaced) ? Replacement::left : Replacement::registered;
  }
  if (!record.tombstone) return Replacement::unknown;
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
/// and so may be that of a noted restart.
bool stands_in_for(const Record& record, Incarnation later) {
  const auto& own = record.registration;
  return own && own->incarnation < later && later < own->rank && !is_checked(record) && !version_of_restart(record);
}

}  // namespace muster::core
