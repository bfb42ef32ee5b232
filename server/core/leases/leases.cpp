#include "server/core/leases/leases.hpp"

#include <algorithm>
#include <utility>

#include "server/core/base/guesses.hpp"
#include "server/core/values/checked_record.hpp"

namespace muster::core {
namespace {

/// A renewal that reached another node in time arrives here up to this much later.
constexpr Monotonic forwarding_delay{150'000};
/// An eviction is not undone if the lease would end within this time anyway.
constexpr Monotonic doubt{1'000'000};
/// After this many renewals in a row through the same other node, the client has moved there. A load balancer that
/// picks one of three nodes at random does this once in 30,000 times.
constexpr std::uint8_t forwards_max = 10;
/// The period grows with the overdue leases, or their review would make an overloaded node fall further behind.
constexpr Monotonic lease_review_period{1'000'000}, lease_review_period_per_lease{20};

Monotonic seconds(std::uint64_t s) {
  return std::chrono::seconds(s);
}

/// Whether muster-sync has copied the instance from another registry.
bool is_copy(const model::PayloadView& view) {
  return std::any_of(view.metadata.begin(), view.metadata.end(),
                     [](const auto& entry) { return entry.first == std::string_view("muster-origin"); });
}

}  // namespace

Leases::Leases(const Settings& settings, const RunningTime& time, TimerWheel& wheel, const Membership& membership,
               Outbox& outbox, Records& records)
    : settings_(settings),
      time_(time),
      wheel_(wheel),
      membership_(membership),
      outbox_(outbox),
      records_(records),
      self_preservation_(settings.self_preservation, wheel, records.catalog().name_hash()),
      states_(time, membership, outbox, records, self_preservation_) {}

// --- leases of which this node is the home

/// Whether a renewal was forwarded, or the lease has moved, or has returned after an eviction.
bool Leases::has_used_other_nodes(const Slot& slot) {
  const Record& record = slot.entry->record;
  return slot.lease.forwards_ > 0 || record.home.version > record.registration->version ||
         (record.tombstone && record.tombstone->evicted);
}

/// Whether this node is isolated, and the client may have failed over to the other side of the partition.
bool Leases::may_renew_elsewhere(const Slot& slot) const {
  if (!absence_.is_isolated() || is_unreachable(slot.entry->record)) return false;
  const NodeChoice choice = slot.scopes.node_choice;
  return choice == NodeChoice::avoids_isolated || slot.port_speaks_for_it() ||
         (choice == NodeChoice::any && (!is_home(slot) || has_used_other_nodes(slot))) || !membership_.all_have_ended();
}

void Leases::renew(Slot& slot, bool is_heartbeat) {
  if (is_checked(slot.entry->record)) return;
  slot.lease.renewed_once_ = is_heartbeat;
  slot.lease.renewed_here_ = time_.monotonic();
  slot.lease.forwarded_by_ = 0;
  if (!is_home(slot)) {
    if (!is_unreachable(slot.entry->record) && forward(slot)) return;  // do not wait for the home to end the finding
    // The client goes on to the other nodes. If it dies there, a new home would void their eviction when the links are
    // back. If it stays, Replica::defend() undoes their eviction.
    if (!membership_.any_linked() && may_renew_elsewhere(slot)) return follow_home(slot);
    set_home(slot, settings_.origin);
  } else if (is_unreachable(slot.entry->record)) {
    set_home(slot, settings_.origin);  // this ends the finding
  } else if (slot.is_overdue() && membership_.linked() < settings_.peers) {
    // Meanwhile the client may have renewed at a node that is cut off. When that node is back, its eviction of this
    // instance must be older than the return of the client.
    set_home(slot, settings_.origin);
  }
  begin_term(slot);
  schedule(slot);
}

/// Restarts the lease at its home node, as if it had been renewed now.
void Leases::begin_term(Slot& slot) {
  self_preservation_.set_home(slot, home_name(slot));
  slot.lease.renewed_ = time_.running();
  slot.lease.renewed_ms_ = time_.wall_ms();
  slot.lease.extended_ = Monotonic{0};
  slot.lease.had_grace_ = false;
  if (!slot.is_overdue()) return;
  self_preservation_.set_failing(slot, false);
  states_.set(slot, LeaseState::ok);
}

Monotonic Leases::end_of(const Slot& slot) const {
  const Monotonic duration = seconds(slot.entry->record.registration->lease.duration_s);
  const bool twice = settings_.lease.doubled && slot.lease.renewed_once_;
  return slot.lease.renewed_ + (twice ? duration * 2 : duration) + slot.lease.extended_;
}

Monotonic Leases::late_at(const Slot& slot) const {
  return slot.lease.renewed_ + late_after(slot.entry->record.registration->lease);
}

void Leases::schedule(Slot& slot) {
  const Monotonic end = end_of(slot);
  wheel_.set(slot, !slot.is_overdue() ? std::min(late_at(slot), end) : end);
}

void Leases::make_late(Slot& slot) {
  if (slot.is_overdue()) return;
  self_preservation_.set_failing(slot, true);
  states_.set(slot, LeaseState::late);
  schedule(slot);
}

void Leases::recall_failure(Slot& slot) {
  if (slot.is_overdue() || is_home(slot)) return make_late(slot);
  const bool has_heard_home = membership_.confirmed(slot.entry->record.home.node) != Monotonic{0};
  if (states_.reported(slot) || (!has_heard_home && !has_renewed_since_start(slot)))
    states_.set_of_other_home(slot, LeaseState::late, is_home_silent(slot));
}

bool Leases::has_expired(Slot& slot) {
  if (!is_home(slot)) return has_expired_at_other_home(slot);
  make_late(slot);
  const Monotonic end = end_of(slot);
  if (time_.running() < end) {
    schedule(slot);
  } else if (membership_.any_linked() && time_.running() < end + forwarding_delay) {
    wheel_.set(slot, end + forwarding_delay);
  } else {
    if (may_renew_elsewhere(slot) || may_have_backed_off(slot))
      self_preservation_.set_home(slot, model::node_name(settings_.origin.node));
    if (self_preservation_.preserve(slot, time_.running(), time_.wall_ms())) {
      states_.set(slot, LeaseState::preserved);
    } else if (may_wait_for_home(slot) && !settings_.lease.doubled && !std::exchange(slot.lease.had_grace_, true) &&
               applies(Guess::two_more_intervals)) {
      slot.lease.extended_ += 2 * seconds(slot.entry->record.registration->lease.interval_s);
      schedule(slot);
    } else {
      return true;
    }
  }
  return false;
}

bool Leases::may_have_backed_off(const Slot& slot) const {
  const Monotonic interval = seconds(slot.entry->record.registration->lease.interval_s);
  return absence_.may_have_delayed(slot.lease.renewed_, interval) && may_wait_for_home(slot) &&
         applies(Guess::backs_off);
}

bool Leases::renewed_in_time(const Slot& slot) const {
  const Monotonic duration = seconds(slot.entry->record.registration->lease.duration_s);
  return time_.monotonic() < slot.lease.renewed_here_ + duration - doubt;
}

bool Leases::has_renewed_lately(const Slot& slot, Monotonic span) const {
  const Monotonic age = time_.monotonic() - absence_.sent_at(slot.lease.renewed_here_);
  return has_renewed_since_start(slot) && age < std::min(span, late_after(slot.entry->record.registration->lease));
}

// --- leases of other home nodes

/// The silence of a home node explains why its leases are late. But if it has restarted or was replaced, the clients
/// would have renewed at another node, so their leases fail like any other. So do those that it reports as overdue.
bool Leases::is_home_silent(const Slot& slot) const {
  if (states_.reported(slot)) return false;
  const model::Origin& home = slot.entry->record.home.node;
  const Membership::Member* member = membership_.find(home);
  const bool may_still_run = member != nullptr && !membership_.retired(*member, settings_.peers);
  return may_still_run || slot.scopes.home == nullptr || slot.scopes.home->silent;
}

/// Whether the instance is hidden for its closed port, and its home node has just returned without reporting the lease
/// as overdue. That node may know less than this one, so its beacons do not make the lease ok again. This ends after
/// one and a half intervals, by when it has found a dead lease late itself.
bool Leases::awaits_report_of_home(const Slot& slot) const {
  if (slot.evidence != Evidence::port_closed && slot.evidence != Evidence::succeeded) return false;
  if (!is_closed(slot.port_state()) || !slot.entry->presumed_dead()) return false;
  const Membership::Member* home = membership_.find(slot.entry->record.home.node);
  return home != nullptr && home->linked && time_.running() - home->confirmed <= Membership::silence_max &&
         !states_.reported(slot) &&
         time_.running() <= home->returned + late_after(slot.entry->record.registration->lease);
}

void Leases::trust_home(Slot& slot) {
  if (awaits_report_of_home(slot) && !is_home(slot)) states_.set_of_other_home(slot, LeaseState::ok);
}

std::string Leases::home_name(const Slot& slot) const {
  return is_home(slot) ? std::string{} : model::node_name(slot.entry->record.home.node.node);
}

bool Leases::is_renewed_at_peer(const Slot& slot) const {
  const Record& record = slot.entry->record;
  const bool is_valid = !slot.is_overdue() || (states_.reported(slot) && !slot.lease_has_run_out());
  const Membership::Member* home = membership_.find(record.home.node);
  // A relayed beacon shows only that the home node runs, and not that it still has this lease. The two nodes do not
  // agree on their leases while a merge is under way, so the last agreement may be some seconds old.
  return is_valid && !is_unreachable(record) && home != nullptr && home->linked &&
         home->leases_agreed >= home->linked_at;
}

void Leases::follow_home(Slot& slot) {
  if (is_checked(slot.entry->record)) return;
  begin_term(slot);
  if (is_home(slot))
    schedule(slot);
  else
    has_expired_at_other_home(slot);  // the lease has not expired: its term has just begun
}

bool Leases::has_expired_at_other_home(Slot& slot) {
  const model::LeaseTerms& lease = slot.entry->record.registration->lease;
  const Monotonic now = time_.running();
  if (const Monotonic confirmed = membership_.confirmed(slot.entry->record.home.node);
      confirmed > slot.lease.renewed_) {
    slot.lease.renewed_ = confirmed;
    slot.lease.extended_ = Monotonic{0};
  }
  const Monotonic late = slot.lease.renewed_ + late_after(lease);
  // One beacon renews all leases of a node. Without a spread, a million leases would be checked at the same moment.
  const Monotonic spread = seconds(lease.interval_s) * static_cast<int>(slot.key_hash % 1024) / 4096;
  const Monotonic end = slot.lease.renewed_ + slot.lease.extended_ +
                        seconds(lease.duration_s + std::uint64_t{2} * lease.interval_s) + spread;
  if (now <= late) {
    if (!states_.reported(slot))
      states_.set_of_other_home(slot, awaits_report_of_home(slot) ? LeaseState::late : LeaseState::ok);
    wheel_.set(slot, late + spread);
    return false;
  }
  if (!slot.is_overdue()) states_.set_of_other_home(slot, LeaseState::late, is_home_silent(slot));
  if (now < end) {
    wheel_.set(slot, std::min(end, now + seconds(lease.interval_s) / 4));
  } else if (self_preservation_.preserve(slot, now, time_.wall_ms())) {
    states_.set_of_other_home(slot, LeaseState::preserved);
  } else if (const Membership::Member* home = membership_.find(slot.entry->record.home.node);
             home != nullptr && home->linked && now < home->linked_at + Membership::time_to_merge) {
    wheel_.set(slot, now + Membership::beacon_period);  // its beacons renew leases only once the two have merged
  } else {
    return true;
  }
  return false;
}

/// A preservation that is ending evicts its leases in batches, which this must not overtake.
bool Leases::has_outlasted_preservations(const Slot& slot) const {
  if (slot.scopes.preserving == nullptr || slot.scopes.preserving->ending) return false;
  const SelfPreservationSettings& rules = settings_.self_preservation;
  const model::LeaseTerms& lease = slot.entry->record.registration->lease;
  const Monotonic longest_term = 2 * seconds(std::uint64_t{lease.duration_s} + lease.interval_s);
  return time_.running() - slot.lease.renewed_ >
         longest_term + 2 * std::max(rules.preserve_max_infrastructure, rules.preserve_max_service);
}

/// Renews the overdue leases of home nodes that send beacons again, and ends those that were preserved for too long.
void Leases::review_overdue(std::vector<SelfPreservation::Eviction>& expired) {
  if (time_.running() < next_review_) return;
  const std::vector<Slot*> overdue = records_.catalog().overdue();
  next_review_ = time_.running() + std::max(lease_review_period, lease_review_period_per_lease * std::ssize(overdue));
  for (Slot* slot : overdue) {
    if (is_checked(slot->entry->record)) continue;
    if (slot->scopes.home_silent && !is_home(*slot) && !is_home_silent(*slot)) self_preservation_.end_excuse(*slot);
    if (!is_home(*slot) && membership_.confirmed(slot->entry->record.home.node) > slot->lease.renewed_) {
      self_preservation_.stop_preserving(*slot);
      if (has_expired_at_other_home(*slot)) expired.push_back({slot, Cause::expired, {}});
    } else if (has_outlasted_preservations(*slot)) {
      self_preservation_.stop_preserving(*slot);
      expired.push_back({slot, Cause::preservation_expired, {}});
    }
  }
}

/// Forwards a renewal to the home node. Returns false if the home node is silent, or was an earlier boot.
bool Leases::forward(Slot& slot) {
  const model::Origin& home = slot.entry->record.home.node;
  const Monotonic now = time_.running();
  if (!membership_.linked(home) || now - membership_.confirmed(home) > Membership::silence_max) return false;
  to_forward_[home].emplace_back(slot.key(), now);
  slot.lease.renewed_ = now;
  slot.lease.renewed_ms_ = time_.wall_ms();
  return true;
}

void Leases::notify_home(const Slot& slot) {
  const model::Origin& home = slot.entry->record.home.node;
  if (!is_home(slot) && renewed_in_time(slot) && membership_.linked(home))
    to_forward_[home].emplace_back(slot.key(), time_.running_at(absence_.sent_at(slot.lease.renewed_here_)));
}

void Leases::send() {
  for (auto& [home, renewed] : to_forward_) {
    for (auto& [key, at] : renewed) at = time_.running() - at;
    if (!membership_.linked(home)) continue;
    for (auto& part : in_parts(renewed)) outbox_.send(home, Renewals{std::move(part)});
  }
  to_forward_.clear();
}

/// A peer that was away may forward a renewal from before the instance was found unreachable.
bool Leases::is_older_than_crash(const Slot& slot, Monotonic renewal_age) const {
  if (!is_unreachable(slot.entry->record) || renewal_age <= doubt) return false;
  const WallMs renewed_ms =
      static_cast<WallMs>(records_.clock().now_ms(time_.trusted().ms())) - renewal_age.count() / 1000;
  return renewed_ms < static_cast<WallMs>(time_of(slot.entry->record.unreachable->version));
}

void Leases::receive(const model::Origin& peer, const Renewals& message) {
  for (const auto& [key, age] : message.renewed) {
    Slot* slot = records_.find(key);
    if (!slot || !slot->live || !is_home(*slot) || is_checked(slot->entry->record)) continue;
    const Monotonic at = time_.running() - age;
    if (at <= slot->lease.renewed_ || is_older_than_crash(*slot, age)) continue;
    const unsigned forwards = slot->lease.forwarded_by_ == peer.node ? slot->lease.forwards_ + 1U : 1U;
    renew(*slot, /*is_heartbeat=*/true);
    slot->lease.renewed_ = at;
    slot->lease.renewed_here_ = time_.monotonic() - age;
    slot->lease.forwarded_by_ = peer.node;
    slot->lease.forwards_ = static_cast<std::uint8_t>(std::min<unsigned>(forwards, forwards_max));
    if (forwards < forwards_max || !membership_.linked(peer)) {
      schedule(*slot);
    } else {
      // The client has moved there. Only the home node can notice this, since the others see only some renewals.
      set_home(*slot, peer);
      follow_home(*slot);
    }
  }
}

void Leases::set_home(Slot& slot, const model::Origin& home) {
  Record record = slot.entry->record;
  const bool was_unreachable = is_unreachable(record);
  core::set_home(record, {records_.next_version(record), home});
  if (was_unreachable)
    records_.modify(slot, std::move(record), Cause::reachable_again);
  else
    records_.replace_quietly(slot, std::move(record));
}

// --- self-preservation

void Leases::update_scopes(Slot& slot, const Record* before) {
  const Record& record = slot.entry->record;
  if (is_checked(record)) return;
  if (before && before->registration->payload == record.registration->payload &&
      before->metadata_overrides == record.metadata_overrides)
    return;
  thread_local model::PayloadView view;  // reuses its memory, because this runs at every new payload
  model::unpack(*record.registration->payload, view);
  const std::string_view zone = zone_of(record, view);
  const bool copy = is_copy(view);
  if (before && slot.scopes.all && slot.scopes.node_choice == view.node_choice &&
      copy == (slot.scopes.service == nullptr) &&
      zone == (slot.scopes.zone ? std::string_view(slot.scopes.zone->name) : std::string_view()) &&
      (model::begin_alike(*before->registration->payload, *record.registration->payload) ||
       model::addresses_in(*before->registration->payload).address == view.address))
    return;
  const bool home_silent = slot.scopes.failing && slot.scopes.home_silent;
  if (slot.scopes.all) self_preservation_.leave(slot);
  if (copy)
    self_preservation_.join_as_copy(slot, view.node_choice);
  else
    self_preservation_.join(slot, view.address, zone, view.node_choice);
  self_preservation_.set_home(slot, home_name(slot));
  if (slot.is_overdue()) self_preservation_.set_failing(slot, true, home_silent);
}

SelfPreservation::Progress Leases::pass_time(bool is_merging) {
  std::vector<SelfPreservation::Eviction> expired;
  absence_.pass_time(is_merging);
  self_preservation_.set_isolated(absence_.is_isolated());
  self_preservation_.set_alone(membership_.announces_isolation());
  review_overdue(expired);
  auto progress = self_preservation_.advance(time_.running(), time_.wall_ms());
  for (Slot* slot : std::exchange(progress.recovered, {})) {
    // The other leases of a recovering scope may be about to renew as well, so each gets one more lease.
    if (applies(Guess::term_after_recovery)) slot->lease.extended_ = time_.running() - slot->lease.renewed_;
    if (is_home(*slot)) {
      self_preservation_.set_home(*slot, {});
      states_.set(*slot, LeaseState::late);
      schedule(*slot);
    } else {
      states_.set_of_other_home(*slot, LeaseState::late);
      has_expired_at_other_home(*slot);  // the lease has not expired: its term has just begun
    }
  }
  progress.evict.insert(progress.evict.begin(), expired.begin(), expired.end());
  return progress;
}

void Leases::release(Slot& slot) {
  states_.drop(slot);
  forget(slot);
  slot.unlink();
  records_.set_lease_state(slot, LeaseState::ok, Circumstance::judged_anew);
  slot.lease.renewed_ = time_.running();
  slot.lease.renewed_ms_ = time_.wall_ms();
  slot.lease.renewed_here_ = never;
  slot.lease.had_grace_ = false;
}

Monotonic Leases::end(Slot& slot, Cause cause) {
  self_preservation_.stop_preserving(slot);
  states_.drop(slot);
  if (cause == Cause::expired && slot.scopes.failing) return seconds(slot.entry->record.registration->lease.duration_s);
  self_preservation_.leave(slot);
  return Monotonic{0};
}

bool Leases::forget(Slot& slot) {
  if (!slot.scopes.all) return false;
  self_preservation_.leave(slot);
  return true;
}

}  // namespace muster::core
