#include "server/core/node/beacons.hpp"

#include "server/core/base/rules.hpp"

namespace muster::core {
namespace {

constexpr unsigned lease_mismatches_max = 4;  ///< beacons in a row; fewer are changes on their way
constexpr unsigned content_mismatches_max = 2;

}  // namespace

OwnState Beacons::own_state() const {
  const ContentTree& tree = records_.catalog().tree();
  return {replication_.known(), tree.root(), tree.leases_at(settings_.origin), startup_.ready(), own_notes()};
}

void Beacons::apply_beacon(const model::Origin& peer, const peer::Beacon& beacon) {
  Membership::Member* member = membership_.apply(peer, beacon, time_.running());
  if (!member) return;
  if (beacon.notes) hear(*beacon.notes);
  replication_.compare(*member, time_.running());
  // A beacon renews the leases of the peer only if both sides agree which leases these are. If they disagree although
  // all writes of the peer are known here, a third node has just moved a lease, or something is wrong. Renewing them
  // could then keep dead instances for ever.
  const bool complete = replication_.known().at(peer) >= member->known.at(peer);
  const bool matches = records_.catalog().tree().leases_at(peer) == member->leases || !applies(Rule::lease_sums_match);
  if (complete && matches) {
    if (time_.running() - member->confirmed > Membership::silence_max) {
      member->returned = time_.running();
      leases_.home_is_back();
    }
    member->confirmed = member->leases_agreed = time_.running();
    member->lease_mismatches = 0;
  } else if (complete && ++member->lease_mismatches >= lease_mismatches_max) {
    anti_entropy_.compare_soon(peer);
  }
  const bool knows_the_same = member->known_complete && beacon.known_digest == replication_.known().digest();
  const bool unlike = knows_the_same && beacon.content != records_.catalog().tree().root();
  member->content_mismatches = unlike ? member->content_mismatches + 1 : 0;
  if (member->content_mismatches >= content_mismatches_max) anti_entropy_.compare_soon(peer);
}

void Beacons::announce_refill(RefillPhase before) {
  if (refill_.phase() == before) return;
  for (const auto& [node, member] : membership_.members())
    if (member.linked) membership_.send_first_beacon(member.origin, own_state(), time_.running());
}

peer::BeaconNotes Beacons::own_notes() const {
  return {time_.trusted().report_s(), refill_.phase(), refill_.seconds_left(time_.running())};
}

void Beacons::hear(const peer::BeaconNotes& notes) {
  time_.trusted().hear(notes.wall_s);
  refill_.hear(notes, time_.running());
}

}  // namespace muster::core
