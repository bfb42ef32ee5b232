#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "proto/peer/dialect.hpp"
#include "proto/peer/message.hpp"
#include "server/core/catalog/slot.hpp"

namespace muster::core {

using peer::Dialect;

/// The records that a peer does not get, because it cannot read their keys.
struct Withheld {
  static constexpr std::size_t examples_max = 20;

  std::size_t records = 0;
  std::vector<Key> examples;
};

/// A tree of sums of the digests of all live records, ordered by the hashes of their keys. Each place above the leaves
/// has 16 parts. Two registries with the same root have the same records. If the roots differ, comparing 16 sums at
/// each level leads to the records that differ. The tree also sums the leases of each home node. Adding or removing a
/// record costs O(1).
///
/// A peer of an earlier release has only what it can read. Functions with a dialect return the sums that such a peer
/// has if it agrees with this node. Otherwise the two would compare their records for ever.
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

  /// Call it before an earlier dialect is passed to another function. The first call for a dialect visits all records.
  void track(Dialect dialect);
  bool tracks_earlier_dialect() const { return !surpluses_.empty(); }

  std::uint64_t root(Dialect dialect = Dialect::extensible) const;
  /// Returns the sums of the parts of a place above the leaves. Preconditions: level < levels, place < places(level).
  std::array<std::uint64_t, parts> sums(std::uint8_t level, std::uint32_t place,
                                        Dialect dialect = Dialect::extensible) const;
  static std::uint32_t places(std::uint8_t level) { return std::uint32_t{1} << (4 * level); }

  /// The live slots in a leaf.
  const std::vector<Slot*>& leaf(std::uint32_t place) const { return leaves_[place].slots; }
  static std::uint32_t leaf_of(std::uint64_t key_hash) { return static_cast<std::uint32_t>(key_hash >> 48); }

  /// What a live slot adds to the sums. Nothing if it is withheld.
  std::optional<std::uint64_t> digest(const Slot& slot, Dialect dialect) const;

  peer::HomeLeases leases_at(const model::Origin& home, Dialect dialect = Dialect::extensible) const;
  Withheld withheld(Dialect dialect) const;

 private:
  struct Leaf {
    std::uint64_t sum = 0;
    std::vector<Slot*> slots;
  };

  using HomeSums = std::map<model::Origin, peer::HomeLeases>;

  /// What this tree has and that of a peer of an earlier dialect lacks.
  struct Surplus {
    struct Item {
      const Slot* slot = nullptr;
      std::uint64_t sum = 0;
      bool withheld = false;  ///< otherwise the peer lacks only some members of the record
    };
    using Items = std::multimap<std::uint64_t, Item>;

    void add(const Slot& slot, Dialect dialect);
    void remove(const Slot& slot);
    Items::const_iterator find(const Slot& slot) const;

    Items items;  ///< by the hash of the key, as the tree is
    std::uint64_t sum = 0;
    std::size_t withheld = 0;
    HomeSums leases;
  };
  /// Null for the dialect of this node.
  const Surplus* surplus_over(Dialect dialect) const;

  std::vector<Leaf> leaves_{leaves};
  std::uint64_t root_ = 0;
  HomeSums leases_;
  std::map<Dialect, Surplus> surpluses_;
};

/// Returns the hash of a key, which is the same on all nodes.
std::uint64_t hash_of(std::string_view service, std::string_view id);

}  // namespace muster::core
