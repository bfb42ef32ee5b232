#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "server/api/v1/selection.hpp"
#include "server/core/values/view.hpp"

namespace muster::api::v1 {

/// Gives a text the form in which searches compare it, so that letter case does not matter in any script.
void fold(std::string& text);
std::string folded(std::string_view text);

/// The texts in which the instances of a segment are searched, side by side in memory: service, id, address with port,
/// host name, zone, and metadata as `key=value`. It is a copy of them, so the limits of an instance bound it.
/// Immutable.
class TextIndex {
 public:
  explicit TextIndex(const core::Segment& segment);

  /// Returns those of `rows` that contain each of the words. Words must be folded.
  SegmentRows containing(const std::vector<std::string>& words, SegmentRows rows) const;
  /// Returns those of `rows` in which each word is a whole field, alone or with its neighbours. So `eu-a team=team 3`
  /// matches an instance with that zone and that entry, but none with `team=team 30`. With `or_values`, the whole value
  /// of an entry counts too.
  SegmentRows equal_to(const std::vector<std::string>& words, SegmentRows rows, bool or_values) const;

 private:
  SegmentRows rows_with(std::string_view word) const;
  SegmentRows rows_with_field(const std::string& field, bool or_value) const;

  std::string text_;
  std::vector<std::size_t> ends_;  ///< where each row ends in `text_`
};

}  // namespace muster::api::v1
