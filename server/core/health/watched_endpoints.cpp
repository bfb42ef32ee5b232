#include "server/core/health/watched_endpoints.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include <xxhash.h>

#include "proto/model/ip_address.hpp"
#include "server/core/values/checked_record.hpp"

namespace muster::core {

Endpoints endpoints_of(const Record& record) {
  const model::Addresses at = model::addresses_in(*record.registration->payload);
  // Only IPv6 has several spellings.
  const auto six = at.address.find(':') != std::string_view::npos ? model::parse_ip_address(at.address) : std::nullopt;
  const std::string canonical = six ? model::to_string(*six) : std::string();
  const std::string_view address = six ? std::string_view(canonical) : at.address;
  Endpoints out;
  for (const model::Port& port : {at.port, at.secure_port})
    if (port.enabled && port.number != 0)
      out.push_back(XXH3_64bits_withSeed(address.data(), address.size(), port.number));
  return out;
}

bool share_endpoint(const Endpoints& a, const Endpoints& b) {
  return std::find_first_of(a.begin(), a.end(), b.begin(), b.end()) != a.end();
}

void WatchedEndpoints::add(const Slot& slot) {
  for (const std::uint64_t endpoint : endpoints_of(slot.entry->record)) {
    if (!endpoints_[endpoint].key_hashes.insert(slot.key_hash).second) continue;
    drop_obsolete(2);  // so that obsolete ones leave faster than they come
    turns_.emplace_back(endpoint, slot.key_hash);
  }
}

Slot* WatchedEndpoints::find(std::uint64_t endpoint, std::uint64_t key_hash) const {
  Slot* slot = catalog_.find_live(key_hash);
  return slot != nullptr && share_endpoint(endpoints_of(slot->entry->record), {endpoint}) ? slot : nullptr;
}

std::vector<Slot*> WatchedEndpoints::at(std::uint64_t endpoint) const {
  std::vector<Slot*> out;
  const auto place = endpoints_.find(endpoint);
  if (place == endpoints_.end() || place->second.key_hashes.size() > instances_max) return out;
  for (const std::uint64_t key_hash : place->second.key_hashes)
    if (Slot* slot = find(endpoint, key_hash)) out.push_back(slot);
  return out;
}

WatchedEndpoints::Newcomer* WatchedEndpoints::newcomer_at(std::uint64_t endpoint) {
  const auto place = endpoints_.find(endpoint);
  return place != endpoints_.end() ? &place->second.newcomer : nullptr;
}

void WatchedEndpoints::drop_obsolete(std::size_t to_examine) {
  for (std::size_t left = std::min(to_examine, turns_.size()); left > 0; --left) {
    const auto [endpoint, key_hash] = turns_.front();
    turns_.pop_front();
    const Slot* slot = find(endpoint, key_hash);
    if (slot != nullptr &&
        (is_checked(slot->entry->record) || slot->lease != LeaseState::ok || slot->port.has_closed_connection())) {
      turns_.emplace_back(endpoint, key_hash);
      continue;
    }
    const auto place = endpoints_.find(endpoint);
    place->second.key_hashes.erase(key_hash);
    if (place->second.key_hashes.empty()) endpoints_.erase(place);
  }
}

}  // namespace muster::core
