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

/// Returns the digest of an entry at a node of an earlier dialect, which skips some of its members.
std::uint64_t digest_at(Dialect dialect, Entry entry) {
  entry.record = peer::without_later_members(dialect, std::move(entry.record));
  entry.visible = visible_status(entry.record);
  return digest_of(entry.record, hash_of(entry));
}

std::uint64_t lease_digest(const Slot& slot) {
  const Version& version = slot.entry->record.home.version;
  const std::uint64_t words[] = {slot.key_hash, version.clock, version.origin.node, version.origin.boot};
  return XXH3_64bits(words, sizeof words);
}

void add_lease(std::map<model::Origin, peer::HomeLeases>& homes, const Slot& slot) {
  peer::HomeLeases& leases = homes[slot.entry->record.home.node];
  ++leases.count;
  leases.sum += lease_digest(slot);
}

void remove_lease(std::map<model::Origin, peer::HomeLeases>& homes, const Slot& slot) {
  const auto leases = homes.find(slot.entry->record.home.node);
  leases->second.sum -= lease_digest(slot);
  if (--leases->second.count == 0) homes.erase(leases);
}

peer::HomeLeases leases_of(const std::map<model::Origin, peer::HomeLeases>& homes, const model::Origin& home) {
  const auto place = homes.find(home);
  return place == homes.end() ? peer::HomeLeases{} : place->second;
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
  add_lease(leases_, slot);
  for (auto& [dialect, surplus] : surpluses_) surplus.add(slot, dialect);
}

void ContentTree::subtract(const Slot& slot) {
  leaves_[leaf_of(slot.key_hash)].sum -= slot.digest;
  root_ -= slot.digest;
  remove_lease(leases_, slot);
  for (auto& [dialect, surplus] : surpluses_) surplus.remove(slot);
}

std::uint64_t ContentTree::root(Dialect dialect) const {
  const Surplus* surplus = surplus_over(dialect);
  return root_ - (surplus ? surplus->sum : 0);
}

std::array<std::uint64_t, ContentTree::parts> ContentTree::sums(std::uint8_t level, std::uint32_t place,
                                                                Dialect dialect) const {
  const std::size_t part_leaves = leaves >> (4 * (level + 1));
  std::array<std::uint64_t, parts> out{};
  const std::size_t first_leaf = place * part_leaves * parts;
  std::size_t leaf = first_leaf;
  for (std::uint64_t& sum : out)
    for (std::size_t i = 0; i < part_leaves; ++i) sum += leaves_[leaf++].sum;
  const Surplus* surplus = surplus_over(dialect);
  if (!surplus) return out;
  auto item = surplus->items.lower_bound(std::uint64_t{first_leaf} << 48);
  for (; item != surplus->items.end() && leaf_of(item->first) < leaf; ++item)
    out[(leaf_of(item->first) - first_leaf) / part_leaves] -= item->second.sum;
  return out;
}

std::optional<std::uint64_t> ContentTree::digest(const Slot& slot, Dialect dialect) const {
  const Surplus* surplus = surplus_over(dialect);
  if (!surplus) return slot.digest;
  const auto item = surplus->find(slot);
  if (item == surplus->items.end()) return slot.digest;
  if (item->second.withheld) return std::nullopt;
  return slot.digest - item->second.sum;
}

peer::HomeLeases ContentTree::leases_at(const model::Origin& home, Dialect dialect) const {
  const Surplus* surplus = surplus_over(dialect);
  const peer::HomeLeases all = leases_of(leases_, home);
  const peer::HomeLeases withheld = surplus ? leases_of(surplus->leases, home) : peer::HomeLeases{};
  return {all.count - withheld.count, all.sum - withheld.sum};
}

// --- earlier dialects

void ContentTree::track(Dialect dialect) {
  if (dialect == Dialect::extensible || surpluses_.contains(dialect)) return;
  Surplus& surplus = surpluses_[dialect];
  for (const Leaf& leaf : leaves_)
    for (const Slot* slot : leaf.slots) surplus.add(*slot, dialect);
}

const ContentTree::Surplus* ContentTree::surplus_over(Dialect dialect) const {
  return dialect == Dialect::extensible ? nullptr : &surpluses_.at(dialect);
}

Withheld ContentTree::withheld(Dialect dialect) const {
  const Surplus* surplus = surplus_over(dialect);
  if (!surplus) return {};
  Withheld out{surplus->withheld, {}};
  const std::size_t examples = std::min(out.records, Withheld::examples_max);
  for (auto item = surplus->items.begin(); out.examples.size() < examples; ++item)
    if (item->second.withheld) out.examples.push_back(item->second.slot->key());
  return out;
}

void ContentTree::Surplus::add(const Slot& slot, Dialect dialect) {
  const Entry& entry = *slot.entry;
  Item item{&slot, slot.digest, !peer::reads_key(dialect, *slot.service->name, entry.id)};
  if (item.withheld) {
    ++withheld;
    add_lease(leases, slot);
  } else if (peer::has_later_members(dialect, entry.record)) {
    item.sum -= digest_at(dialect, entry);
  } else {
    return;
  }
  sum += item.sum;
  items.emplace(slot.key_hash, item);
}

void ContentTree::Surplus::remove(const Slot& slot) {
  const auto item = find(slot);
  if (item == items.end()) return;
  if (item->second.withheld) {
    --withheld;
    remove_lease(leases, slot);
  }
  sum -= item->second.sum;
  items.erase(item);
}

ContentTree::Surplus::Items::const_iterator ContentTree::Surplus::find(const Slot& slot) const {
  const auto [first, last] = items.equal_range(slot.key_hash);
  const auto item = std::find_if(first, last, [&slot](const auto& each) { return each.second.slot == &slot; });
  return item == last ? items.end() : item;
}

}  // namespace muster::core
