#include "server/net/peers/refusals.hpp"

#include <algorithm>
#include <utility>

namespace muster::net {

void Refusals::add(Refused refused, Time now) {
  ++counts_[static_cast<std::size_t>(refused.cause)];
  const auto same = std::find_if(entries_.begin(), entries_.end(), [&](const Entry& entry) {
    const Refused& other = entry.refused;
    return other.remote == refused.remote && other.address == refused.address && other.reason == refused.reason &&
           other.dialed == refused.dialed;
  });
  if (same != entries_.end()) {
    same->refused.node = refused.node;  // a node without a data directory gets a new id at each start
    ++same->count;
    same->last = now;
    return;
  }
  if (entries_.size() == kept_max)
    entries_.erase(std::min_element(entries_.begin(), entries_.end(),
                                    [](const Entry& a, const Entry& b) { return a.last < b.last; }));
  entries_.push_back({std::move(refused), 1, now, now});
}

bool Refusals::note(const PeerLink& link, const PeerLink::Ending& ending, Time now) {
  using Kind = PeerLink::Ending::Kind;
  const bool refused = (ending.kind == Kind::refused && ending.end_cause != EndCause::linked_already) ||
                       ending.end_cause == EndCause::message_refused;
  const bool silent = ending.kind == Kind::unavailable && !link.dialed() && ending.cause == RefusalCause::greeting;
  if (!refused && !silent) return false;
  const std::uint64_t node = link.other().origin.node;
  add({link.remote(), node ? link.address() : std::string(), node, link.dialed(), ending.cause, ending.reason,
       ending.end_cause},
      now);
  return refused;
}

void Refusals::forget(std::uint64_t node, const std::string& remote) {
  std::erase_if(entries_, [&](const Entry& entry) {
    const bool same = entry.refused.node == node || (entry.refused.dialed && entry.refused.remote == remote);
    return same && entry.refused.end_cause != EndCause::message_refused;
  });
}

std::vector<PeerRefusalStatus> Refusals::status(Time now) const {
  std::vector<PeerRefusalStatus> out;
  for (const Entry& entry : entries_) {
    const Refused& one = entry.refused;
    if (one.end_cause == EndCause::message_refused && now - entry.last > message_kept) continue;
    out.push_back({one.remote, one.address, one.node, one.dialed, one.cause, one.reason, entry.count, now - entry.first,
                   now - entry.last, one.end_cause});
  }
  return out;
}

}  // namespace muster::net
