#include "server/core/health/partial_outages.hpp"

#include <utility>

#include "server/core/values/checked_record.hpp"

namespace muster::core {

void PartialOutages::review() {
  const Catalog& catalog = records_.catalog();
  if (catalog.reserves() == 0) return silent_.clear();
  std::map<std::string, std::size_t> silent;
  const auto count = [&silent](const Slot& slot) {
    if (slot.service->standings && slot.entry->standing.rank == Rank::own) ++silent[*slot.service->name];
  };
  for (const Slot* slot : catalog.overdue())
    if (slot->would_be_up() && slot->lateness.doubt() == Doubt::failing && slot->port.state() == Port::silent)
      count(*slot);
  // After a while, the nodes record a check that times out as failed.
  for (const Slot* slot : checks_.timing_out())
    if (is_unreachable(slot->entry->record) && !awaits_first_check(slot->entry->record)) count(*slot);
  std::erase_if(silent, [this](const auto& item) { return item.second < settings_.self_preservation.failing_min; });

  for (const auto& [service, before] : silent_)
    if (!silent.contains(service)) records_.set_silent_own(service, 0);
  for (const auto& [service, now] : silent) records_.set_silent_own(service, now);
  silent_ = std::move(silent);
}

}  // namespace muster::core
