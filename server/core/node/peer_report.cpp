#include "server/core/node/peer_report.hpp"

#include <xxhash.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "server/core/base/guesses.hpp"

namespace muster::core {

void PeerReport::down(const model::Origin& peer, bool left) {
  if (const Membership::Member* member = membership_.find(peer); member != nullptr && member->linked)
    ended_links_.push_back({peer, names_.name(peer.node), left, time_.running(), member->leases.count});
}

void PeerReport::watch_nodes(std::vector<NodeChange>& changes) {
  for (const EndedLink& link : ended_links_) {
    const auto report = [&](Reach reach) {
      if (const auto news = node_watch_.update(link.peer, reach, link.at, time_.running()))
        changes.push_back({link.name, reach, news->known, news->away, link.leases});
    };
    if (!node_watch_.knows(link.peer)) report(Reach::linked);
    if (link.left) report(Reach::left);
  }
  ended_links_.clear();
  node_watch_.keep(membership_.members());
  for (const auto& [node, member] : membership_.members()) {
    if (!member.linked && names_.replaced(node)) continue;
    const Reach reach = reach_of(member, time_.running());
    if (const auto news = node_watch_.update(member.origin, reach, member.last_message, time_.running()))
      changes.push_back({names_.name(node), reach, news->known, news->away, member.leases.count});
  }
}

std::vector<PeerView> PeerReport::peers(Now now) const {
  const Monotonic running = time_.running_at(now.monotonic);
  std::vector<PeerView> out;
  for (const auto& [node, member] : membership_.members()) {
    if (!member.linked && names_.replaced(node)) continue;  // it has returned with another id
    PeerView view;
    view.origin = member.origin;
    view.address = names_.name(node);
    view.reach = reach_of(member, running);
    view.lasting = member.lasting;
    view.linked = member.linked;
    view.reachable = membership_.is_reachable(node, running);
    view.ready = view.reachable && !member.left && member.ready;
    view.merged = replication_.merged(member.origin);
    view.first_boot_known = member.first_boot_known;
    view.leases = member.leases.count;
    view.refill = member.refill;
    view.last_message = running - member.last_message;
    for (const auto& [origin, clock] : replication_.known().clocks())
      view.lacks += member.known.at(origin) < clock ? 1 : 0;
    for (const auto& [origin, clock] : member.known.clocks())
      view.lacking += replication_.known().at(origin) < clock ? 1 : 0;
    view.equal = member.linked && member.known_complete && view.lacks + view.lacking == 0 &&
                 member.content == records_.catalog().tree().root();
    if (const auto last = anti_entropy_.last().find(member.origin); last != anti_entropy_.last().end()) {
      view.comparison = last->second;
      view.comparison->at = running - last->second.at;
    }
    out.push_back(std::move(view));
  }
  for (const auto& [node, address, last_message_ms] : gone_before()) {
    PeerView view;
    view.origin.node = node;
    view.address = address;
    view.last_message = std::chrono::milliseconds(std::max<WallMs>(now.wall_ms - last_message_ms, 0));
    out.push_back(std::move(view));
  }
  return out;
}

std::vector<peer::Report::Address> PeerReport::gone_before() const {
  std::vector<peer::Report::Address> out;
  if (settings_.peers <= membership_.linked()) return out;
  for (const peer::Report::Address& known : names_.all())
    if (known.last_message_ms != 0 && known.node != settings_.origin.node &&
        !membership_.members().contains(known.node) && !names_.replaced(known.node))
      out.push_back(known);
  return out;
}

SelfPreservation::HomeState PeerReport::state_of_home(const std::string& home) const {
  using State = SelfPreservation::HomeState;
  const auto is_home = [&](std::uint64_t node) { return model::node_name(node) == home; };
  if (is_home(settings_.origin.node)) return State::explained;
  bool may_have_met = names_.all().empty();  // without addresses, nothing remembers a forgotten member
  for (const auto& each : names_.all()) {
    if (!is_home(each.node)) continue;
    if (names_.replaced(each.node)) return State::explained;
    may_have_met = true;
  }
  for (const auto& [node, member] : membership_.members()) {
    if (!is_home(node)) continue;
    if (membership_.is_reachable(node, time_.running()) || membership_.retired(member, settings_.peers))
      return State::explained;
    return member.closed_link ? State::ended : State::silent;
  }
  const bool has_all_peers = settings_.peers > 0 && membership_.linked() >= settings_.peers;
  return !may_have_met && has_all_peers && applies(Guess::unmet_home) ? State::explained : State::silent;
}

Reach PeerReport::reach_of(const Membership::Member& member, Monotonic running) const {
  if (member.linked) return Reach::linked;
  if (member.left) return Reach::left;
  return membership_.is_reachable(member.origin.node, running) ? Reach::relayed : Reach::unreachable;
}

std::uint32_t PeerReport::hash_of_reachable() const {
  const auto hash = [](const model::Origin& origin) {
    return XXH3_64bits_withSeed(&origin.node, sizeof origin.node, origin.boot);
  };
  std::uint64_t sum = hash(settings_.origin);
  for (const auto& [node, member] : membership_.members())
    if (!member.left && membership_.is_reachable(node, time_.running())) sum += hash(member.origin);
  return static_cast<std::uint32_t>(sum) | 1U;
}

}  // namespace muster::core
