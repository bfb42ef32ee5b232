#include "server/core/catalog/ordered_leaves.hpp"

#include <algorithm>
#include <cassert>
#include <span>
#include <tuple>

namespace muster::core {
namespace {

constexpr std::size_t full = Segment::instances_max;
constexpr std::size_t small = full / 4;

using KeyView = std::pair<std::string_view, std::string_view>;

KeyView key_of(const Slot& slot) {
  return {*slot.service->name, slot.entry->id};
}

SegmentPtr segment_with(std::span<Slot* const> slots) {
  auto made = std::make_shared<Segment>();
  made->entries.reserve(slots.size());
  for (const Slot* slot : slots) made->entries.push_back(slot->entry);
  return made;
}

}  // namespace

OrderedLeaves::Leaves::iterator OrderedLeaves::leaf_for(std::string_view service, std::string_view id) {
  const KeyView key(service, id);
  const auto is_before = [](const KeyView& wanted, const auto& leaf) {
    return wanted < KeyView(leaf->start.service, leaf->start.id);
  };
  return std::upper_bound(leaves_.begin() + 1, leaves_.end(), key, is_before) - 1;
}

void OrderedLeaves::insert(Slot& slot) {
  if (leaves_.empty()) leaves_.push_back(std::make_unique<Leaf>());
  const KeyView key = key_of(slot);
  auto leaf = leaf_for(key.first, key.second);
  auto& slots = (*leaf)->slots;
  const auto place = std::lower_bound(slots.begin(), slots.end(), &slot, has_earlier_key);
  assert(place == slots.end() || key_of(**place) != key);
  if (place == slots.end() && slots.size() == full && leaf + 1 == leaves_.end()) {
    leaves_.push_back(std::make_unique<Leaf>());  // keys that arrive in ascending order fill their leaves
    slot.leaf = leaves_.back().get();
    leaves_.back()->start = slot.key();
    leaves_.back()->slots.push_back(&slot);
    return;
  }
  slots.insert(place, &slot);
  slot.leaf = leaf->get();
  (*leaf)->drop_segments();
  if (slots.size() > full) split(leaf);
}

void OrderedLeaves::split(Leaves::iterator leaf) {
  auto right = std::make_unique<Leaf>();
  auto& slots = (*leaf)->slots;
  const auto middle = slots.begin() + static_cast<std::ptrdiff_t>(slots.size() / 2);
  right->start = (*middle)->key();
  right->slots.assign(middle, slots.end());
  for (Slot* slot : right->slots) slot->leaf = right.get();
  slots.erase(middle, slots.end());
  slots.shrink_to_fit();
  leaves_.insert(leaf + 1, std::move(right));
}

void OrderedLeaves::erase(const Slot& slot) {
  auto& slots = slot.leaf->slots;
  const auto place = std::find(slots.begin(), slots.end(), &slot);
  assert(place != slots.end());
  slots.erase(place);
  slot.leaf->drop_segments();
  if (slots.size() >= small) return;
  const auto leaf = leaf_for(*slot.service->name, slot.entry->id);
  if (slots.empty())
    leaves_.erase(leaf);
  else
    join_small(leaf);
}

void OrderedLeaves::join_small(Leaves::iterator leaf) {
  const auto fits = [](const auto& left, const auto& right) {
    return (*left)->slots.size() + (*right)->slots.size() <= full / 4 * 3;
  };
  auto left = leaf;
  if (leaf + 1 == leaves_.end() || !fits(leaf, leaf + 1)) {
    if (leaf == leaves_.begin() || !fits(leaf - 1, leaf)) return;
    left = leaf - 1;
  }
  const auto right = left + 1;
  for (Slot* slot : (*right)->slots) slot->leaf = left->get();
  (*left)->slots.insert((*left)->slots.end(), (*right)->slots.begin(), (*right)->slots.end());
  (*left)->drop_segments();
  leaves_.erase(right);
}

const SegmentPtr& OrderedLeaves::segment(Leaf& leaf) {
  if (!leaf.segment) {
    leaf.segment = segment_with(leaf.slots);
    leaf.marks.reset();
  }
  return leaf.segment;
}

std::vector<SegmentPtr> OrderedLeaves::segments() {
  std::vector<SegmentPtr> out;
  out.reserve(leaves_.size());
  for (const auto& leaf : leaves_) out.push_back(segment(*leaf));
  return out;
}

std::vector<LeasedSegment> OrderedLeaves::leased_segments() {
  std::vector<LeasedSegment> out;
  out.reserve(leaves_.size());
  for (const auto& leaf : leaves_) {
    const SegmentPtr& entries = segment(*leaf);
    if (!leaf->marks) {
      auto marks = std::make_shared<std::vector<LeaseMark>>();
      const auto is_marked = [](const Slot* slot) { return slot->is_overdue(); };
      if (std::any_of(leaf->slots.begin(), leaf->slots.end(), is_marked))
        for (const Slot* slot : leaf->slots)
          marks->push_back({slot->lease_state(), slot->lateness.since_s(), slot->scopes.home_silent});
      leaf->marks = std::move(marks);
    }
    out.push_back({entries, leaf->marks});
  }
  return out;
}

std::vector<Slot*> OrderedLeaves::slots_of(std::string_view service) {
  std::vector<Slot*> out;
  if (leaves_.empty()) return out;
  const auto name_of = [](const Slot* slot) { return std::string_view(*slot->service->name); };
  for (auto leaf = leaf_for(service, {}); leaf != leaves_.end() && name_of((*leaf)->slots.front()) <= service; ++leaf) {
    const auto& slots = (*leaf)->slots;
    out.insert(out.end(), std::ranges::lower_bound(slots, service, {}, name_of),
               std::ranges::upper_bound(slots, service, {}, name_of));
  }
  return out;
}

std::vector<SegmentPtr> OrderedLeaves::segments_of(std::string_view service) {
  std::vector<SegmentPtr> out;
  if (leaves_.empty()) return out;
  for (auto leaf = leaf_for(service, {}); leaf != leaves_.end(); ++leaf) {
    const auto& slots = (*leaf)->slots;
    if (std::string_view(*slots.front()->service->name) > service) break;
    if (slots.front()->service == slots.back()->service && *slots.front()->service->name == service) {
      out.push_back(segment(**leaf));
      continue;
    }
    const auto name_before = [](const Slot* slot, std::string_view name) { return *slot->service->name < name; };
    const auto name_after = [](std::string_view name, const Slot* slot) { return name < *slot->service->name; };
    const auto begin = std::lower_bound(slots.begin(), slots.end(), service, name_before);
    const auto end = std::upper_bound(begin, slots.end(), service, name_after);
    if (begin == end) continue;
    const bool is_first = begin == slots.begin();
    if (!is_first && end != slots.end()) {
      out.push_back(segment_with({begin, end}));
      continue;
    }
    SegmentPtr& edge = is_first ? (*leaf)->first_service : (*leaf)->last_service;
    if (!edge) edge = segment_with({begin, end});
    out.push_back(edge);
  }
  return out;
}

}  // namespace muster::core
