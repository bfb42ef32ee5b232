#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "proto/peer/message.hpp"
#include "server/core/catalog/slot.hpp"

namespace muster::core {

/// A tree of sums of the digests of all live records, ordered by the hashes of their keys. Each place above the leaves
/// has 16 parts. Two registries with the same root have the same records. If the roots differ, comparing 16 sums at
/// each level leads to the records that differ. The tree also sums the leases of each home node. Adding or removing a
/// record costs O(1).
class ContentTree {
 public:
  static constexpr std::uint8_t levels = 4;
  static constexpr std::size_t parts = 16;
  static constexpr std::size_t leaves = 65'536;

  /// Gives a slot its place while it is live.
  void insert(Slot& slot);
  void erase(const Slot& slot);
  /// Adds the entry of a slot that has its place to the sums, with its content hash.
  void add(Slot& slot, const ContentHash& hash);
  /// The slot must have the entry that was added.
  void subtract(const Slot& slot);

  std::uint64_t root() const { return root_; }
  /// Returns the sums of the parts of a place above the leaves. Preconditions: level < levels, place < places(level).
  std::array<std::uint64_t, parts> sums(std::uint8_t level, std::uint32_t place) const;
  static std::uint32_t places(std::uint8_t level) { return std::uint32_t{1} << (4 * level); }

  /// The live slots in a leaf.
  const std::vector<Slot*>& leaf(std::uint32_t place) const { return leaves_[place].slots; }
  static std::uint32_t leaf_of(std::uint64_t key_hash) { return static_cast<std::uint32_t>(key_hash >> 48); }

  peer::HomeLeases leases_at(const model::Origin& home) const;

 private:
  struct Leaf {
    std::uint64_t sum = 0;
    std::vector<Slot*> slots;
  };

  std::vector<Leaf> leaves_{leaves};
  std::uint64_t root_ = 0;
  std::map<model::Origin, peer::HomeLeases> leases_;
};

/// Returns the hash of a key, which is the same on all nodes.
std::uint64_t hash_of(std::string_view service, std::string_view id);

}  // namespace muster::core
