#pragma once

#include <cstddef>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/api/v1/search/counts.hpp"
#include "server/api/v1/search/labels.hpp"
#include "server/api/v1/search/text_index.hpp"
#include "server/api/v1/search/value_index.hpp"

// What is read from the instances of a segment is kept as long as the segment, so a search decodes only the segments
// that have changed. Safe on any thread.
namespace muster::api::v1 {

/// What searches need of one segment, without lease states. Its texts refer to the segment.
class SegmentFacts {
 public:
  /// The rows of one service.
  struct Run {
    std::string_view service;
    std::size_t begin = 0;
    std::size_t end = 0;
    Counts counts;
  };

  /// The rows with the same facts.
  struct Alike {
    InstanceFacts facts;
    SegmentRows rows = {};
  };

  /// Where an instance runs.
  struct Host {
    std::string address;    ///< as host_key() returns it; the host name if the instance has no address
    std::string_view name;  ///< empty unless it says more

    static Host of(std::string_view payload);
  };

  explicit SegmentFacts(const core::Segment& segment);
  /// The result lives as long as the segment.
  static const SegmentFacts& of(const core::Segment& segment);

  const std::vector<Run>& runs() const { return runs_; }
  const std::vector<Alike>& alike() const { return alike_; }
  /// `leased` must have the segment of this object.
  InstanceFacts row(const core::LeasedSegment& leased, std::size_t row) const;
  /// Each index is built at the first call.
  const TextIndex& text() const;
  const ValueIndex& values() const;
  /// One for each run.
  const std::vector<Labels>& labels() const;
  /// One for each row. It is empty for a reserve that muster-sync has copied from elsewhere.
  const std::vector<Host>& hosts() const;

 private:
  const core::Segment& segment_;
  std::vector<InstanceFacts> rows_;
  std::vector<Run> runs_;
  std::vector<Alike> alike_;
  mutable std::once_flag text_built_;
  mutable std::optional<TextIndex> text_;
  mutable std::once_flag values_built_;
  mutable std::optional<ValueIndex> values_;
  mutable std::once_flag labels_built_;
  mutable std::vector<Labels> labels_;
  mutable std::once_flag hosts_built_;
  mutable std::vector<Host> hosts_;
};

}  // namespace muster::api::v1
