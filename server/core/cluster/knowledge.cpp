#include "server/core/cluster/knowledge.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "server/core/base/hybrid_clock.hpp"
#include "server/core/base/rules.hpp"
#include "server/core/base/settings.hpp"

namespace muster::core {
namespace {

/// How far the clock of a node may have advanced since its last beacon. If its wall clock was set forward by more,
/// reports of peers about its writes count only after its next beacon.
constexpr std::uint64_t since_last_beacon = HybridClock::clock_at(60'000);
/// Beacons in a row. A few may have been sent before the peer made the writes that are known here.
constexpr unsigned overestimates_max = 20;
constexpr Monotonic settle_period{500'000};
/// By then every linked node has reported that it received the last writes.
constexpr Monotonic settle_after{5'000'000};

}  // namespace

void Knowledge::restore(const model::VersionVector& known, const model::VersionVector& floors) {
  known_.raise(known);
  floors_.raise(floors);
}

void Knowledge::raise(const model::Origin& origin, std::uint64_t clock) {
  if (!has_room_for(origin)) make_room(known_);
  known_.raise(origin, clock);
}

/// Drops the entry of a node that is no longer a member: the one with the oldest last write.
void Knowledge::make_room(model::VersionVector& vector) const {
  const std::pair<const model::Origin, std::uint64_t>* oldest = nullptr;
  for (const auto& item : vector.clocks()) {
    const std::uint64_t node = item.first.node;
    if (node == self_.node || membership_.members().contains(node)) continue;
    if (!oldest || item.second < oldest->second) oldest = &item;
  }
  if (oldest) vector.forget(oldest->first.node);
}

/// Whether a peer's report about the writes of `origin` can be true. No peer can know writes that this boot has not
/// made, nor more writes of a linked node than that node reports.
bool Knowledge::credible(const model::Origin& origin, std::uint64_t clock) const {
  if (!applies(Rule::own_writes_known_best)) return true;
  if (origin.node == self_.node && origin.boot >= self_.boot) return clock <= known_.at(origin);
  const auto place = membership_.members().find(origin.node);
  if (place == membership_.members().end() || !place->second.linked || !place->second.known_complete) return true;
  const Membership::Member& writer = place->second;
  if (origin.boot != writer.origin.boot) return origin.boot < writer.origin.boot;
  return clock <= writer.known.at(origin) + since_last_beacon;
}

void Knowledge::merged(const model::Origin& peer, const model::VersionVector& cover) {
  for (const auto& [origin, clock] : cover.clocks()) {
    if (has_room_for(origin) && (origin == peer || credible(origin, clock))) known_.raise(origin, clock);
  }
}

void Knowledge::forgot(const model::VersionVector& floors) {
  for (const auto& [origin, clock] : floors.clocks())
    if (floors_.clocks().size() < Membership::boots_max || floors_.at(origin) != 0) floors_.raise(origin, clock);
}

void Knowledge::forgot(const model::Version& version) {
  if (floors_.clocks().size() >= Membership::boots_max && floors_.at(version.origin) == 0) make_room(floors_);
  floors_.raise(version.origin, version.clock);
}

bool Knowledge::is_behind(const Membership::Member& peer) const {
  // A write that the peer knew two beacons ago and that is still missing here is not just on its way.
  const auto& clocks = peer.known.clocks();
  return std::any_of(clocks.begin(), clocks.end(), [&](const auto& item) {
    const std::uint64_t clock = std::min(item.second, peer.known_before.at(item.first));
    return clock > known_.at(item.first) && has_room_for(item.first) &&
           (item.first == peer.origin || credible(item.first, clock));
  });
}

void Knowledge::correct_overestimate(const Membership::Member& peer) {
  if (!peer.known_complete || !applies(Rule::own_writes_known_best)) return;
  if (known_.at(peer.origin) <= peer.known.at(peer.origin) + since_last_beacon) {
    overestimated_.erase(peer.origin);
  } else if (++overestimated_[peer.origin] >= overestimates_max) {
    overestimated_.erase(peer.origin);
    known_.forget(peer.origin.node);
  }
}

/// Whether every remembered node is linked and knows the same writes of the boot `origin` as this node.
bool Knowledge::known_by_all(const model::Origin& origin, std::uint64_t clock, Monotonic now) const {
  const auto& members = membership_.members();
  return std::all_of(members.begin(), members.end(), [&](const auto& item) {
    const Membership::Member& member = item.second;
    const std::uint64_t its_clock = member.known.at(origin);
    if (!member.linked && member.tick == 0) return true;  // it has never reported anything
    return member.linked && member.known_complete && now - member.last_beacon <= Membership::silence_max &&
           (its_clock == clock || its_clock == model::VersionVector::settled);
  });
}

/// Whether the boot `origin` has ended: a later boot of the same node has written.
bool Knowledge::has_ended(const model::Origin& origin) const {
  const auto next = known_.clocks().upper_bound(origin);
  return next != known_.clocks().end() && next->first.node == origin.node && !(origin == self_) &&
         membership_.find(origin) == nullptr;
}

void Knowledge::settle(std::size_t peers, Monotonic now) {
  if (now < next_settle_) return;
  next_settle_ = now + settle_period;
  const auto& members = membership_.members();
  if (members.size() >= peers)
    all_known_at_ = now;
  else if (now - all_known_at_ <= absence_max)
    return;
  std::erase_if(overestimated_, [this](const auto& item) { return membership_.find(item.first) == nullptr; });
  std::map<model::Origin, Monotonic> ended;
  std::vector<model::Origin> settled;
  bool all_before = true;
  for (const auto& [origin, clock] : known_.clocks()) {
    if (ended.empty() || ended.rbegin()->first.node != origin.node) all_before = true;
    if (clock == model::VersionVector::settled || !has_ended(origin)) continue;
    const auto known_since = ended_since_.find(origin);
    const Monotonic since = known_since == ended_since_.end() ? now : known_since->second;
    ended.emplace(origin, since);
    // A boot is merged together with all earlier ones.
    all_before = all_before && now - since >= settle_after && known_by_all(origin, clock, now);
    if (all_before) settled.push_back(origin);
  }
  ended_since_ = std::move(ended);
  for (const model::Origin& origin : settled) known_.raise(origin, model::VersionVector::settled);
  settle_floors(now);
}

/// The floor of a merged boot also replaces those of earlier boots, once that forces no peer to fetch the full state.
void Knowledge::settle_floors(Monotonic now) {
  model::VersionVector out;
  for (const auto& [origin, clock] : floors_.clocks()) {
    const auto known = known_.clocks().lower_bound(origin);
    const bool settled = known_.at(origin) == model::VersionVector::settled;
    out.raise(settled && known_by_all(known->first, model::VersionVector::settled, now) ? known->first : origin, clock);
  }
  if (out.clocks().size() < floors_.clocks().size()) floors_ = std::move(out);
}

}  // namespace muster::core
