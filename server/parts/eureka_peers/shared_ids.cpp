#include "server/parts/eureka_peers/shared_ids.hpp"

#include <algorithm>

#include "server/core/values/gateway.hpp"
#include "server/core/values/status_rules.hpp"

namespace muster::parts::eureka_peers {

bool SharedIds::set(const core::Key& key, const core::Record* live) {
  Id& id = ids_[key.id];
  id.live.erase(key.service);
  const bool was_overridden = id.overridden.erase(key.service) > 0;
  if (live != nullptr) id.live.insert(key.service);
  if (live != nullptr && core::override_value(*live)) id.overridden.insert(key.service);
  if (id.live.empty()) ids_.erase(key.id);
  return was_overridden && live == nullptr;
}

const SharedIds::Id* SharedIds::find_shared(const core::Key& key) const {
  const auto found = ids_.find(key.id);
  if (found == ids_.end() || found->second.live.size() == found->second.live.count(key.service)) return nullptr;
  // The mark of a gateway is written after the change, so `set` does not see it.
  const auto is_overridden_at_java = [&](const std::string& service) {
    const core::EntryPtr entry = node_.instance({service, key.id}).entry;
    return entry && core::override_value(entry->record) && core::is_override_of_gateway(entry->record);
  };
  return std::ranges::any_of(found->second.overridden, is_overridden_at_java) ? nullptr : &found->second;
}

bool SharedIds::is_overridden(const core::Key& key) const {
  const Id* const id = find_shared(key);
  return id != nullptr && !id->overridden.empty();
}

std::vector<core::Key> SharedIds::namesakes(const core::Key& key) const {
  std::vector<core::Key> others;
  if (const Id* const id = find_shared(key))
    for (const std::string& service : id->live)
      if (service != key.service) others.push_back({service, key.id});
  return others;
}

}  // namespace muster::parts::eureka_peers
