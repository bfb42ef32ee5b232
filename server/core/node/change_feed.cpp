#include "server/core/node/change_feed.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "server/core/base/rules.hpp"
#include "server/core/encoding/dated_writes.hpp"

namespace muster::core {
namespace {

/// Whether a reader that knows these writes may have other content of this instance than the record. A new home node
/// matters too: it may have ended a lease, or the finding that the instance is unreachable.
bool is_news(const Record& record, const VersionVector& known) {
  return lacking(record, known).has_value();
}

bool contains(const FollowedServices& names, const std::string& service) {
  return std::binary_search(names.begin(), names.end(), service);
}

}  // namespace

DeltaViewPtr ChangeFeed::delta() {
  if (records_.log().complete()) return records_.delta_view();
  // Some changes were dropped early. Eureka clients would not notice, because their hash covers only status counts. So
  // the delta lists all live instances, and all removed ones of services that still have a live instance.
  std::vector<EntryPtr> ended = tombstones_.entries();
  std::erase_if(ended, [&](const EntryPtr& entry) {
    const Service* service = records_.catalog().find_service(*entry->service);
    return !service || service->size == 0;
  });
  return records_.delta_view_of_all(std::move(ended));
}

DeltaViewPtr ChangeFeed::delta_since(std::uint64_t revision) const {
  auto changes = records_.log().since(revision);
  if (!changes) return nullptr;
  std::vector<EntryPtr> entries;
  entries.reserve(changes->size());
  for (ContentChange& change : *changes) entries.push_back(std::move(change.entry));
  return records_.catalog().delta_view(std::move(entries));
}

std::optional<std::vector<ContentChange>> ChangeFeed::changes(std::string_view service, std::uint64_t revision) const {
  const Service* known = records_.catalog().find_service(service);
  if (known) return records_.log().since(*known, revision);
  // An unknown service has no changes in the log. But it may have had some that were dropped.
  if (!records_.log().reaches(revision)) return std::nullopt;
  return std::vector<ContentChange>{};
}

Update ChangeFeed::everything(const FollowedServices& services) const {
  Update out;
  out.revision = records_.revision();
  out.complete = true;
  for (const std::string& service : services) add_list(service, out);
  if (!services.empty()) return out;
  for (const ServiceSummary& summary : in_order(*records_.catalog().services_view())) add_list(*summary.name, out);
  return out;
}

Update ChangeFeed::update(const FollowedServices& services, std::uint64_t revision) const {
  Update out;
  out.revision = records_.revision();
  if (services.empty()) {
    const auto all = records_.log().since(revision);
    if (!all) return everything(services);
    add_changes(*all, out);
  }
  for (const std::string& service : services) {
    if (const auto some = changes(service, revision))
      add_changes(*some, out);
    else
      add_list(service, out);
  }
  std::sort(out.changes.begin(), out.changes.end(),
            [](const InstanceChange& a, const InstanceChange& b) { return a.revision < b.revision; });
  return out;
}

Update ChangeFeed::update(const FollowedServices& services, const Position& position) const {
  if (position.knows_more) return everything(services);
  if (applies(Rule::readers_learn_deletes) && !position.known.covers(replication_.floors()))
    return everything(services);
  if (replica_.has_repaired_within(settings_.change_retention)) return everything(services);
  if (lacks_end_of_split(position.known)) return everything(services);
  if (applies(Rule::readers_drop_losses) && may_know_lost_writes(position.known)) return everything(services);
  Update out;
  out.revision = records_.revision();
  if (services.empty()) add_unknown({}, position.known, out);
  for (const std::string& service : services) {
    if (contains(position.new_services, service))
      add_list(service, out);
    else
      add_unknown(service, position.known, out);
  }
  return out;
}

bool ChangeFeed::is_behind(const VersionVector& reader) const {
  // Boots are settled only when all nodes know the same of them. So this node may know a settled boot completely, but
  // not have settled it yet.
  const auto& clocks = reader.clocks();
  return std::any_of(clocks.begin(), clocks.end(), [this](const auto& item) {
    return item.second != VersionVector::settled && replication_.known().at(item.first) < item.second;
  });
}

void ChangeFeed::add_list(const std::string& service, Update& update) const {
  ServiceViewPtr view = records_.catalog().service_view(service);
  if (!view) {
    auto none = std::make_shared<ServiceView>();
    none->name = service;
    none->revision = update.revision;
    view = std::move(none);
  }
  update.lists.push_back(std::move(view));
}

void ChangeFeed::add_changes(const std::vector<ContentChange>& changes, Update& update) const {
  for (const ContentChange& change : changes) {
    const Slot* slot = records_.catalog().find(*change.entry->service, change.entry->id);
    update.changes.push_back({change.revision, change.cause, change.entry, slot ? slot->lease_state() : LeaseState::ok,
                              change.entry->action == Action::deleted});
  }
}

/// Adds the instances of a service, or of all services if the name is empty, that a reader may know in another
/// state.
void ChangeFeed::add_unknown(const std::string& service, const VersionVector& known, Update& update) const {
  const Catalog& catalog = records_.catalog();
  const auto add_live = [&](const EntryPtr& entry) {
    const bool is_decided_here = entry->presumed_dead() || entry->standing.rank != Rank::own || entry->allotment;
    if (!is_news(entry->record, known) && !is_decided_here) return;
    const Cause cause = entry->action == Action::added ? Cause::registered : Cause::changed;
    update.changes.push_back(
        {0, cause, entry, catalog.find(*entry->service, entry->id)->lease_state(), /*removed=*/false});
  };
  if (service.empty()) {
    for (const SegmentPtr& segment : catalog.registry_view()->segments)
      std::for_each(segment->entries.begin(), segment->entries.end(), add_live);
  } else if (const ServiceViewPtr view = catalog.service_view(service)) {
    view->for_each(add_live);
  }
  tombstones_.for_each(service, [&](const EntryPtr& entry) {
    if (is_removal_of_unknown(entry->record)) return;
    // Without a tombstone, only an override has ended. The reader knows that the instance is gone.
    if (entry->record.tombstone && is_news(entry->record, known))
      update.changes.push_back({0, entry->record.tombstone->cause(), entry, LeaseState::ok, /*removed=*/true});
  });
}

/// No record of an instance shows that such a reader still has the weights and statuses of the split.
bool ChangeFeed::lacks_end_of_split(const VersionVector& reader) const {
  return std::ranges::any_of(facts_.all_of(FactKind::split),
                             [&](const Fact& split) { return !split.value && !reader.covers(split.version); });
}

/// Whether a reader may have seen writes that were lost with their node. Nothing would replace them. Once a boot is
/// settled, this node no longer knows which of its writes arrived.
bool ChangeFeed::may_know_lost_writes(const VersionVector& reader) const {
  const auto& clocks = reader.clocks();
  return std::any_of(clocks.begin(), clocks.end(), [this](const auto& item) {
    return item.second != VersionVector::settled && replication_.known().at(item.first) == VersionVector::settled;
  });
}

}  // namespace muster::core
