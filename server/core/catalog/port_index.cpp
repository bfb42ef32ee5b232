#include "server/core/catalog/port_index.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include <xxhash.h>

#include "proto/model/ip_address.hpp"

namespace muster::core {

Endpoints endpoints_of(const Record& record) {
  const model::Addresses at = model::addresses_in(*record.registration->payload);
  // Only IPv6 has several spellings.
  const auto six = at.address.find(':') != std::string_view::npos ? model::parse_ip_address(at.address) : std::nullopt;
  const std::string canonical = six ? model::to_string(*six) : std::string();
  const std::string_view address = six ? std::string_view(canonical) : at.address;
  Endpoints out;
  for (const model::Port& port : {at.port, at.secure_port})
    if (port.enabled && port.number != 0 && (out.empty() || port.number != at.port.number))
      out.push_back(XXH3_64bits_withSeed(address.data(), address.size(), port.number));
  return out;
}

bool share_endpoint(const Endpoints& a, const Endpoints& b) {
  return std::find_first_of(a.begin(), a.end(), b.begin(), b.end()) != a.end();
}

void PortIndex::add(Slot& slot) {
  for (const std::uint64_t endpoint : endpoints_of(slot.entry->record)) {
    const auto [place, is_first] = single_.try_emplace(endpoint, &slot);
    if (is_first) continue;
    auto& slots = shared_[endpoint];
    for (Slot* each : {std::exchange(place->second, nullptr), &slot}) {
      if (each == nullptr) continue;
      each->may_share_port = true;
      slots.insert(each);
    }
  }
}

void PortIndex::remove(Slot& slot) {
  slot.may_share_port = false;
  for (const std::uint64_t endpoint : endpoints_of(slot.entry->record)) {
    const auto place = single_.find(endpoint);
    if (place->second != nullptr) {
      single_.erase(place);
      changed_.erase(endpoint);
      continue;
    }
    const auto shared = shared_.find(endpoint);
    shared->second.erase(&slot);
    if (shared->second.size() == instances_max || shared->second.size() == neighbours_max)
      mark(endpoint);  // it is within a limit again
    if (shared->second.size() > 1) continue;
    place->second = *shared->second.begin();
    shared_.erase(shared);
  }
}

std::vector<Slot*> PortIndex::at(std::uint64_t endpoint, std::size_t count_max) const {
  const auto place = single_.find(endpoint);
  if (place == single_.end()) return {};
  if (place->second != nullptr) return {place->second};
  const auto& slots = shared_.at(endpoint);
  if (slots.size() > count_max) return {};
  std::vector<Slot*> out(slots.begin(), slots.end());
  std::ranges::sort(out, {}, &Slot::key_hash);
  return out;
}

std::vector<Slot*> PortIndex::neighbours_of(const Slot& slot) const {
  std::vector<Slot*> out;
  if (!slot.may_share_port) return out;
  for (const std::uint64_t endpoint : endpoints_of(slot.entry->record))
    for (Slot* other : at(endpoint, neighbours_max))
      if (other != &slot) out.push_back(other);
  return out;
}

bool PortIndex::has_others(const Endpoints& endpoints, const Slot& slot) const {
  return std::ranges::any_of(endpoints, [&](std::uint64_t endpoint) {
    const auto place = single_.find(endpoint);
    return place != single_.end() && place->second != &slot;
  });
}

void PortIndex::mark_changed(const Slot& slot) {
  for (const std::uint64_t endpoint : endpoints_of(slot.entry->record)) mark(endpoint);
}

void PortIndex::mark(std::uint64_t endpoint) {
  if (changed_.insert(endpoint).second) changed_in_order_.push_back(endpoint);
}

std::optional<std::uint64_t> PortIndex::take_changed() {
  while (!changed_in_order_.empty()) {
    const std::uint64_t endpoint = changed_in_order_.front();
    changed_in_order_.pop_front();
    if (changed_.erase(endpoint) > 0) return endpoint;
  }
  return std::nullopt;
}

}  // namespace muster::core
