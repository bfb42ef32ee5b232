#include "server/core/values/replacement.hpp"

#include <algorithm>
#include <charconv>
#include <string>
#include <string_view>

#include "server/core/values/checked_record.hpp"
#include "server/core/values/extensions.hpp"
#include "server/core/values/gateway.hpp"

namespace muster::core {
namespace {

/// It is stored, so its form never changes. The value is the latest barred incarnation. A later cancel outdates it.
constexpr std::string_view barred_extension = "barred";

/// Two processes may return at two nodes at once. They get one of this many incarnations, so that one of them wins.
/// Twice this is less than the milliseconds between two starts of a program, whose incarnation must be greater.
constexpr Incarnation return_spread = 8;

Incarnation latest_barred(const Record& record) {
  Incarnation barred = fenced(record);
  const MetadataOverride* note = record.tombstone ? find_extension(record, barred_extension) : nullptr;
  if (note != nullptr && note->value && note->version >= record.tombstone->cancelled)
    std::from_chars(note->value->data(), note->value->data() + note->value->size(), barred);
  return barred;
}

Incarnation latest_incarnation(const Record& record) {
  return std::max(fenced(record), record.registration ? record.registration->incarnation : 0);
}

}  // namespace

void note_end_without_bar(Record& record, const Record& before) {
  if (const Incarnation barred = latest_barred(before); barred < fenced(record))
    set_extension(record, barred_extension, {record.tombstone->version(), std::to_string(barred)});
}

Replacement replacement_of(const Record& record, Incarnation replaced) {
  const Incarnation barred = latest_barred(record);
  if (is_live(record))
    return replaced <= barred && !is_cancelled_by_gateway(record) ? Replacement::cancelled : Replacement::registered;
  if (!record.tombstone) return Replacement::unknown;
  if (replaced <= barred || replaced == fenced(record) || (is_cancelled(record) && barred == fenced(record)))
    return Replacement::cancelled;
  if (replaced >= latest_incarnation(record)) return Replacement::unknown;
  return is_cancelled(record) ? Replacement::left : Replacement::evicted;
}

/// It skips one spread, which is the room for processes that stand in for this one.
Incarnation incarnation_after_end(const Record& record, Incarnation asking) {
  return std::min(latest_incarnation(record) + 1 + return_spread + asking % return_spread, model::incarnation_max);
}

Incarnation incarnation_for_return(const Record& record, Incarnation replaced) {
  const Incarnation lowest = fenced(record) + 1, latest = latest_incarnation(record);
  if (is_cancelled(record) || lowest >= latest) return incarnation_after_end(record, replaced);
  return replaced >= lowest ? replaced : std::min(lowest + replaced % return_spread, latest - 1);
}

/// The rank of a lease is above each incarnation that has had the id before it. That of a checked instance is a time.
bool stands_in_for(const Record& record, Incarnation evicted) {
  return record.registration->incarnation < evicted && evicted < record.registration->rank && !is_checked(record);
}

}  // namespace muster::core
