#include "server/core/catalog/reserves.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "server/core/values/copies.hpp"
#include "server/core/values/weight.hpp"

namespace muster::core {
namespace {

Standing standing_of(const Slot& slot, const Record& record, Rank rank) {
  const model::PayloadView payload = model::unpacked(*record.registration->payload);
  Standing standing;
  standing.rank = rank;
  standing.doubt = std::max(slot.lateness.doubt(), rank == Rank::last_resort ? Doubt::unknown : Doubt::none);
  if (has_original_that_fails(payload)) standing.doubt = Doubt::failing;
  standing.is_weightless = current_weight(record, payload) == 0;
  return standing;
}

/// For a service that is about to get its first reserve.
void count_own_instances(Catalog& catalog, Service& service) {
  auto standings = std::make_unique<Standings>();
  if (const ServiceViewPtr view = catalog.service_view(*service.name)) {
    view->for_each([&](const EntryPtr& entry) {
      Slot& slot = *catalog.find(*service.name, entry->id);
      if (const Standing standing = standing_of(slot, entry->record, Rank::own); standing != entry->standing) {
        auto updated = std::make_shared<Entry>(*entry);
        updated->standing = standing;
        catalog.replace(slot, std::move(updated), /*live=*/true);
      }
      standings->add(*slot.entry);
    });
  }
  service.standings = std::move(standings);
}

}  // namespace

void set_standing(Catalog& catalog, const Slot& slot, Entry& next) {
  Service& service = *slot.service;
  const Rank rank = rank_of(next.record);
  if (!service.standings && rank == Rank::own) return;
  if (!service.standings) count_own_instances(catalog, service);
  next.standing = standing_of(slot, next.record, rank);
  if (rank == Rank::own || next.visible != Status::up) return;
  Standings afterwards = *service.standings;
  if (slot.live) afterwards.remove(*slot.entry);
  afterwards.add(next);
  if (!afterwards.is_idle(next)) return;
  next.standing.is_idle = true;
  next.visible = Status::out_of_service;
}

Doubt doubt_to_show(const Slot& slot) {
  if (!slot.service->standings) return Doubt::none;
  return standing_of(slot, slot.entry->record, slot.entry->standing.rank).doubt;
}

std::vector<Slot*> take_unsettled_reserves(Catalog& catalog) {
  std::vector<Slot*> out;
  while (out.empty()) {
    const std::optional<std::string> name = catalog.take_changed_standings();
    if (!name) break;
    const Service* const service = catalog.find_service(*name);
    if (service == nullptr || service->size == 0 || !service->standings || !service->standings->take_change()) continue;
    catalog.service_view(*name)->for_each([&](const EntryPtr& entry) {
      if (entry->is_up_or_idle() && entry->standing.is_idle != service->standings->is_idle(*entry))
        out.push_back(catalog.find(*name, entry->id));
    });
  }
  return out;
}

}  // namespace muster::core
