#include "server/api/eureka/resting.hpp"

#include <utility>

#include "server/api/eureka/entry_out.hpp"
#include "server/core/values/record.hpp"
#include "server/core/values/weight.hpp"

namespace muster::api::eureka {
namespace {

bool is_weightless(const core::Entry& entry) {
  if (entry.action == core::Action::deleted || entry.visible != core::Status::up) return false;
  const core::Record& record = entry.record;
  const std::string_view bytes = *record.registration->payload;
  // Most instances have no weight of any API, and are not unpacked.
  if (!record.metadata_overrides && !bytes.contains("weight")) return false;
  model::PayloadView payload;
  return model::unpack(bytes, payload) && core::current_weight(record, payload) == 0;
}

}  // namespace

void Resting::note(const core::Entry& entry) {
  const bool weightless = is_weightless(entry);
  const auto place = weightless ? services_.try_emplace(*entry.service).first : services_.find(*entry.service);
  if (place == services_.end()) return;
  std::set<std::string>& ids = place->second.weightless;
  if (weightless ? ids.insert(entry.id).second : ids.erase(entry.id) > 0) keys_are_old_ = true;
  changed_.insert(place->first);
  if (!ids.empty()) return;
  changed_.erase(place->first);
  services_.erase(place);
}

void Resting::on_changes(const std::vector<core::Change>& changes) {
  if (!has_looked_) return;
  for (const core::Change& change : changes)
    if (change.revision != 0) note(*change.entry);
}

void Resting::update() {
  if (!std::exchange(has_looked_, true))
    for (const core::SegmentPtr& segment : registry_.registry()->segments)
      for (const core::EntryPtr& entry : segment->entries) note(*entry);
  for (const std::string& name : std::exchange(changed_, {})) {
    Service& service = services_.at(name);
    const core::ServiceViewPtr view = registry_.service(name);
    const bool has_others =
        view && view->counts[static_cast<std::size_t>(core::Status::up)] > service.weightless.size();
    if (!std::exchange(service.is_new, false) && has_others != service.has_others) {
      keys_are_old_ = true;
      for (const std::string& id : service.weightless) registry_.drop_views_of({name, id});
    }
    service.has_others = has_others;
  }
  if (!std::exchange(keys_are_old_, false)) return;
  auto keys = std::make_shared<std::set<core::Key>>();
  for (const auto& [name, service] : services_)
    if (service.has_others)
      for (const std::string& id : service.weightless) keys->insert({name, id});
  keys_ = keys->empty() ? nullptr : std::move(keys);
}

core::DeltaViewPtr Resting::with_affected(core::DeltaViewPtr delta) const {
  if (services_.empty()) return delta;
  std::map<std::string, std::set<std::string>> unlisted;
  for (const core::EntryPtr& entry : delta->entries)
    if (const auto found = services_.find(*entry->service); found != services_.end())
      unlisted.try_emplace(found->first, found->second.weightless).first->second.erase(entry->id);
  if (unlisted.empty()) return delta;
  auto longer = std::make_shared<core::DeltaView>(*delta);
  for (const auto& [name, ids] : unlisted)
    for (const std::string& id : ids)
      if (const core::EntryPtr entry = registry_.core().instance({name, id}).entry)
        longer->entries.push_back(with_action(entry, core::Action::modified));
  return longer;
}

}  // namespace muster::api::eureka
