#include "server/core/health/successors.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <limits>
#include <utility>

#include <xxhash.h>

#include "server/core/values/failure_notes.hpp"

namespace muster::core {
namespace {

/// A service of up to this size is searched for instances that WatchedEndpoints does not have.
constexpr std::size_t instances_to_compare = 1'000;
/// A registration at another node may seem this much earlier than it was.
constexpr WallMs clocks_differ_ms = 250;
/// A registration that arrives later has waited for a link. This node may then have been blind, and misjudge the port.
constexpr WallMs arrival_max_ms = 2'000;
constexpr Monotonic succession_pause_min{100'000}, succession_pause_per_instance{50};
constexpr std::size_t examined_per_review = 16;
constexpr std::size_t arrivals_max = 1'000;
constexpr WallMs arrival_memory_ms = 120'000;
/// So many services at one port are behind a balancer.
constexpr std::size_t services_of_balancer = 3;
/// A note outlasts a restart of the successor, during which the failed instance may pass.
constexpr std::chrono::minutes note_memory{5};
constexpr Monotonic search_pause_min{2'000'000}, search_pause_per_instance{100};

WallMs appeared_ms(const Slot& slot) {
  const Times& times = slot.entry->times;
  return times.up_since_ms == 0 ? times.registered_ms : std::min(times.registered_ms, times.up_since_ms);
}

std::uint64_t hash_of_service(const Entry& entry) {
  return XXH3_64bits(entry.service->data(), entry.service->size());
}

bool is_noted_successor(const Slot& successor, const Slot& of) {
  return std::ranges::count(noted_successors(of.entry->record), successor.key_hash) > 0;
}

/// With a full note, there may be more companions than it names.
bool is_noted_companion(const Entry& companion, const Slot& of) {
  const std::vector<std::uint64_t> companions = noted_companions(of.entry->record);
  return companions.size() >= noted_hashes_max || std::ranges::count(companions, hash_of_service(companion)) > 0;
}

}  // namespace

bool Successors::is_healthy(const Slot& slot) {
  const Record& record = slot.entry->record;
  return slot.lease == LeaseState::ok && record.registration->reported != Status::down &&
         (!is_unreachable(record) || awaits_first_check(record));
}

void Successors::written(Slot& slot, const Record* before) {
  const Record& record = slot.entry->record;
  if (is_checked(record)) watched_.add(slot);
  if (watched_.empty()) return;
  if (slot.evidence.has_successor && !has_noted_successors(record)) set(slot, false);
  if (before != nullptr && before->registration->payload == record.registration->payload) return;
  for (const std::uint64_t endpoint : endpoints_of(record)) {
    WatchedEndpoints::Newcomer* newcomer = watched_.newcomer_at(endpoint);
    if (newcomer == nullptr || (before != nullptr && share_endpoint(endpoints_of(*before), {endpoint}))) continue;
    *newcomer = {slot.key_hash, slot.entry->times.registered_ms};
    const Arrival arrival{slot.key_hash, endpoint, time_.wall_ms()};
    if (has_just_appeared(slot, before != nullptr) && !judge(arrival, /*is_first_look=*/true) &&
        arrivals_.size() < arrivals_max)
      arrivals_.push_back(arrival);
  }
}

bool Successors::has_just_appeared(const Slot& slot, bool was_live) const {
  if (slot.entry->record.registration->version.origin == records_.self()) return true;
  const WallMs since_ms = was_live ? slot.entry->times.registered_ms : appeared_ms(slot);
  return ready_ && std::abs(time_.wall_ms() - since_ms) < arrival_max_ms;
}

bool Successors::may_have_lost_port(const Slot& slot) const {
  if (slot.evidence.has_successor) return true;
  if (is_checked(slot.entry->record))
    return earlier_releases_.empty() && (has_noted_successors(slot.entry->record) || checks_.may_have_lost_port(slot));
  return slot.evidence.was_closed || is_unreachable(slot.entry->record);
}

/// Notes the newcomer in the instances that it follows. Returns false if that is still open for one of them.
bool Successors::judge(const Arrival& arrival, bool is_first_look) {
  const Slot* newcomer = records_.catalog().find_live(arrival.key_hash);
  if (newcomer == nullptr) return true;
  // Once the newcomer serves, a later failure at its port is that of both.
  const Record& news = newcomer->entry->record;
  const bool may_serve = is_checked(news) ? !is_unreachable(news) || checks_.last(*newcomer).result.is_answer()
                                          : news.registration->reported == Status::up;
  if (may_serve && !is_first_look) return true;
  std::vector<Slot*> failed;
  std::vector<const Slot*> sharers;  // each shows that the port is shared, if it was there with the failed one
  std::set<const Service*> services;
  bool is_decided = true;
  for (Slot* slot : watched_.at(arrival.endpoint)) {
    if (slot == newcomer) continue;
    const Record& record = slot->entry->record;
    const bool awaits_pass = is_checked(record) && checks_.is_run(*slot) && slot->renewed_ms < arrival.at_ms;
    if (!has_noted_successors(record)) services.insert(slot->service);
    if (may_have_lost_port(*slot)) {
      if (is_first_look || (awaits_pass && !has_noted_successors(record))) failed.push_back(slot);
    } else if (slot->entry->visible == Status::up) {
      if (slot->lease == LeaseState::ok) sharers.push_back(slot);
      is_decided = is_decided && !awaits_pass;
    }
  }
  if (sharers.size() > noted_hashes_max || services.size() >= services_of_balancer) return true;
  if (failed.empty()) return is_decided;
  for (const Slot* twin : twins_of(*newcomer)) sharers.push_back(twin);
  for (Slot* slot : failed)
    if (!is_noted_companion(*newcomer->entry, *slot) &&
        (has_noted_successors(slot->entry->record) ||
         std::ranges::none_of(sharers, [&](const Slot* other) { return were_side_by_side(*slot, *other); })))
      add(*slot, *newcomer);
  return is_decided;
}

bool Successors::were_side_by_side(const Slot& a, const Slot& b) const {
  const auto healthy_until_ms = [this](const Slot& slot) -> WallMs {
    if (is_healthy(slot) && !has_noted_successors(slot.entry->record)) return time_.wall_ms();
    if (is_checked(slot.entry->record)) return slot.renewed_ms + checks_.interval(slot).count() / 1000;
    return (WallMs{slot.lease_since_s} + 1) * 1000;
  };
  return &a != &b && !is_noted_successor(a, b) && !is_noted_successor(b, a) && appeared_ms(a) <= healthy_until_ms(b) &&
         appeared_ms(b) <= healthy_until_ms(a);
}

/// If an instance is lost with its home node, its address may be taken before any node probes it. Both instances must
/// call from that address, so it is no balancer's.
void Successors::search_after_lost_node() {
  const Catalog& catalog = records_.catalog();
  next_search_ =
      time_.running() + std::max(search_pause_min, search_pause_per_instance * static_cast<int>(catalog.live()));
  const auto lost_ms = [this](const Slot& slot) {
    const bool is_lost = slot.lease != LeaseState::ok && slot.scopes.home_silent && slot.evidence.own_address &&
                         slot.evidence.speaks_for_instance() && time_.running() >= leases_.end_of(slot);
    return is_lost ? time_.wall_ms() - (time_.running() - slot.renewed - Membership::beacon_period).count() / 1000
                   : std::numeric_limits<WallMs>::max();
  };
  WallMs earliest_ms = time_.wall_ms();
  for (const Slot* slot : catalog.overdue()) earliest_ms = std::min(earliest_ms, lost_ms(*slot));
  if (earliest_ms == time_.wall_ms()) return;
  const auto is_new = [&](const Slot& slot) {
    return slot.live && slot.evidence.own_address && appeared_ms(slot) > earliest_ms;
  };
  for (const Slot* newcomer : catalog.slots_where(is_new))
    for (const std::uint64_t endpoint : endpoints_of(newcomer->entry->record))
      for (Slot* slot : watched_.at(endpoint))
        if (is_healthy(*newcomer) && appeared_ms(*newcomer) > lost_ms(*slot)) add(*slot, *newcomer);
}

/// The other instances of the same service at the same address and port.
std::vector<const Slot*> Successors::twins_of(const Slot& slot) const {
  std::vector<const Slot*> out;
  if (slot.service->size > instances_to_compare) return out;
  const Endpoints endpoints = endpoints_of(slot.entry->record);
  records_.catalog().service_view(*slot.service->name)->for_each([&](const EntryPtr& entry) {
    if (entry->id != slot.entry->id && share_endpoint(endpoints, endpoints_of(entry->record)))
      out.push_back(records_.catalog().find(*entry->service, entry->id));
  });
  return out;
}

/// Only checked instances need the note: nothing but a check speaks for them when their process is back.
void Successors::removed(const Entry& entry, bool was_healthy) {
  if (watched_.empty() || has_noted_successors(entry.record)) return;
  for (const std::uint64_t endpoint : endpoints_of(entry.record)) {
    for (Slot* slot : watched_.at(endpoint)) {
      const Record& before = slot->entry->record;
      if (!is_checked(before) || has_noted_successors(before) || is_noted_companion(entry, *slot) ||
          (!was_healthy && is_healthy(*slot)))
        continue;
      std::vector<std::uint64_t> companions = noted_companions(before);
      companions.push_back(hash_of_service(entry));
      Record changed = before;
      note_companions(changed, companions, records_.next_version(changed));
      records_.replace_quietly(*slot, std::move(changed));
    }
  }
}

void Successors::heard_from(Slot& slot) {
  checks_.heard_from(slot);
  if (has_noted_successors(slot.entry->record)) write(slot, {});
  set(slot, false);
  if (successions_.erase(slot.key_hash) == 0) return;
  // It has taken its address back, so it may be the successor now.
  for (const std::uint64_t endpoint : endpoints_of(slot.entry->record))
    judge({slot.key_hash, endpoint, time_.wall_ms()}, /*is_first_look=*/true);
}

/// A successor has registered after this instance last renewed. One process may register several services on one port.
/// So an instance of another service counts only if it appeared there after the connection of this one was closed.
const Slot* Successors::find_after_closed_connection(Slot& slot) {
  const Catalog& catalog = records_.catalog();
  const Endpoints endpoints = endpoints_of(slot.entry->record);
  const Slot* found = nullptr;
  const auto consider = [&](const Slot* other) {
    if (other != nullptr && other != &slot && is_healthy(*other) &&
        share_endpoint(endpoints, endpoints_of(other->entry->record)))
      found = other;
  };
  const WallMs closed_ms = time_.wall_ms() - (static_cast<std::uint32_t>(time_.wall_ms()) - slot.port.closed_ms);
  for (const std::uint64_t endpoint : endpoints)
    if (const auto* newcomer = watched_.newcomer_at(endpoint);
        newcomer != nullptr && newcomer->appeared_ms > std::max(slot.renewed_ms, closed_ms - clocks_differ_ms))
      consider(catalog.find_live(newcomer->key_hash));
  for (const Slot* twin : twins_of(slot))
    if (twin->entry->times.registered_ms > slot.renewed_ms) consider(twin);
  if (found != nullptr) add(slot, *found);
  return found;
}

std::vector<const Slot*> Successors::registered_successors(const Slot& slot) const {
  std::vector<const Slot*> out;
  for (const std::uint64_t key_hash : noted_successors(slot.entry->record))
    if (const Slot* other = records_.catalog().find_live(key_hash);
        other != nullptr && share_endpoint(endpoints_of(slot.entry->record), endpoints_of(other->entry->record)))
      out.push_back(other);
  return out;
}

const Slot* Successors::of(const Slot& slot) const {
  if (!slot.evidence.has_successor) return nullptr;
  const Slot* out = nullptr;
  for (const Slot* other : registered_successors(slot))
    if (out == nullptr || !is_healthy(*out)) out = other;
  return out;
}

void Successors::add(Slot& slot, const Slot& successor) {
  if (!is_noted_successor(successor, slot)) {
    std::vector<std::uint64_t> key_hashes = noted_successors(slot.entry->record);
    if (key_hashes.size() >= noted_hashes_max) key_hashes.erase(key_hashes.begin());
    key_hashes.push_back(successor.key_hash);
    write(slot, std::move(key_hashes));
  }
  review(slot);
}

void Successors::write(Slot& slot, std::vector<std::uint64_t> key_hashes) {
  Record changed = slot.entry->record;
  note_successors(changed, std::move(key_hashes), records_.next_version(changed));
  records_.replace_quietly(slot, std::move(changed));
}

void Successors::pass_time(bool ready) {
  ready_ = ready;
  if (time_.running() < next_review_) return;
  const Catalog& catalog = records_.catalog();
  const std::vector<Slot*> noted(catalog.with_successors().begin(), catalog.with_successors().end());
  next_review_ = time_.running() +
                 std::max(succession_pause_min,
                          succession_pause_per_instance * static_cast<int>(noted.size() + catalog.overdue().size()));
  watched_.drop_obsolete(examined_per_review);
  for (const Slot* slot : catalog.overdue()) watched_.add(*slot);
  for (Slot* slot : noted) review(*slot);
  std::erase_if(arrivals_, [this](const Arrival& arrival) {
    return std::abs(time_.wall_ms() - arrival.at_ms) > arrival_memory_ms || judge(arrival, /*is_first_look=*/false);
  });
  if (time_.running() >= next_search_) search_after_lost_node();
  std::erase_if(successions_, [&](const auto& item) {
    Slot* slot = catalog.find_live(item.first);
    if (slot != nullptr && catalog.with_successors().contains(slot)) return false;
    if (slot != nullptr) set(*slot, false);
    return true;
  });
}

void Successors::review(Slot& slot) {
  const Monotonic now = time_.running();
  const auto [place, is_new] = successions_.try_emplace(slot.key_hash, Succession{now, now});
  Succession& succession = place->second;
  const bool leased = !is_checked(slot.entry->record);
  if (leased && leases_.is_home(slot) && slot.renewed > succession.noted_at) return write(slot, {});
  if (leased && is_new) leases_.recall_failure(slot);
  const bool is_listed = slot.entry->visible == Status::up;
  if (is_listed && !leased && now - succession.explained_at > note_memory) return write(slot, {});
  if (is_new) succession.was_proven = is_unreachable(slot.entry->record);  // as after a start
  const bool may_wait = succession.was_proven && (slot.evidence.has_successor || is_new);
  set(slot, std::ranges::any_of(registered_successors(slot), [&](const Slot* successor) {
        if (!is_healthy(*successor)) return may_wait && waits_for_recovery(slot, *successor, succession);
        succession.explained_at = now;
        if (awaits_first_check(successor->entry->record)) return !is_listed;
        succession.was_proven = true;
        return true;
      }));
  // The successor may have registered before it listens.
  if (slot.evidence.has_successor && is_listed && now - succession.probed_at >= std::chrono::seconds(1)) {
    succession.probed_at = now;
    leased ? ports_.hurry(slot) : checks_.hurry(slot);
  }
}

/// When a successor restarts, its port may be found open before it is found healthy. So it gets one interval.
bool Successors::waits_for_recovery(const Slot& slot, const Slot& successor, Succession& succession) const {
  constexpr std::chrono::seconds time_to_confirm{3};
  const bool responds =
      is_checked(slot.entry->record) ? checks_.last(slot).result.passed() : slot.evidence.port == Port::open;
  if (!responds) succession.explained_at = time_.running();
  const Record& record = successor.entry->record;
  const Monotonic interval =
      is_checked(record) ? checks_.interval(successor) : std::chrono::seconds(record.registration->lease.interval_s);
  return time_.running() - succession.explained_at < interval + time_to_confirm;
}

void Successors::set(Slot& slot, bool has_successor) {
  if (slot.evidence.has_successor == has_successor) return;
  slot.evidence.has_successor = has_successor;
  if (is_checked(slot.entry->record)) checks_.hurry(slot);
}

}  // namespace muster::core
