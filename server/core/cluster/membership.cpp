#include "server/core/cluster/membership.hpp"

#include <algorithm>
#include <utility>

#include "server/core/base/guesses.hpp"
#include "server/core/base/rules.hpp"

namespace muster::core {
namespace {

constexpr std::uint64_t beacons_per_notes = 4;

std::uint64_t first_boot_in(const model::VersionVector& known, std::uint64_t own_boot) {
  for (const auto& [origin, clock] : known.clocks()) own_boot = std::min(own_boot, origin.boot);
  return own_boot;
}

/// From the first to the last sign of life of a node.
struct Presence {
  Monotonic first, last;
};

std::size_t most_at_once(const std::vector<Presence>& presences) {
  std::vector<std::pair<Monotonic, bool>> edges;
  for (const auto& [first, last] : presences) edges.insert(edges.end(), {{first, false}, {last, true}});
  std::ranges::sort(edges);
  std::ptrdiff_t count = 0, most = 0;
  for (const auto& [time, is_end] : edges) {
    count += is_end ? -1 : 1;
    most = std::max(most, count);
  }
  return static_cast<std::size_t>(most);
}

}  // namespace

Membership::Member& Membership::member(const model::Origin& origin, Monotonic now) {
  Member& member = members_[origin.node];
  if (member.origin.boot >= origin.boot && member.origin.node == origin.node) return member;
  const bool lasting = member.lasting;
  const Monotonic first_seen = member.origin.node == origin.node ? member.first_seen : now;
  const Monotonic last_message = member.last_message;
  member = Member{};
  member.last_message = last_message;
  member.first_seen = first_seen;
  member.origin = origin;
  member.lasting = lasting;
  member.last_beacon = now;
  return member;
}

void Membership::up(const model::Origin& peer, bool lasting, Monotonic now) {
  // An older link to the same node is from an earlier boot, which has ended.
  std::erase_if(links_, [&peer](const auto& item) { return item.first.node == peer.node; });
  const bool is_first = !members_.contains(peer.node);
  links_[peer] = Link{.sent = {}, .is_proven = is_first};
  Member& up = member(peer, now);
  up.lasting = lasting;
  if (!(up.origin == peer)) return;  // a newer boot of this node is already known
  up.linked = true;
  up.linked_at = now;
  up.left = up.closed_link = false;
  up.known_complete = false;
  if (is_first) up.last_message = now;
}

void Membership::note_progress(const model::Origin& peer, Monotonic now) {
  const auto link = links_.find(peer);
  if (link == links_.end() || std::exchange(link->second.is_proven, true)) return;
  if (const auto place = members_.find(peer.node); place != members_.end()) place->second.last_message = now;
}

void Membership::note_caught_up(const model::VersionVector& known, Monotonic now) {
  for (const auto& [peer, link] : links_)
    if (const Member* member = link.is_proven || link.tick == 0 ? nullptr : find(peer);
        member != nullptr && known.at(peer) >= member->known.at(peer))
      note_progress(peer, now);
}

void Membership::down(const model::Origin& peer, bool left, Monotonic now) {
  const auto link = links_.extract(peer);
  const auto place = members_.find(peer.node);
  if (place == members_.end() || !(place->second.origin == peer)) return;
  if (!link) {  // an operator has removed a node that was away already
    place->second.left = place->second.left || left;
    return;
  }
  place->second.linked = false;
  place->second.left = left;
  place->second.closed_link = left || (link.mapped().is_proven && now <= link.mapped().last_message + silence_max);
}

Membership::Member* Membership::apply(const model::Origin& peer, const peer::Beacon& beacon, Monotonic now) {
  const auto link = links_.find(peer);
  if (link == links_.end()) return nullptr;
  Member& from = member(peer, now);
  if (beacon.repeat) link->second.send_all = true;
  if (link->second.is_proven)
    for (const auto& [origin, tick] : beacon.relayed) receive_relayed(origin, tick, now);
  if (!(from.origin == peer)) return nullptr;            // the beacon is from a boot that has ended
  if (beacon.tick <= link->second.tick) return nullptr;  // the beacon is late, or was received twice
  link->second.tick = beacon.tick;
  link->second.last_message = now;
  from.last_beacon = now;
  if (link->second.is_proven) from.tick = std::max(from.tick, beacon.tick), from.last_message = now;
  from.ready = beacon.ready;
  if (!from.refill) from.first_boot_known = first_boot_in(beacon.known, peer.boot);
  from.refill = beacon.notes ? beacon.notes->refill : peer::RefillPhase::complete;
  from.content = beacon.content;
  from.leases = beacon.leases;
  from.known_before = from.known;
  if (beacon.full) from.known = beacon.known;
  from.known.raise(beacon.known);
  if (from.known.clocks().size() > 2 * boots_max) from.known = {};
  from.known_complete = from.known.digest() == beacon.known_digest;
  link->second.missed = !from.known_complete;
  return &from;
}

/// Applies a tick of `origin` that another node received. It shows that `origin` is alive, even if nothing arrives from
/// `origin` directly.
void Membership::receive_relayed(const model::Origin& origin, std::uint64_t tick, Monotonic now) {
  if (origin.node == self_.node || !applies(Rule::ticks_are_relayed)) return;
  const auto known = members_.find(origin.node);
  if (known != members_.end() && known->second.origin.boot > origin.boot) return;
  if (known == members_.end() && members_.size() >= members_max) return;
  Member& of = member(origin, now);
  if (known == members_.end()) of.lasting = false;  // until the node itself reports that it has a data directory
  if (tick <= of.tick) return;
  of.tick = tick;
  of.last_message = now;
  if (now - of.last_beacon > 2 * silence_max) of.closed_link = false;  // it has outlived its link
  const auto link = links_.find(of.origin);
  const bool direct = link != links_.end() && now - link->second.last_message <= direct_silence_max;
  // A relayed beacon renews leases if there is no link, or if the link is silent and its last beacon matched.
  if (!of.linked || (!direct && of.lease_mismatches == 0)) of.confirmed = now;
}

peer::Beacon Membership::beacon(const model::Origin& to, Link& link, const OwnState& own, Monotonic now) const {
  peer::Beacon out;
  out.tick = tick_;
  out.ready = own.ready;
  out.full = std::exchange(link.send_all, false);
  out.repeat = link.missed;
  if (out.full || tick_ % beacons_per_notes == 0 || own.notes.refill != peer::RefillPhase::complete)
    out.notes = own.notes;
  out.known_digest = own.known.digest();
  if (out.full) link.sent = {};
  for (const auto& [origin, clock] : own.known.clocks()) {
    if (link.sent.at(origin) == clock) continue;
    if (out.known.clocks().size() >= model::vector_entries_per_message) break;
    out.known.raise(origin, clock);
  }
  link.sent.raise(out.known);
  out.content = own.content;
  out.leases = own.leases;
  for (const auto& [node, member] : members_)
    if (node != to.node && member.tick != 0 && now - member.last_message <= silence_max)
      out.relayed.emplace_back(member.origin, member.tick);
  return out;
}

/// Sends as many beacons as the version vector needs. A peer that misses one of them asks for everything again.
void Membership::send_beacon(const model::Origin& to, Link& link, const OwnState& own, Monotonic now) {
  for (bool full = true; full;) {
    peer::Beacon next = beacon(to, link, own, now);
    full = next.known.clocks().size() >= model::vector_entries_per_message;
    if (full) ++tick_;
    outbox_.send(to, std::move(next));
  }
}

void Membership::pass_time(const OwnState& own, std::size_t expected, Monotonic now, Monotonic awake) {
  isolated_since_ = isolated(expected, now) ? std::optional(isolated_since_.value_or(now)) : std::nullopt;
  announces_isolation_ = isolated_since_ && now - *isolated_since_ >= isolation_patience;
  // The first counts after a start may include this node itself.
  const bool cut_off = isolated_since_ && (announces_isolation_ || !members_.empty());
  most_expected_ = cut_off ? std::max(most_expected_, expected) : expected;
  if (awake < next_beacon_) return;
  next_beacon_ = awake + beacon_period;
  ++tick_;
  for (auto& [peer, link] : links_) send_beacon(peer, link, own, now);
  // If all expected nodes are linked, a silent member has probably returned with another id, as nodes without a data
  // directory do. If it was only cut off and comes back, it gets the full state.
  const bool complete = expected > 0 && links_.size() >= expected;
  std::erase_if(members_, [&](const auto& item) {
    const Member& each = item.second;
    const Monotonic silent = now - each.last_message;
    const bool replaced = (complete || retired(each, expected)) && silent > replaced_after;
    return !each.linked && (replaced || silent > each.memory());
  });
}

void Membership::send_first_beacon(const model::Origin& peer, const OwnState& own, Monotonic now) {
  const auto link = links_.find(peer);
  if (link == links_.end()) return;
  link->second.send_all = true;
  ++tick_;
  send_beacon(peer, link->second, own, now);
}

const Membership::Member* Membership::find(const model::Origin& peer) const {
  const auto place = members_.find(peer.node);
  return place != members_.end() && place->second.origin == peer ? &place->second : nullptr;
}

void Membership::confirm(const model::Origin& peer, Monotonic since) {
  const auto place = members_.find(peer.node);
  if (place == members_.end() || !(place->second.origin == peer)) return;
  place->second.confirmed = std::max(place->second.confirmed, since);
  place->second.leases_agreed = std::max(place->second.leases_agreed, since);
  place->second.lease_mismatches = 0;
}

Monotonic Membership::confirmed(const model::Origin& home) const {
  const Member* member = find(home);
  return member ? member->confirmed : Monotonic{0};
}

bool Membership::is_reachable(std::uint64_t node, Monotonic now) const {
  const auto place = members_.find(node);
  return place != members_.end() && (now - place->second.last_message <= silence_max);
}

bool Membership::all_have_ended() const {
  return !members_.empty() && std::ranges::all_of(members_, [](const auto& item) { return item.second.closed_link; }) &&
         applies(Guess::peers_have_ended);
}

bool Membership::isolated(std::size_t expected, Monotonic now) const {
  std::size_t reachable = 0;
  for (const auto& [node, member] : members_) reachable += now - member.last_message <= silence_max ? 1 : 0;
  if (2 * reachable < expected) return true;
  if (2 * reachable >= members_.size()) return false;

  std::vector<Presence> presences;
  for (const auto& [node, member] : members_) {
    const bool may_return = member.lasting && !retired(member, expected);
    // Peers still relay the last tick of a node that has ended, perhaps after its successor has started.
    const Monotonic surely_alive = std::max(member.first_seen, member.last_message - silence_max);
    if (now - member.last_message <= (may_return ? presence_memory : silence_max))
      presences.push_back({member.first_seen, surely_alive});
  }
  return 2 * reachable < most_at_once(presences);
}

}  // namespace muster::core
