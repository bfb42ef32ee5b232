#include "server/core/node/readiness.hpp"

#include <algorithm>
#include <cstddef>
#include <variant>

namespace muster::core {

void Readiness::update_startup() {
  update_refill();
  if (startup_.ready()) return;
  Startup::View view;
  view.expected = settings_.peers;
  view.refused = settings_.refused;
  view.restored = was_restored_ && !started_empty_;
  view.import = settings_.import;
  view.progress = time_.awake_at(replication_.progressed());
  for (const auto& [node, member] : membership_.members()) {
    if (!member.linked) continue;
    const bool merged = replication_.merged(member.origin);
    ++view.linked;
    view.merged += merged ? 1 : 0;
    view.ready_merged = view.ready_merged || (merged && member.ready);
  }
  view.empty =
      records_.catalog().live() == 0 || (!has_stored_instances_ && view.merged == 0 && view.import != Import::done);
  startup_.advance(view, time_.awake());
}

void Readiness::detect_lost_data(const Command& command, const Outcome& outcome, bool via_gateway) {
  const RefillPhase before = refill_.phase();
  const auto renewed = [&](const Key& key, Result result) {
    if (result != Result::unknown_instance || via_gateway || records_.find(key)) return;
    if (settings_.import == Import::done) return;  // the instance may come from the other registry
    const auto is_heard = [this](const auto& member) {
      return membership_.is_reachable(member.first, time_.running());
    };
    if (refill_.phase() == RefillPhase::refilling || std::ranges::all_of(membership_.members(), is_heard))
      refill_.unknown_heartbeat(key, time_.running());
  };
  if (const auto* one = std::get_if<Renew>(&command)) {
    if (!one->from_server) renewed(one->key, outcome.result);
  } else if (const auto* many = std::get_if<RenewMany>(&command)) {
    for (std::size_t i = 0; i < outcome.items.size(); ++i) renewed(many->keys[i], outcome.items[i]);
  } else if (const auto* registration = std::get_if<Register>(&command); registration && outcome.state.entry) {
    refill_.registered(registration->key, outcome.state.entry->record.registration->lease.interval_s);
  }
  beacons_.announce_refill(before);
}

void Readiness::notice(Reader reader) {
  const RefillPhase before = refill_.phase();
  reader == Reader::got_instances ? refill_.gave_list() : refill_.earlier_client(time_.running());
  beacons_.announce_refill(before);
}

void Readiness::update_refill() {
  if (refill_.phase() == RefillPhase::complete) return;
  const auto gave_all = [this](const auto& item) {
    const Membership::Member& member = item.second;
    return member.linked && member.refill == RefillPhase::complete && replication_.merged(member.origin);
  };
  if (was_restored_ || settings_.import == Import::done || std::ranges::any_of(membership_.members(), gave_all))
    return refill_.complete();
  refill_.pass_time(records_.catalog().live() == 0, time_.running());
}

}  // namespace muster::core
