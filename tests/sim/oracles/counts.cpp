#include "tests/sim/oracles/counts.hpp"

#include "tests/sim/sim_node.hpp"
#include "tests/sim/snapshot.hpp"

namespace muster::sim {
namespace {

constexpr std::string_view name = "counts";

/// No view says which instances are UP only because their service fails open, so some counts have only bounds.
bool has_right_supply(const core::Node& node, const core::ServiceView& service) {
  core::Supply recount;
  std::uint32_t renewing = 0;
  service.for_each([&](const core::EntryPtr& entry) {
    const bool is_own = entry->standing.rank == core::Rank::own;
    recount.own += is_own ? 1 : 0;
    if (entry->visible != core::Status::up) return;
    ++(is_own ? recount.own_up : recount.reserves_up);
    const auto overdue = service.lease_states().find(entry->id);
    if (is_own && overdue == service.lease_states().end())
      ++renewing;
    else if (is_own && overdue->second == core::LeaseState::preserved)
      ++recount.own_preserved;
  });
  const core::Supply supply = node.supply(service.name);
  return supply.own == recount.own && supply.own_up == recount.own_up && supply.reserves_up == recount.reserves_up &&
         supply.reserves_serving <= recount.reserves_up && supply.own_preserved <= recount.own_preserved &&
         supply.own_working >= renewing && supply.own_working <= recount.own_up - recount.own_preserved;
}

}  // namespace

void Counts::poll(SimNode& node, const Poll& poll) {
  if (!poll.changed) return;
  const core::ServicesViewPtr services = node.core().services();
  const core::RegistryViewPtr registry = node.core().registry();
  const core::RegistryView& totals = *services->registry;
  if (totals.revision != registry->revision || !(totals.hash == registry->hash) || totals.size != registry->size ||
      totals.counts != registry->counts)
    violated(node, name, "the list of services and the registry's view are of different times");
  check_segments(node, *registry);
  check_services(node, *services, poll.snapshot);
  check_gauges(node, *services, poll.snapshot);
}

void Counts::check_segments(SimNode& node, const core::RegistryView& registry) {
  std::size_t size = 0;
  core::StatusCounts counts{};
  core::Key last;
  for (const core::SegmentPtr& segment : registry.segments) {
    if (segment->entries.empty()) violated(node, name, "a segment is empty");
    if (segment->entries.size() > core::Segment::instances_max) violated(node, name, "a segment is too long");
    for (const core::EntryPtr& entry : segment->entries) {
      const core::Key key = key_of(*entry);
      if (size != 0 && key <= last) violated(node, name, to_string(key) + " is out of order");
      last = key;
      ++size;
      ++counts[static_cast<std::size_t>(entry->visible)];
    }
  }
  if (size != registry.size) violated(node, name, "the registry's size is not that of its segments");
  if (counts != registry.counts) violated(node, name, "the registry's counts by status are not those of its instances");
}

void Counts::check_services(SimNode& node, const core::ServicesView& services, const Snapshot& all) {
  auto expected = all.begin();
  core::ContentHash hash;
  for (const core::ServiceSummary& summary : core::in_order(services)) {
    const core::ServiceViewPtr view = node.core().service(*summary.name);
    if (view == nullptr) violated(node, name, "service " + *summary.name + " is in the registry but has no view");
    std::size_t size = 0;
    core::StatusCounts counts{};
    view->for_each([&](const core::EntryPtr& entry) {
      if (expected == all.end() || expected->second.entry != entry)
        violated(node, name, "service " + *summary.name + " shows other entries than the registry");
      ++expected;
      ++size;
      ++counts[static_cast<std::size_t>(entry->visible)];
    });
    if (size == 0 || size != view->size || size != summary.size || counts != view->counts || counts != summary.counts)
      violated(node, name, "service " + *summary.name + " is counted wrongly");
    if (!has_right_supply(node.core(), *view)) violated(node, name, "service " + *summary.name + " has a wrong supply");
    if (!(view->hash == summary.hash) || view->revision != summary.revision)
      violated(node, name, "service " + *summary.name + " has another hash or revision in the registry");
    hash += view->hash;
  }
  if (expected != all.end()) violated(node, name, "an instance is in the registry but in no service");
  if (!(hash == services.registry->hash)) violated(node, name, "the registry's hash is not the sum of its services'");
}

void Counts::check_gauges(SimNode& node, const core::ServicesView& services, const Snapshot& all) {
  const core::Gauges gauges = node.core().gauges();
  std::size_t late = 0, preserved = 0;
  for (const auto& [key, seen] : all) {
    late += seen.lease == core::LeaseState::late ? 1 : 0;
    preserved += seen.lease == core::LeaseState::preserved ? 1 : 0;
  }
  const auto check = [&](std::string_view gauge, std::size_t value, std::size_t recount) {
    if (value != recount)
      violated(node, name,
               "gauge " + std::string(gauge) + " is " + std::to_string(value) + ", a recount gives " +
                   std::to_string(recount));
  };
  check("instances", gauges.instances, services.registry->size);
  check("services", gauges.services, core::in_order(services).size());
  check("late", gauges.late, late);
  check("preserved", gauges.preserved, preserved);
  check("orphaned_overrides", gauges.orphaned_overrides, node.core().orphaned_overrides().size());
}

}  // namespace muster::sim
