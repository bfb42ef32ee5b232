#include "server/core/health/kept_connections.hpp"

namespace muster::core {
namespace {

/// A balancer that stops may need this long to close all its connections.
constexpr Monotonic ends_together{5'000'000};

}  // namespace

void KeptConnections::add(const Caller& caller, Monotonic now) {
  if (has(caller.connection)) return;
  open_.emplace(caller.connection, Open{caller.address, now});
  addresses_[caller.address].open.emplace(now, caller.connection);
}

KeptConnections::End KeptConnections::remove(std::uint64_t connection, Monotonic now) {
  const auto place = open_.find(connection);
  End end{std::move(place->second.address), now};
  Address& address = addresses_.at(end.address);
  address.open.erase({place->second.since, connection});
  open_.erase(place);
  address.ends.push_back(now);
  if (address.ends.size() > 2) address.ends.pop_front();
  if (address.open.empty()) emptied_.push_back(end);
  return end;
}

bool KeptConnections::ended_with_others(const End& end) const {
  const auto place = addresses_.find(end.address);
  if (place == addresses_.end()) return false;
  const auto& [open, ends] = place->second;
  if (!open.empty() && open.begin()->first < end.at) return false;
  return ends.size() == 2 && ends.front() >= end.at - ends_together;
}

void KeptConnections::pass_time(Monotonic now) {
  for (; !emptied_.empty() && emptied_.front().at + memory <= now; emptied_.pop_front()) {
    const auto place = addresses_.find(emptied_.front().address);
    if (place != addresses_.end() && place->second.open.empty() && place->second.ends.back() + memory <= now)
      addresses_.erase(place);
  }
}

}  // namespace muster::core
