#include "server/core/catalog/content_tree.hpp"

#include <xxhash.h>

#include <algorithm>

#include "server/core/values/content_hash.hpp"

namespace muster::core {
namespace {

std::uint64_t entries_digest(const MetadataOverrides& entries) {
  std::uint64_t digest = 0;
  for (const auto& [key, entry] : entries) {
    const std::uint64_t version[] = {entry.version.clock, entry.version.origin.node, entry.version.origin.boot};
    digest += XXH3_64bits_withSeed(version, sizeof version, XXH3_64bits(key.data(), key.size()));
  }
  return digest;
}

std::uint64_t digest_of(const Record& record, const ContentHash& hash) {
  const Version override_ = record.override_ ? record.override_->version : Version{};
  const Superseded superseded = record.superseded ? *record.superseded : Superseded{};
  const Registration& registration = *record.registration;
  const std::uint64_t words[] = {hash.low,
                                 hash.high,
                                 registration.version.clock,
                                 registration.version.origin.node,
                                 registration.version.origin.boot,
                                 record.home.version.clock,
                                 record.home.version.origin.node,
                                 record.home.version.origin.boot,
                                 superseded.cancel.version.clock,
                                 superseded.eviction.version.clock,
                                 override_.clock,
                                 override_.origin.node,
                                 override_.origin.boot};
  std::uint64_t digest = XXH3_64bits(words, sizeof words);
  if (record.metadata_overrides) digest += entries_digest(*record.metadata_overrides);
  // The factor tells an extension from a metadata override of the same name and version.
  if (record.extensions) digest += 3 * entries_digest(*record.extensions);
  if (record.unreachable) {
    const Version& found = record.unreachable->version;
    const std::uint64_t version[] = {found.clock, found.origin.node, found.origin.boot};
    digest += XXH3_64bits(version, sizeof version);
  }
  return digest;
}

std::uint64_t lease_digest(const Slot& slot) {
  const Version& version = slot.entry->record.home.version;
  const std::uint64_t words[] = {slot.key_hash, version.clock, version.origin.node, version.origin.boot};
  return XXH3_64bits(words, sizeof words);
}

}  // namespace

std::uint64_t hash_of(std::string_view service, std::string_view id) {
  return XXH3_64bits_withSeed(id.data(), id.size(), XXH3_64bits(service.data(), service.size()));
}

void ContentTree::insert(Slot& slot) {
  slot.key_hash = hash_of(*slot.service->name, slot.entry->id);
  leaves_[leaf_of(slot.key_hash)].slots.push_back(&slot);
}

void ContentTree::erase(const Slot& slot) {
  std::vector<Slot*>& slots = leaves_[leaf_of(slot.key_hash)].slots;
  *std::find(slots.begin(), slots.end(), &slot) = slots.back();
  slots.pop_back();
  if (slots.empty()) slots.shrink_to_fit();
}

void ContentTree::add(Slot& slot, const ContentHash& hash) {
  slot.digest = digest_of(slot.entry->record, hash);
  leaves_[leaf_of(slot.key_hash)].sum += slot.digest;
  root_ += slot.digest;
  peer::HomeLeases& leases = leases_[slot.entry->record.home.node];
  ++leases.count;
  leases.sum += lease_digest(slot);
}

void ContentTree::subtract(const Slot& slot) {
  leaves_[leaf_of(slot.key_hash)].sum -= slot.digest;
  root_ -= slot.digest;
  const auto leases = leases_.find(slot.entry->record.home.node);
  leases->second.sum -= lease_digest(slot);
  if (--leases->second.count == 0) leases_.erase(leases);
}

std::array<std::uint64_t, ContentTree::parts> ContentTree::sums(std::uint8_t level, std::uint32_t place) const {
  const std::size_t part_leaves = leaves >> (4 * (level + 1));
  std::array<std::uint64_t, parts> out{};
  std::size_t leaf = place * part_leaves * parts;
  for (std::uint64_t& sum : out)
    for (std::size_t i = 0; i < part_leaves; ++i) sum += leaves_[leaf++].sum;
  return out;
}

peer::HomeLeases ContentTree::leases_at(const model::Origin& home) const {
  const auto place = leases_.find(home);
  return place == leases_.end() ? peer::HomeLeases{} : place->second;
}

}  // namespace muster::core
