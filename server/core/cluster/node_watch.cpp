#include "server/core/cluster/node_watch.hpp"

#include <algorithm>

namespace muster::core {

std::string_view to_string(Reach reach) {
  switch (reach) {
    case Reach::linked:
      return "linked";
    case Reach::relayed:
      return "relayed";
    case Reach::unreachable:
      return "unreachable";
    case Reach::left:
      return "left";
  }
  return "unreachable";
}

bool NodeWatch::knows(const model::Origin& origin) const {
  const auto place = reported_.find(origin.node);
  return place != reported_.end() && place->second.boot == origin.boot;
}

std::optional<NodeWatch::News> NodeWatch::update(const model::Origin& origin, Reach reach, Monotonic last_message,
                                                 Monotonic now) {
  const auto place = reported_.find(origin.node);
  if (place == reported_.end()) {
    // A node that only others can reach is reported once it is linked.
    if (reach != Reach::linked) return std::nullopt;
    reported_[origin.node] = {reach, origin.boot, now, last_message};
    return News{};
  }
  Reported& last = place->second;
  if (reach == Reach::linked) last.linked = now;
  if (reach == last.reach && (reach != Reach::linked || origin.boot == last.boot)) return std::nullopt;
  if (reach == Reach::relayed && now - last.linked < relayed_after) return std::nullopt;
  const Monotonic spent = std::max(last.spent, now - (reports_at_once - 1) * report_period);
  if (spent > now) return std::nullopt;
  const bool back = reach == Reach::linked && last.reach != Reach::linked;
  if (reach != Reach::linked) last.last_message = last_message;
  last.reach = reach;
  last.boot = origin.boot;
  last.spent = spent + report_period;
  return News{true, back || reach != Reach::linked ? now - last.last_message : Monotonic{0}};
}

}  // namespace muster::core
