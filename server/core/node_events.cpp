#include <algorithm>
#include <iterator>
#include <utility>

#include "server/core/base/rules.hpp"
#include "server/core/node_impl.hpp"

// Messages from peers, and the passing of time.
namespace muster::core {
namespace {

constexpr unsigned lease_mismatches_max = 4;  ///< beacons in a row; fewer are changes on their way
constexpr unsigned content_mismatches_max = 2;

}  // namespace

void Node::Impl::on(Timer) {
  follow_clock();
  if (time.leases_may_expire()) expire();
  leases.send();
  reply(confirmations.pass_time());
  update_startup();
  replication.pass_time(settings.peers, time.running());
  leases.self_preservation().update_homes([this](const std::string& home) { return state_of_home(home); },
                                          time.running());
  probes.pass_time();
  crashes.pass_time();
  checks.pass_time(startup.ready());
  liveness.pass_time();
  ports.pass_time();
  leases.states().pass_time();
  anti_entropy.pass_time(time.running());
  membership.pass_time(own_state(), settings.peers, time.running(), time.awake());
  cluster_preservation.pass_time(time.now());
  watch_nodes();
  time.sleep();
}

void Node::Impl::reply(std::vector<Reply> replies) {
  std::move(replies.begin(), replies.end(), std::back_inserter(effects.replies));
}

OwnState Node::Impl::own_state() const {
  const auto sums = [this](Dialect dialect) {
    return OwnState::Sums{tree().root(dialect), tree().leases_at(settings.origin, dialect)};
  };
  return {replication.known(), sums, startup.ready(), own_notes()};
}

void Node::Impl::on(PeerUp up) {
  records.track(up.dialect);
  membership.up(up.peer, up.lasting, time.running(), up.dialect);
  names.set_address(up.peer.node, up.address);
  membership.send_first_beacon(up.peer, own_state(), time.running());
  replication.up(up.peer, time.running());
  leases.states().send_all(up.peer);
  ports.up(up.peer, replication.known());
  checks.up(up.peer, up.runs_checks);
  cluster_preservation.send_first_report(up.peer, time.now());
}

void Node::Impl::on(PeerDown down) {
  const model::Origin& peer = down.peer;
  membership.down(peer, down.left, time.running());
  replication.down(peer);
  anti_entropy.down(peer);
  leases.states().down(peer);
  checks.down(peer);
}

void Node::Impl::on(const Probed& probed) {
  probes.ended();
  crashes.receive(probed);
  ports.receive(probed);
}

void Node::Impl::on(PeerMessage received) {
  const auto apply = [&](auto& message) {
    using Message = std::decay_t<decltype(message)>;
    const model::Origin& peer = received.peer;
    if constexpr (std::is_same_v<Message, peer::Beacon>)
      apply_beacon(peer, message);
    else if constexpr (std::is_same_v<Message, peer::Applied>)
      reply(confirmations.receive(peer, message));
    else if constexpr (std::is_same_v<Message, peer::ProbeRequest> || std::is_same_v<Message, peer::ProbeResponse>)
      crashes.receive(peer, message);
    else if constexpr (std::is_same_v<Message, peer::OpenPorts>)
      ports.receive(peer, message);
    else if constexpr (std::is_same_v<Message, peer::CheckNotes>)
      checks.receive(peer, message);
    else if constexpr (std::is_same_v<Message, Renewals>)
      leases.receive(peer, message);
    else if constexpr (std::is_same_v<Message, peer::LeaseStates>)
      leases.states().receive(peer, message);
    else if constexpr (std::is_same_v<Message, peer::Report>)
      names.add(message.addresses), cluster_preservation.receive(peer, std::move(message));
    else if constexpr (std::is_same_v<Message, peer::Release>)
      cluster_preservation.receive(message, time.now());
    else if constexpr (std::is_same_v<Message, Pull> || std::is_same_v<Message, ChunkApplied>)
      replication.receive(peer, message, time.running());
    else if constexpr (std::is_same_v<Message, Changes> || std::is_same_v<Message, StateChunk>)
      replication.receive(peer, std::move(message), time.running());
    else if constexpr (std::is_same_v<Message, peer::DigestAsk> || std::is_same_v<Message, peer::Repair>)
      anti_entropy.receive(peer, message);
    else
      anti_entropy.receive(peer, message, time.running());
  };
  std::visit(apply, received.message);
  update_startup();
}

void Node::Impl::apply_beacon(const model::Origin& peer, const peer::Beacon& beacon) {
  Membership::Member* member = membership.apply(peer, beacon, time.running());
  if (!member) return;
  if (beacon.notes) hear(*beacon.notes);
  replication.compare(*member, time.running());
  // A beacon renews the leases of the peer only if both sides agree which leases these are. If they disagree although
  // all writes of the peer are known here, a third node has just moved a lease, or something is wrong. Renewing them
  // could then keep dead instances for ever.
  const bool complete = replication.known().at(peer) >= member->known.at(peer);
  const bool matches = tree().leases_at(peer, member->dialect) == member->leases || !applies(Rule::lease_sums_match);
  if (complete && matches) {
    if (time.running() - member->confirmed > Membership::silence_max) leases.home_is_back();
    member->confirmed = time.running();
    member->lease_mismatches = 0;
  } else if (complete && ++member->lease_mismatches >= lease_mismatches_max) {
    anti_entropy.compare_soon(peer);
  }
  const bool knows_the_same = member->known_complete && beacon.known_digest == replication.known().digest();
  const bool unlike = knows_the_same && beacon.content != tree().root(member->dialect);
  member->content_mismatches = unlike ? member->content_mismatches + 1 : 0;
  if (member->content_mismatches >= content_mismatches_max) anti_entropy.compare_soon(peer);
}

void Node::Impl::update_startup() {
  update_refill();
  if (startup.ready()) return;
  Startup::View view;
  view.expected = settings.peers;
  view.empty = records.catalog().live() == 0;
  view.refused = settings.refused;
  view.restored = was_restored;
  view.import = settings.import;
  view.progress = time.awake_at(replication.progressed());
  for (const auto& [node, member] : membership.members()) {
    if (!member.linked) continue;
    const bool merged = replication.merged(member.origin);
    ++view.linked;
    view.merged += merged ? 1 : 0;
    view.ready_merged = view.ready_merged || (merged && member.ready);
  }
  startup.advance(view, time.awake());
}

/// Whether this node knows what happened to a home node. If so, the leases of the home node are evaluated one by one.
/// It is known if the home node is reachable, is an earlier boot of this node, shut down and left the list of peers, or
/// was replaced by another node at its address.
SelfPreservation::HomeState Node::Impl::state_of_home(const std::string& home) const {
  using State = SelfPreservation::HomeState;
  const auto is_home = [&](std::uint64_t node) { return model::node_name(node) == home; };
  if (is_home(settings.origin.node)) return State::explained;
  for (const auto& each : names.all())
    if (is_home(each.node) && names.replaced(each.node)) return State::explained;
  for (const auto& [node, member] : membership.members()) {
    if (!is_home(node)) continue;
    if (membership.is_reachable(node, time.running()) || membership.retired(member, settings.peers))
      return State::explained;
    return member.closed_link ? State::ended : State::silent;
  }
  return State::silent;
}

}  // namespace muster::core
