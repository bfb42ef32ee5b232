#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

namespace muster::core {

/// The nodes that got the last reports of a TTL check. A lost node casts doubt only on reports that may have gone to
/// it.
class ReportPaths {
 public:
  /// `is_direct` is false if the report may have come through a proxy.
  void add(std::uint64_t node, bool is_direct) {
    std::shift_right(nodes_.begin(), nodes_.end(), 1);
    nodes_.front() = node;
    is_direct_ = is_direct;
  }

  /// 0 if this node knows of no report.
  std::uint64_t last() const { return nodes_.front(); }

  /// A proxy may choose any node. So may a client that keeps changing its node, as behind a name with several
  /// addresses.
  bool may_lead_to(std::uint64_t node) const {
    std::size_t changes = 0;
    for (std::size_t i = 1; i < nodes_.size(); ++i)
      if (nodes_[i] != 0 && nodes_[i] != nodes_[i - 1]) ++changes;
    return !is_direct_ || changes > 1 || std::ranges::count(nodes_, node) > 0;
  }

 private:
  std::array<std::uint64_t, 8> nodes_{};  ///< the latest first
  bool is_direct_ = false;
};

}  // namespace muster::core
