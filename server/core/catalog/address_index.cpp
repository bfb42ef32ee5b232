#include "server/core/catalog/address_index.hpp"

#include <algorithm>
#include <string>

#include <xxhash.h>

#include "proto/model/ip_address.hpp"

namespace muster::core {
namespace {

std::uint64_t hash_of_address(std::string_view address) {
  // Only IPv6 has several spellings.
  const auto six = address.find(':') != std::string_view::npos ? model::parse_ip_address(address) : std::nullopt;
  if (!six) return XXH3_64bits(address.data(), address.size());
  const std::string canonical = model::to_string(*six);
  return XXH3_64bits(canonical.data(), canonical.size());
}

std::uint64_t hash_of_address(const Slot& slot) {
  return hash_of_address(model::addresses_in(*slot.entry->record.registration->payload).address);
}

}  // namespace

void AddressIndex::add(Slot& slot) {
  const std::uint64_t address = hash_of_address(slot);
  if (const auto shared = shared_.find(address); shared != shared_.end()) {
    shared->second.insert(&slot);
  } else if (const auto [single, is_first] = single_.try_emplace(address, &slot); !is_first) {
    shared_[address] = {single->second, &slot};
    single_.erase(single);
  }
}

void AddressIndex::remove(Slot& slot) {
  const std::uint64_t address = hash_of_address(slot);
  if (single_.erase(address) > 0) return;
  const auto shared = shared_.find(address);
  shared->second.erase(&slot);
  if (shared->second.size() > 1) return;
  single_.emplace(address, *shared->second.begin());
  shared_.erase(shared);
}

bool AddressIndex::has(std::string_view address) const {
  const std::uint64_t hash = hash_of_address(address);
  return single_.contains(hash) || shared_.contains(hash);
}

std::vector<Slot*> AddressIndex::at(std::string_view address) const {
  const std::uint64_t hash = hash_of_address(address);
  if (const auto single = single_.find(hash); single != single_.end()) return {single->second};
  const auto shared = shared_.find(hash);
  if (shared == shared_.end()) return {};
  std::vector<Slot*> out(shared->second.begin(), shared->second.end());
  std::ranges::sort(out, {}, &Slot::key_hash);
  return out;
}

}  // namespace muster::core
