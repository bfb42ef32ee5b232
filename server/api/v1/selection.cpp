#include "server/api/v1/selection.hpp"

#include <xxhash.h>

#include <algorithm>
#include <memory>
#include <mutex>
#include <span>

#include <boost/unordered/unordered_flat_map.hpp>

#include "server/api/common/slots.hpp"
#include "server/api/v1/instance_document.hpp"
#include "server/core/values/content_hash.hpp"

namespace muster::api::v1 {
namespace {

SegmentRows rows_of(const core::Slice& slice) {
  return ~SegmentRows() >> (core::Segment::instances_max - (slice.end - slice.begin)) << slice.begin;
}

/// The rows that have each term. It covers only the services that were read with a filter.
struct SegmentIndex {
  static const SegmentIndex& of(const core::Segment& segment) {
    core::Bodies::Value found = segment.bodies.find(segment_v1_index);
    if (!found) found = segment.bodies.put(segment_v1_index, std::make_shared<const SegmentIndex>());
    return *static_cast<const SegmentIndex*>(found.get());
  }

  /// Precondition: the caller holds the mutex.
  void cover(const core::Slice& slice) const {
    if (covered[slice.begin]) return;
    hashes.resize(slice.segment->entries.size());
    InstanceDocument document;
    for (std::size_t row = slice.begin; row < slice.end; ++row) {
      const core::Entry& entry = *slice.segment->entries[row];
      document.open(entry);
      hashes[row] = core::hash_of(entry);
      rows[term_of(TermField::status, model::to_string(entry.visible))].set(row);
      rows[term_of(TermField::zone, document.zone())].set(row);
      for (const std::string& vip : document.vip_keys()) rows[term_of(TermField::vip, vip)].set(row);
      for (const auto& [key, value] : document.all_metadata()) rows[term_of(TermField::metadata, value, key)].set(row);
    }
    covered |= rows_of(slice);
  }

  mutable std::mutex mutex;
  mutable SegmentRows covered;
  mutable boost::unordered_flat_map<std::uint64_t, SegmentRows> rows;
  mutable std::vector<core::ContentHash> hashes;  ///< by row
};

/// Returns a copy that all tags share. If they kept the view itself, they would keep its encoded lists too.
std::shared_ptr<const std::vector<core::Slice>> shared_slices(const core::ServiceView& view) {
  core::Bodies::Value found = view.bodies.find(service_v1_slices);
  if (!found) found = view.bodies.put(service_v1_slices, std::make_shared<const std::vector<core::Slice>>(view.slices));
  return std::static_pointer_cast<const std::vector<core::Slice>>(found);
}

const std::string& first_id(const core::Slice& slice) {
  return slice.segment->entries[slice.begin]->id;
}

}  // namespace

std::uint64_t term_of(TermField field, std::string_view value, std::string_view key) {
  // The field must not be the seed: with seeds that differ in few bits, short values get each other's hashes.
  const std::uint64_t parts[] = {static_cast<std::uint64_t>(field), XXH3_64bits(value.data(), value.size()),
                                 key.empty() ? 0 : XXH3_64bits(key.data(), key.size())};
  return XXH3_64bits(parts, sizeof parts);
}

void add_one_of(Conditions& conditions, TermField field, const std::vector<std::string>& values) {
  if (values.empty()) return;
  std::vector<std::uint64_t>& terms = conditions.emplace_back();
  for (const std::string& value : values) terms.push_back(term_of(field, value));
  std::sort(terms.begin(), terms.end());
}

Selector::Selector(const Filter& filter) {
  if (filter.by_status) {
    std::vector<std::uint64_t>& terms = conditions_.emplace_back();
    for (std::size_t at = 0; at < filter.statuses.size(); ++at)
      if (filter.statuses[at]) terms.push_back(term_of(TermField::status, to_string(static_cast<model::Status>(at))));
  }
  add_one_of(conditions_, TermField::zone, filter.zones);
  add_one_of(conditions_, TermField::vip, filter.vips);
  for (const auto& [key, value] : filter.metadata) conditions_.push_back({term_of(TermField::metadata, value, key)});
}

SegmentRows Selector::select(const core::Slice& slice, core::ContentHash& hash) const {
  const SegmentIndex& index = SegmentIndex::of(*slice.segment);
  const std::lock_guard lock(index.mutex);
  index.cover(slice);
  SegmentRows passing = rows_of(slice);
  for (const std::vector<std::uint64_t>& terms : conditions_) {
    SegmentRows any;
    for (const std::uint64_t term : terms)
      if (const auto found = index.rows.find(term); found != index.rows.end()) any |= found->second;
    if ((passing &= any).none()) return passing;
  }
  for (std::size_t row = slice.begin; row < slice.end; ++row)
    if (passing[row]) hash += index.hashes[row];
  return passing;
}

Selection Selector::select(const core::ServiceView& view) const {
  if (selects_all()) return {view.hash, view.size, {}};
  Selection out;
  out.rows.reserve(view.slices.size());
  for (const core::Slice& slice : view.slices) out.size += out.rows.emplace_back(select(slice, out.hash)).count();
  return out;
}

std::size_t Selector::cost(const core::ServiceView& view) const {
  if (selects_all()) return 0;
  std::size_t instances = 0;
  for (const core::Slice& slice : view.slices) {
    const SegmentIndex& index = SegmentIndex::of(*slice.segment);
    const std::lock_guard lock(index.mutex);
    if (!index.covered[slice.begin]) instances += slice.end - slice.begin;
  }
  return instances;
}

std::string ContentTag::of(const core::ServiceViewPtr& view) {
  if (selector_.selects_all()) return '"' + (view ? view->hash : core::ContentHash{}).hex() + '"';
  std::span<const core::Slice> before, after;
  if (slices_) before = *slices_;
  if (view) after = view->slices;
  core::ContentHash gone;
  while (!before.empty() || !after.empty()) {
    const bool both = !before.empty() && !after.empty();
    if (both && before.front().segment == after.front().segment) {
      before = before.subspan(1);
      after = after.subspan(1);
    } else if (after.empty() || (both && first_id(before.front()) <= first_id(after.front()))) {
      selector_.select(before.front(), gone);
      before = before.subspan(1);
    } else {
      selector_.select(after.front(), hash_);
      after = after.subspan(1);
    }
  }
  hash_ -= gone;
  slices_ = view ? shared_slices(*view) : nullptr;
  return '"' + hash_.hex() + '"';
}

}  // namespace muster::api::v1
