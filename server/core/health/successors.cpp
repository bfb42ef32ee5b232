#include "server/core/health/successors.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <set>
#include <utility>

#include "server/core/base/guesses.hpp"
#include "server/core/health/successor_rules.hpp"

namespace muster::core {
namespace {

// These keep the work within a small share of a core.
constexpr Monotonic pause_per_unheard_lease{5}, pause_per_succeeded_instance{50};
constexpr std::size_t examined_per_tick_max = 2'000;

}  // namespace

void Successors::pass_time() {
  for (std::size_t examined = 0; examined < examined_per_tick_max; ++examined) {
    const auto endpoint = records_.take_changed_endpoint();
    if (!endpoint) break;
    const std::vector<Slot*> slots = catalog_.ports().at(*endpoint);
    examine(slots);
    examined += slots.size();
  }
  if (time_.running() < next_review_) return;
  next_review_ = time_.running() + pause_per_unheard_lease * static_cast<int>(unheard_.size());
  for (auto place = unheard_.begin(); place != unheard_.end();) {
    Slot* slot = catalog_.find_live(place->first);
    place = slot != nullptr && review_lease(*slot, place->second) ? std::next(place) : unheard_.erase(place);
  }
  for (auto place = succeeded_.begin(); place != succeeded_.end();) {
    review_succeeded(place->second);
    next_review_ += pause_per_succeeded_instance * static_cast<int>(place->second.size());
    place = place->second.empty() ? succeeded_.erase(place) : std::next(place);
  }
}

void Successors::examine(const std::vector<Slot*>& at_one_port) {
  WallMs newest_ms = 0;
  for (Slot* slot : at_one_port) {
    if (at_one_port.size() > 1) write_own_address(*slot);
    if (has_own_address(slot->entry->record)) newest_ms = std::max(newest_ms, appeared_ms(slot->entry->record));
  }
  for (const Slot* slot : at_one_port) {
    const Record& record = slot->entry->record;
    const auto failure = last_failure(record);
    if (is_checked(record)) {
      const bool may_have_successor = failure && newest_ms >= failure->began_ms;
      if (const Slot* successor = may_have_successor ? find_successor(catalog_.ports(), *slot) : nullptr)
        succeeded_[*slot->service->name][slot->key_hash] = successor->key_hash;
    } else if (const bool has_newcomer = has_own_address(record) && newest_ms > last_heard_ms(record);
               has_newcomer || failure) {
      await_heartbeat(*slot, has_newcomer ? newest_ms : 0, failure ? failure->began_ms : 0);
    }
  }
}

/// The home node has seen where the instance calls from, and has told the others with the permission to probe it.
void Successors::write_own_address(Slot& slot) {
  const Record& before = slot.entry->record;
  if (is_checked(before) || !slot.port.is_at_own_address() || has_own_address(before)) return;
  records_.write_quietly(slot,
                         [&](Record& changed, const Version& version) { set_own_address(changed, true, version); });
}

// --- leases

void Successors::await_heartbeat(const Slot& slot, WallMs newcomer_ms, WallMs failed_ms) {
  Unheard& unheard = unheard_[slot.key_hash];
  newcomer_ms = std::max(newcomer_ms, unheard.newcomer_ms);
  if (std::max(newcomer_ms, failed_ms) > unheard.since_ms)
    unheard = {std::max(newcomer_ms, failed_ms), 0, time_.monotonic()};
  unheard.newcomer_ms = newcomer_ms;
}

/// Returns false once the record shows the awaited heartbeat.
bool Successors::review_lease(Slot& slot, const Unheard& unheard) {
  if (is_checked(slot.entry->record) || last_heard_ms(slot.entry->record) >= unheard.since_ms) return false;
  if (has_renewed(slot, unheard)) {
    records_.write_quietly(
        slot, [&](Record& changed, const Version& version) { set_heard(changed, unheard.since_ms, version); });
    return false;
  }
  if (slot.lease_is_succeeded && !leases_.is_home(slot)) leases_.recall_failure(slot);
  judge_lease(slot);
  return true;
}

/// Only the home node sees heartbeats. It notes them in the record for the others.
bool Successors::has_renewed(const Slot& slot, const Unheard& unheard) const {
  if (!leases_.is_home(slot) || !leases_.has_renewed_since_start(slot)) return false;
  const WallMs renewed_ms = time_.wall_ms() - (time_.monotonic() - slot.lease.renewed_here()).count() / 1000;
  // The last comparison holds even if the newcomer's node has a clock that is ahead.
  return renewed_ms >= unheard.since_ms || slot.lease.renewed_here() > unheard.known_at;
}

void Successors::judge_lease(Slot& slot) {
  if (!slot.is_overdue() || slot.lease_is_succeeded) return;
  const auto note = [&](Failure failure) {
    records_.write_quietly(slot, [&](Record& changed, const Version& version) {
      if (!has_own_address(changed)) set_own_address(changed, true, version);
      field::failure.set(changed, version, failure);
    });
  };
  if (!slot.lease_has_failed && !would_hear_heartbeats(slot)) {
    if (slot.port.is_at_own_address() && (is_closed(slot.port_state()) || slot.findings.was_found_dead()))
      note({.began_ms = std::max(time_.wall_ms(), last_heard_ms(slot.entry->record) + 1)});
    return;
  }
  // One that is hidden already must not return with the port of its successor.
  if (time_.running() < leases_.end_of(slot) && !slot.entry->presumed_dead()) return;
  if (const auto place = unheard_.find(slot.key_hash); place != unheard_.end() &&
                                                       place->second.newcomer_ms > last_heard_ms(slot.entry->record) &&
                                                       applies(Guess::successor))
    note({place->second.newcomer_ms, place->second.newcomer_ms});
}

/// While the home node runs, it judges for itself.
bool Successors::would_hear_heartbeats(const Slot& slot) const {
  if (membership_.announces_isolation() && !membership_.all_have_ended()) return false;
  if (leases_.is_home(slot)) return true;
  const Membership::Member* home = membership_.find(slot.entry->record.home.node);
  return (slot.scopes.home == nullptr || !slot.scopes.home->silent) &&
         (home == nullptr || !membership_.is_reachable(home->origin.node, time_.running()));
}

// --- checks

void Successors::review_succeeded(SuccessorsByInstance& of_one_service) {
  std::vector<Slot*> older_ones;
  for (auto place = of_one_service.begin(); place != of_one_service.end();) {
    Slot* slot = catalog_.find_live(place->first);
    const Slot* successor = nullptr;
    if (slot != nullptr && is_checked(slot->entry->record)) {
      const Record& record = slot->entry->record;
      successor = catalog_.find_live(place->second);
      if (successor == nullptr || !share_endpoint(endpoints_of(record), endpoints_of(successor->entry->record)) ||
          !is_successor(*successor->entry, *slot->entry))
        successor = find_successor(catalog_.ports(), *slot);
      if (successor == nullptr) checks_.set_succession(*slot, Succession::none);
    }
    if (successor == nullptr) {
      place = of_one_service.erase(place);
    } else {
      (place++)->second = successor->key_hash;
      older_ones.push_back(slot);
    }
  }
  if (older_ones.empty()) return;
  const auto serves = [](const Slot* slot) { return slot->entry->visible == Status::up && !slot->is_overdue(); };
  const bool hides = settings_.checks.hide_succeeded && applies(Guess::checked_successor) &&
                     census_.has_others_serving(*older_ones[0]->service,
                                                static_cast<std::size_t>(std::ranges::count_if(older_ones, serves)));
  for (Slot* slot : older_ones) {
    // 0.7.0 may have left such an instance UP, and an upgrade must not take that out of service.
    const Record& successor = catalog_.find_live(of_one_service.at(slot->key_hash))->entry->record;
    const bool may_hide = field::service_appeared.in(successor).version || is_unreachable(slot->entry->record);
    checks_.set_succession(*slot, hides && may_hide ? Succession::hides : Succession::warns);
  }
}

void Successors::heard_from(Slot& slot) {
  if (slot.entry->succession == Succession::none) return;
  records_.write_quietly(
      slot, [&](Record& changed, const Version& version) { set_heard(changed, time_.wall_ms(), version); });
}

void Successors::keep_last_instances() {
  if (succeeded_.empty()) return;
  std::set<std::string> services;
  for (const Change& change : records_.changes())
    if (change.old_status == Status::up && change.new_status != Status::up) services.insert(*change.entry->service);
  for (const std::string& service : services)
    if (const auto place = succeeded_.find(service);
        place != succeeded_.end() && catalog_.find_service(service)->up() == 0)
      review_succeeded(place->second);
}

// --- for operators

const Slot* Successors::of(const Slot& slot) const {
  // A lease that renews has a newer neighbour only until its next heartbeat.
  const bool matters = is_checked(slot.entry->record) || slot.lease_is_succeeded || is_unreachable(slot.entry->record);
  return matters ? find_successor(catalog_.ports(), slot) : nullptr;
}

void Successors::add_troubled_services(TroubledServices& out) const {
  std::set<std::string> names;
  for (const auto& [service, older_ones] : succeeded_) {
    for (const auto& [instance_hash, successor_hash] : older_ones) {
      const Slot* slot = catalog_.find_live(instance_hash);
      const Slot* successor = catalog_.find_live(successor_hash);
      if (slot == nullptr || successor == nullptr) continue;
      names.insert(service);
      out.suspected.push_back({slot->key(), successor->key()});
    }
  }
  for (const Slot* slot : catalog_.overdue())
    if (slot->lease_is_succeeded && slot->service->up() == 0) names.insert(*slot->service->name);
  out.address_taken.assign(names.begin(), names.end());
}

}  // namespace muster::core
