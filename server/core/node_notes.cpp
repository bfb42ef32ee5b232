#include <algorithm>
#include <variant>

#include "server/core/node_impl.hpp"

// What nodes tell each other in the notes of their beacons: the time, and whether the cluster has lost its data.
namespace muster::core {

peer::BeaconNotes Node::Impl::own_notes() const {
  return {time.trusted().report_s(), refill.phase(), refill.seconds_left(time.running())};
}

void Node::Impl::hear(const peer::BeaconNotes& notes) {
  time.trusted().hear(notes.wall_s);
  refill.hear(notes, time.running());
}

// --- clocks

/// Whether a member runs 0.2.0 or earlier.
bool Node::Impl::has_member_without_notes() const {
  return std::ranges::any_of(membership.members(),
                             [](const auto& item) { return item.second.refill && !item.second.sends_notes; });
}

void Node::Impl::follow_clock() {
  records.clock().pass_time(time.trusted().ms(), time.monotonic());
  if (!has_member_without_notes()) records.clock().keep_lead();
  overrides.follow_clock();
}

// --- a start without data

void Node::Impl::update_refill() {
  if (refill.phase() == RefillPhase::complete) return;
  const auto gave_all = [this](const auto& item) {
    const Membership::Member& member = item.second;
    return member.linked && member.refill == RefillPhase::complete && replication.merged(member.origin);
  };
  if (was_restored || settings.import == Import::done || std::ranges::any_of(membership.members(), gave_all))
    return refill.complete();
  refill.pass_time(records.catalog().live() == 0, time.running());
}

/// Another registry also passes on heartbeats of instances that this cluster never had, so these are no sign. Nor is a
/// heartbeat while a node is silent, since the instance may have registered there.
void Node::Impl::watch_for_earlier_life(const Command& command, const Outcome& outcome) {
  const RefillPhase before = refill.phase();
  const auto renewed = [this](const Key& key, Result result) {
    if (result != Result::unknown_instance || via_gateway || records.find(key)) return;
    const auto is_heard = [this](const auto& member) { return membership.is_reachable(member.first, time.running()); };
    if (refill.phase() == RefillPhase::refilling || std::ranges::all_of(membership.members(), is_heard))
      refill.unknown_heartbeat(key, time.running());
  };
  if (const auto* one = std::get_if<Renew>(&command)) {
    if (!one->from_server) renewed(one->key, outcome.result);
  } else if (const auto* many = std::get_if<RenewMany>(&command)) {
    for (std::size_t i = 0; i < outcome.items.size(); ++i) renewed(many->keys[i], outcome.items[i]);
  } else if (const auto* registration = std::get_if<Register>(&command); registration && outcome.state.entry) {
    refill.registered(registration->key, outcome.state.entry->record.registration->lease.interval_s);
  }
  announce_refill(before);
}

void Node::Impl::on(Reader reader) {
  const RefillPhase before = refill.phase();
  reader == Reader::got_instances ? refill.gave_list() : refill.sign(time.running());
  announce_refill(before);
}

/// Peers must know before the client asks one of them.
void Node::Impl::announce_refill(RefillPhase before) {
  if (refill.phase() == before) return;
  for (const auto& [node, member] : membership.members())
    if (member.linked) membership.send_first_beacon(member.origin, own_state(), time.running());
}

RefillView Node::refill() const {
  return {impl_->refill.phase(), impl_->refill.may_lack(impl_->time.running()), impl_->records.catalog().live() == 0,
          impl_->settings.peers == 0 && !impl_->membership.any_linked()};
}

WallMs Node::trusted_ms() const {
  return impl_->time.trusted().ms();
}

}  // namespace muster::core
