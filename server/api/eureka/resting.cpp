#include "server/api/eureka/resting.hpp"

#include <algorithm>
#include <iterator>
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

std::vector<std::string> vips_of(const core::Entry& entry) {
  return core::vip_keys(model::unpacked(*entry.record.registration->payload));
}

/// Whether instances that are UP and have weight take the calls to the service, and to each of these VIP addresses.
bool has_others(const core::ServiceView& view, const std::set<std::string>& weightless, std::vector<std::string> vips) {
  for (const core::SegmentPtr& segment : view.segments) {
    for (const core::EntryPtr& other : segment->entries) {
      if (other->visible != core::Status::up || weightless.contains(other->id)) continue;
      for (const std::string& vip : vips_of(*other)) std::erase(vips, vip);
      if (vips.empty()) return true;
    }
  }
  return false;
}

}  // namespace

std::set<std::string> Resting::resting_of(const std::string& name, const Service& service) const {
  const core::ServiceViewPtr view = registry_.service(name);
  if (!view) return {};
  std::set<std::string> out;
  std::map<std::vector<std::string>, bool> by_vips;
  for (const std::string& id : service.weightless) {
    const core::EntryPtr entry = registry_.core().instance({name, id}).entry;
    if (!entry) continue;
    const auto [known, is_new] = by_vips.try_emplace(vips_of(*entry));
    if (is_new) known->second = has_others(*view, service.weightless, known->first);
    if (known->second) out.insert(id);
  }
  return out;
}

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
    std::set<std::string> resting = resting_of(name, service);
    std::vector<std::string> turned;
    std::ranges::set_symmetric_difference(resting, service.resting, std::back_inserter(turned));
    service.resting = std::move(resting);
    keys_are_old_ = keys_are_old_ || !turned.empty();
    if (std::exchange(service.is_new, false)) continue;
    for (const std::string& id : turned)
      if (service.weightless.contains(id)) registry_.drop_views_of({name, id});
  }
  if (!std::exchange(keys_are_old_, false)) return;
  auto keys = std::make_shared<std::set<core::Key>>();
  for (const auto& [name, service] : services_)
    for (const std::string& id : service.resting) keys->insert({name, id});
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
