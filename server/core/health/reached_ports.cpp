#include "server/core/health/reached_ports.hpp"

#include <xxhash.h>

#include <cstdint>

#include "proto/model/payload.hpp"

namespace muster::core {
namespace {

// The flags of a fingerprint. They are stored, so they never change.
constexpr std::uint64_t second_port_flag = 1, own_address_flag = 2, found_dead_flag = 4, all_port_flags = 7;

std::uint64_t flags_of(const PortRecord& port) {
  return (port.is_second() ? second_port_flag : 0) | (port.is_at_own_address() ? own_address_flag : 0);
}

std::uint64_t fingerprint_of(const Slot& slot, std::uint64_t flags) {
  const model::Addresses at = model::addresses_in(*slot.entry->record.registration->payload);
  const std::uint64_t seed = std::uint64_t{at.port.number} << 32U | std::uint64_t{at.secure_port.number} << 16U | flags;
  return (XXH3_64bits_withSeed(at.address.data(), at.address.size(), seed) & ~all_port_flags) | flags;
}

}  // namespace

void ReachedPorts::remember(const Slot& slot) {
  fingerprints_[shard_of(slot)].write()[slot.key_hash] = fingerprint_of(slot, flags_of(slot.port));
}

void ReachedPorts::forget(const Slot& slot) {
  auto& shard = fingerprints_[shard_of(slot)];
  if (shard.read().contains(slot.key_hash)) shard.write().erase(slot.key_hash);
}

KnownPorts ReachedPorts::to_store(std::span<const Slot* const> found_dead) const {
  KnownPorts out;
  for (const auto& shard : fingerprints_) out.shards.push_back(shard.share());
  for (const Slot* slot : found_dead)
    out.found_dead.push_back({slot->key_hash, fingerprint_of(*slot, flags_of(slot->port) | found_dead_flag)});
  return out;
}

std::optional<ReachedPorts::Stored> ReachedPorts::read(const Slot& slot, const KnownPort& stored) {
  const std::uint64_t flags = stored.fingerprint & all_port_flags;
  if (fingerprint_of(slot, flags) != stored.fingerprint) return std::nullopt;
  return Stored{(flags & second_port_flag) != 0, (flags & own_address_flag) != 0, (flags & found_dead_flag) != 0};
}

}  // namespace muster::core
