#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "server/core/values/events.hpp"

namespace muster::core {

/// Decides which changes of other nodes are reported to operators: that a node joined, left or came back, but not every
/// reconnect. A node may change a few times quickly; after that it is reported once a minute at most. Times are running
/// time.
class NodeWatch {
 public:
  /// A node without a link is reported as relayed after this time.
  static constexpr Monotonic relayed_after{10'000'000};
  /// A node is reported once in this time on average, but `reports_at_once` times may follow each other quickly.
  static constexpr Monotonic report_period{60'000'000};
  static constexpr int reports_at_once = 4;

  struct News {
    bool known = false;  ///< it was reported before
    Monotonic away{0};   ///< how long no message arrived from it, until now or until it came back
  };

  /// Call it at every tick with the state of a node and the time of its last message. Returns a report if there is
  /// something new.
  std::optional<News> update(const model::Origin& origin, Reach reach, Monotonic last_message, Monotonic now);
  /// Whether this boot of the node was reported.
  bool knows(const model::Origin& origin) const;
  /// Forgets nodes that are no longer members.
  template <class Members>
  void keep(const Members& members) {
    std::erase_if(reported_, [&](const auto& item) { return !members.contains(item.first); });
  }

 private:
  struct Reported {
    Reach reach = Reach::linked;
    std::uint64_t boot = 0;
    Monotonic linked{0};        ///< when it last had a link
    Monotonic last_message{0};  ///< the last message before it was away
    /// Limits the number of reports. Each report adds `report_period` to this time, and none is made while it is in the
    /// future.
    Monotonic spent = Monotonic::min() / 2;
  };
  std::map<std::uint64_t, Reported> reported_;
};

}  // namespace muster::core
