#include "client/sync/compare/vip_addresses.hpp"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

#include "proto/model/ascii.hpp"
#include "proto/model/service_name.hpp"

namespace muster::sync {
namespace {

std::vector<std::string> trimmed_members(std::string_view list) {
  std::vector<std::string> members;
  for (const auto one : std::views::split(list, ','))
    if (const auto name = model::trimmed(std::string_view(one), " "); !name.empty()) members.emplace_back(name);
  return members;
}

}  // namespace

std::vector<std::string> other_names_in(const std::string& list, const std::string& service) {
  std::vector<std::string> names;
  for (std::string& name : trimmed_members(model::service_key(list)))
    if (name != service && std::ranges::count(names, name) == 0) names.push_back(std::move(name));
  return names;
}

bool VipAddresses::count(Counts& counts, const std::string& name, const std::string& service, int change) {
  auto& services = counts[name];
  const int number = services[service] += change;
  if (number == 0) services.erase(service);
  if (services.empty()) counts.erase(name);
  return number == 0 || number == change;
}

std::vector<std::string> VipAddresses::listed(const std::string& service, const Items& items) {
  std::vector<std::string> touched;
  for (const auto& [id, item] : items) std::ranges::move(changed(service, id, &item), std::back_inserter(touched));
  if (!names_.contains(service)) return touched;
  for (const std::string& id : keys_of(names_.at(service)))
    if (!items.contains(id)) std::ranges::move(changed(service, id, nullptr), std::back_inserter(touched));
  return touched;
}

std::vector<std::string> VipAddresses::changed(const std::string& service, const std::string& id, const Item* item) {
  std::vector<std::string> touched;
  auto& instances = names_[service];
  const std::vector<std::string> before = std::exchange(instances[id], {});
  if (item != nullptr && !item->own) {
    auto& names = instances[id] = item->vip_addresses;
    names.push_back(service);
    for (const std::string& name : names)
      if (count(held_, name, service, 1)) touched.push_back(name);
  } else {
    instances.erase(id);
  }
  for (const std::string& name : before)
    if (count(held_, name, service, -1)) touched.push_back(name);
  if (instances.empty()) names_.erase(service);
  return touched;
}

void VipAddresses::count_wanted(const std::string& service, const Entry& original, int change) {
  const Details& details = original.details;
  for (const std::string& name : other_names_in(details.vip_address + "," + details.secure_vip_address, service))
    count(wanted_, name, service, change);
}

std::vector<std::string> VipAddresses::wanting(const std::string& name) const {
  const auto found = wanted_.find(name);
  return found == wanted_.end() ? std::vector<std::string>() : keys_of(found->second);
}

std::vector<std::string> VipAddresses::drop_foreign(Entry& copy) const {
  std::vector<std::string> dropped;
  for (std::string* list : {&copy.details.vip_address, &copy.details.secure_vip_address}) {
    const std::size_t dropped_before = dropped.size();
    std::string kept;
    for (const std::string& spelled : trimmed_members(*list)) {
      const std::string name = model::service_key(spelled), service = model::service_key(copy.service);
      const auto holders = held_.find(name);
      if (name == service || holders == held_.end() || holders->second.contains(service)) {
        kept.append(kept.empty() ? "" : ",").append(spelled);
      } else {
        dropped.push_back(name);
      }
    }
    if (dropped.size() != dropped_before) *list = kept;
  }
  return dropped;
}

}  // namespace muster::sync
