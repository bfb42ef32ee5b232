#pragma once

#include <cstddef>
#include <memory>
#include <string_view>
#include <vector>

#include "server/core/catalog/slot.hpp"

namespace muster::core {

struct OrderedLeaf {
  /// No key of this leaf is smaller, and all keys of the leaf before are. Unused in the first leaf.
  Key start;
  std::vector<Slot*> slots;
  SegmentPtr segment;                                   ///< null until a reader needs it
  std::shared_ptr<const std::vector<LeaseMark>> marks;  ///< of `segment`; null until a reader needs them
  /// Of its first and its last service, which may continue in other leaves, and change there.
  SegmentPtr first_service, last_service;

  void drop_segments() { segment = first_service = last_service = nullptr; }
};

/// All live slots in the order (service, id), in leaves of at most Segment::instances_max. The immutable Segment of a
/// leaf is built when a reader needs it, and kept until an instance of the leaf changes. So a full view costs
/// O(leaves), and a change rebuilds one segment. Runs on the registry loop. Erase a slot here before it is destroyed.
class OrderedLeaves {
 public:
  void insert(Slot& slot);
  void erase(const Slot& slot);
  /// Call it when the entry of a slot was replaced.
  static void touch(const Slot& slot) { slot.leaf->drop_segments(); }
  /// Call it when the lease state of a slot has changed. Its segment stays.
  static void touch_lease(const Slot& slot) { slot.leaf->marks.reset(); }

  std::vector<SegmentPtr> segments();
  std::vector<LeasedSegment> leased_segments();
  /// The instances of one service. Where it shares a leaf, it gets a segment of its own. Otherwise its view would keep
  /// an old copy of its neighbours in memory, with all that was encoded of them.
  std::vector<SegmentPtr> segments_of(std::string_view service);
  std::vector<Slot*> slots_of(std::string_view service);

  std::size_t leaves() const { return leaves_.size(); }

 private:
  using Leaf = OrderedLeaf;
  using Leaves = std::vector<std::unique_ptr<Leaf>>;

  Leaves::iterator leaf_for(std::string_view service, std::string_view id);
  void split(Leaves::iterator leaf);
  void join_small(Leaves::iterator leaf);
  static const SegmentPtr& segment(Leaf& leaf);

  Leaves leaves_;  ///< no leaf is empty
};

}  // namespace muster::core
