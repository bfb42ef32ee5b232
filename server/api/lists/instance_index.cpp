#include "server/api/lists/instance_index.hpp"

#include <bitset>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include <xxhash.h>

namespace muster::api {

struct InstanceIndex::OfSegment {
  std::bitset<16'384> may_have;  ///< by the low bits of a hash; it spares the search in most segments
  std::vector<std::uint64_t> hashes;
  std::vector<std::uint16_t> rows;  ///< one for each hash
};

const InstanceIndex::OfSegment& InstanceIndex::of(const core::Segment& segment) const {
  return kept_in(segment, slot_, [this](const core::Segment& unindexed) {
    OfSegment index;
    std::size_t row = 0;
    const std::function<void(std::string_view)> add = [&](std::string_view name) {
      index.may_have.set(index.hashes.emplace_back(XXH3_64bits(name.data(), name.size())) % index.may_have.size());
      index.rows.push_back(static_cast<std::uint16_t>(row));
    };
    for (; row < unindexed.entries.size(); ++row) names_of_(*unindexed.entries[row], add);
    return index;
  });
}

EncodingCost InstanceIndex::cost(const std::shared_ptr<const void>& view, const Segments& segments) const {
  return last_view_.lock() == view ? EncodingCost{0} : cost_of_missing(segments, slot_, std::chrono::microseconds(1));
}

core::ListView InstanceIndex::find(const std::shared_ptr<const void>& view, const Segments& segments,
                                   std::string_view name, std::size_t count_max,
                                   const std::function<bool(const core::Entry&)>& is_wanted) {
  if (last_view_.lock() != view) {
    last_view_.reset();
    of_last_view_.clear();
    for (const core::SegmentPtr& segment : segments) of_last_view_.push_back(&of(*segment));
    last_view_ = view;
  }
  const std::uint64_t hash = XXH3_64bits(name.data(), name.size());
  core::ListView out;
  for (std::size_t place = 0; place < segments.size() && out.size() < count_max; ++place) {
    const OfSegment& index = *of_last_view_[place];
    if (!index.may_have[hash % index.may_have.size()]) continue;
    for (std::size_t at = 0; at < index.hashes.size() && out.size() < count_max; ++at) {
      if (index.hashes[at] != hash) continue;
      const core::EntryPtr& entry = segments[place]->entries[index.rows[at]];
      if ((out.empty() || out.back() != entry) && (!is_wanted || is_wanted(*entry))) out.push_back(entry);
    }
  }
  return out;
}

void InstanceIndex::when_ready(const core::RegistryViewPtr& registry, ListCache& cache, ListPriority priority,
                               std::function<void(bool)> done) const {
  const EncodingCost missing = cost(registry, registry->segments);
  if (missing <= loop_cost_max) return done(true);
  const auto index_all = [index = InstanceIndex(slot_, names_of_), registry](const ListPtr&) {
    for (const core::SegmentPtr& segment : registry->segments) index.of(*segment);
    return std::make_shared<const EncodedList>();
  };
  cache.at(list_key({"index", std::to_string(slot_)}))
      ->read(
          {registry}, [&] { return Encoding{missing, index_all, priority}; },
          [tell = std::move(done)](const ListResult& result) { tell(result.list != nullptr); });
}

}  // namespace muster::api
