#include "server/core/catalog/supplies.hpp"

#include <algorithm>

#include "server/core/catalog/catalog.hpp"
#include "server/core/encoding/lease_terms.hpp"

namespace muster::core {
namespace {

OutageCause why_not_working(const Slot& slot) {
  const Entry& entry = *slot.entry;
  if (entry.visible == Status::up)
    return slot.lateness.doubt() == Doubt::failing ? OutageCause::no_response : OutageCause::preserved;
  // An application that is stopped after its drain may report DOWN.
  if (entry.visible == Status::out_of_service || override_value(entry.record) == Status::out_of_service)
    return OutageCause::drained;
  if (entry.visible == Status::starting) return OutageCause::starting;
  // A TTL that has run out sets the reported status too.
  const bool has_failed = entry.presumed_dead() || is_unreachable(entry.record) || is_checked(entry.record);
  return has_failed ? OutageCause::failed : OutageCause::reported_down;
}

}  // namespace

void count_supply(const Slot& slot, bool add) {
  const Entry& entry = *slot.entry;
  Supply& supply = slot.service->supply;
  const auto count = [add](std::uint32_t& number) { add ? ++number : --number; };
  const bool is_own = entry.standing.rank == Rank::own;
  count(is_own ? supply.own : supply.reserves);
  if (entry.standing.is_idle) count(supply.reserves_idle);
  if (entry.visible != Status::up) return;
  count(is_own ? supply.own_up : supply.reserves_up);
  if (slot.lateness.doubt() == Doubt::failing) return;
  if (is_own)
    count(slot.lease_state() == LeaseState::preserved ? supply.own_preserved : supply.own_working);
  else if (entry.standing.doubt != Doubt::failing)
    count(supply.reserves_serving);
}

OutageEvidence outage_evidence(const Catalog& catalog, const Service& service) {
  OutageEvidence out;
  if (service.supply.own == 0) return out;
  for (const Slot* slot : catalog.live_slots_of(service)) {
    if (slot->entry->standing.rank != Rank::own) continue;
    out.cause = std::max(out.cause, why_not_working(*slot));
    out.has_worked = out.has_worked || slot->entry->times.up_since_ms != 0;
  }
  return out;
}

}  // namespace muster::core
