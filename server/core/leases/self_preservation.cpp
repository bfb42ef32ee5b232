#include "server/core/leases/self_preservation.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <cassert>
#include <utility>

#include <xxhash.h>

#include "proto/model/ip_address.hpp"
#include "server/core/base/guesses.hpp"
#include "server/core/base/rules.hpp"
#include "server/core/catalog/slot.hpp"

namespace muster::core {
namespace {

constexpr std::size_t services_min = 3;      ///< a network fault shows in several services
constexpr unsigned most_percent = 50;        ///< and in at least this share of its scope
constexpr Monotonic home_memory{5'000'000};  ///< longer than it takes to notice that a node is silent
constexpr std::size_t batch_min = 5;         ///< leases that an ending preservation evicts at a time,
constexpr std::size_t batch_percent = 5;     ///< or this share of its scope if that is more
constexpr std::chrono::seconds batch_pause{5};

bool infrastructure(const Scope& scope) {
  return scope.kind != ScopeKind::service;
}

bool is_of_copy(const Scopes& scopes) {
  return scopes.service == nullptr;
}

bool most_clients_may_have_stayed(const Scope& home) {
  if (!home.ended && home.foreign_clients.now > 0) return true;
  return home.clients.most_may_have_stayed() || home.foreign_clients.most_may_have_stayed();
}

/// `change` is 1 or -1.
void count_client(Scope& home, const Scopes& scopes, int change) {
  if (is_of_copy(scopes)) return;
  const auto step = static_cast<std::size_t>(change);
  home.clients.now += step;
  if (scopes.node_choice != NodeChoice::avoids_isolated) home.foreign_clients.now += step;
}

Slot& slot_of(TimerHook& hook) {
  return static_cast<Slot&>(hook);
}

}  // namespace

void AddressCounts::add(std::uint32_t address, int instances, int failing) {
  Counts& counts = addresses_[address];
  failing_ -= counts.fails() ? 1U : 0U;
  counts.instances += instances;
  counts.failing += failing;
  failing_ += counts.fails() ? 1U : 0U;
  if (counts.instances == 0) addresses_.erase(address);
}

Scope& SelfPreservation::scope(ScopeKind kind, std::string_view name) {
  ScopesByName& scopes = scopes_of(kind);
  if (const auto known = scopes.find(name); known != scopes.end()) return *known->second;
  auto made = std::make_unique<Scope>();
  made->kind = kind;
  made->name = name;
  const std::string_view key = made->name;
  return *scopes.emplace(key, std::move(made)).first->second;
}

void SelfPreservation::join(Slot& slot, std::string_view address, std::string_view zone, NodeChoice choice) {
  assert(!slot.scopes.all);
  slot.scopes.node_choice = choice;
  const std::string subnet = subnet_of(address);
  slot.scopes.address = static_cast<std::uint32_t>(XXH3_64bits(address.data(), address.size()));
  slot.scopes.service = &scope(ScopeKind::service, *slot.service->name);
  if (!subnet.empty()) slot.scopes.subnet = &scope(ScopeKind::subnet, subnet);
  if (!zone.empty()) slot.scopes.zone = &scope(ScopeKind::zone, zone);
  slot.scopes.all = &scope(ScopeKind::all, {});
  for (Scope* each : {slot.scopes.service, slot.scopes.subnet, slot.scopes.zone, slot.scopes.all}) {
    if (!each) continue;
    ++each->members;
    each->addresses.add(slot.scopes.address, 1, 0);
  }
}

void SelfPreservation::join_as_copy(Slot& slot, NodeChoice choice) {
  assert(!slot.scopes.all);
  slot.scopes.node_choice = choice;
  slot.scopes.all = &scope(ScopeKind::all, "copies");  // apart from the others, and never preserved
  ++slot.scopes.all->members;
  slot.scopes.all->addresses.add(slot.scopes.address, 1, 0);
}

void SelfPreservation::leave(Slot& slot) {
  set_failing(slot, false);
  set_home(slot, {});  // while the service still shows whether it is a copy
  count_out(slot.scopes.service, slot.scopes.address);
  count_out(slot.scopes.subnet, slot.scopes.address);
  count_out(slot.scopes.zone, slot.scopes.address);
  count_out(slot.scopes.all, slot.scopes.address);
}

void SelfPreservation::count_out(Scope*& scope, std::uint32_t address) {
  if (!scope) return;
  --scope->members;
  if (scope->kind != ScopeKind::home) scope->addresses.add(address, -1, 0);
  drop_if_unused(scope);
  scope = nullptr;
}

void SelfPreservation::drop_if_unused(Scope* scope) {
  if (scope->members > 0 || scope->preserved) return;
  ScopesByName& scopes = scopes_of(scope->kind);
  scopes.erase(scopes.find(scope->name));
}

void SelfPreservation::set_failing(Slot& slot, bool failing, bool home_silent) {
  if (!failing) stop_preserving(slot);
  if (slot.scopes.failing == failing) return;
  if (failing) slot.scopes.home_silent = home_silent;
  count_failing(slot, failing);
}

void SelfPreservation::end_excuse(Slot& slot) {
  if (!slot.scopes.failing) return;
  count_failing(slot, false);
  slot.scopes.home_silent = false;
  count_failing(slot, true);
}

void SelfPreservation::count_failing(Slot& slot, bool failing) {
  slot.scopes.failing = failing;
  const Scopes& scopes = slot.scopes;
  if (scopes.home) count_failing(*scopes.home, slot, failing);
  if (scopes.home_silent) return;
  for (Scope* each : {scopes.service, scopes.subnet, scopes.zone, scopes.all})
    if (each) count_failing(*each, slot, failing);
}

void SelfPreservation::count_failing(Scope& scope, const Slot& slot, bool failing) {
  const int change = failing ? 1 : -1;
  scope.failing += static_cast<std::size_t>(change);
  if (scope.kind == ScopeKind::home) return;
  scope.addresses.add(slot.scopes.address, 0, change);
  if (!infrastructure(scope)) return;
  const Service* const service = slot.service;
  if (failing) {
    ++scope.failing_services[service];
  } else if (const auto place = scope.failing_services.find(service); --place->second == 0) {
    scope.failing_services.erase(place);
  }
}

void SelfPreservation::set_home(Slot& slot, std::string_view home) {
  Scope*& place = slot.scopes.home;
  if (place ? place->name == home : home.empty()) return;
  if (place && slot.scopes.preserving == place) stop_preserving(slot);
  if (place && slot.scopes.failing) count_failing(*place, slot, false);
  if (place) count_client(*place, slot.scopes, -1);
  count_out(place, slot.scopes.address);
  if (home.empty()) return;
  place = &scope(ScopeKind::home, home);
  ++place->members;
  count_client(*place, slot.scopes, 1);
  if (slot.scopes.failing) count_failing(*place, slot, true);
}

void SelfPreservation::update_homes(const std::function<HomeState(const std::string& home)>& state_of, Monotonic now) {
  for (const auto& [name, home] : scopes_of(ScopeKind::home)) {
    Scope& scope = *home;
    const HomeState state = state_of(scope.name);
    // Clients that still wait since an earlier failure must not shorten the preservation for this one.
    if (scope.preserved && !scope.silent && state != HomeState::explained && !isolated_) scope.since = now;
    scope.silent = state != HomeState::explained;
    scope.ended = state == HomeState::ended;
    const bool next_period = !scope.silent && now - scope.lately >= home_memory;
    if (next_period) scope.lately = now;
    for (ClientCount* count : {&scope.clients, &scope.foreign_clients}) {
      count->lately = std::max(count->lately, count->now);
      if (next_period) count->had = std::exchange(count->lately, count->now);
    }
  }
}

void SelfPreservation::stop_preserving(Slot& slot) {
  if (!slot.scopes.preserving) return;
  wheel_.set(slot, Monotonic{0});
  --slot.scopes.preserving->waiting_count;
  --preserved_instances_;
  slot.scopes.preserving = nullptr;
}

bool SelfPreservation::too_many_fail(const Scope& scope) const {
  if (scope.kind == ScopeKind::home)
    return (isolated_ ? scope.members > 0
                      : scope.silent && (most_clients_may_have_stayed(scope) || !applies(Guess::clients_have_moved))) &&
           applies(Rule::silent_home_preserved) && applies(Guess::silent_home);
  const std::size_t failing = scope.addresses.failing(), all = scope.addresses.all();
  const unsigned percent = infrastructure(scope) ? most_percent : settings_.failing_percent;
  // The instances count too: if most of them renew, many short-lived ones at new addresses are not a network fault.
  return all >= settings_.instances_min && failing >= settings_.failing_min && failing * 100 >= all * percent &&
         scope.failing * 100 >= scope.members * percent && applies(Guess::failing_together);
}

bool SelfPreservation::several_services_fail(const Scope& scope) const {
  if (scope.failing_services.size() < services_min) return false;
  std::size_t biggest = 0, total = 0;
  for (const auto& [service, count] : scope.failing_services) {
    biggest = std::max(biggest, count);
    total += count;
    // The other services must have enough failing leases, too. One crashed service and two others with a late instance
    // are not a network fault.
    if ((total - biggest) * 2 >= settings_.failing_min) return true;
  }
  return false;
}

Scope* SelfPreservation::failing_scope_of(const Slot& slot) const {
  const Scopes& scopes = slot.scopes;
  if (isolated_ && scopes.home && too_many_fail(*scopes.home)) return scopes.home;  // a service's limit is shorter
  if (is_of_copy(scopes)) return nullptr;
  for (Scope* each : {scopes.home, scopes.subnet, scopes.zone, scopes.all, scopes.service})
    if (each && each->preserved && (each->ending || too_many_fail(*each))) return each;
  // The home node comes first. Its leases may only seem to fail because it is silent, so they say nothing about other
  // scopes.
  if (scopes.home && too_many_fail(*scopes.home)) return scopes.home;
  for (Scope* each : {scopes.subnet, scopes.zone})
    if (each && too_many_fail(*each) && several_services_fail(*each)) return each;
  if (too_many_fail(*scopes.all) && several_services_fail(*scopes.all)) return scopes.all;
  return too_many_fail(*slot.scopes.service) ? slot.scopes.service : nullptr;
}

/// `scope` is the home node or the service of the instance.
bool SelfPreservation::is_kept_by_open_port(const Slot& slot, const Scope& scope) const {
  if (!slot.port_speaks_for_it() || is_unreachable(slot.entry->record) || is_of_copy(slot.scopes) ||
      !applies(Guess::open_port))
    return false;
  if (scope.kind != ScopeKind::service)
    return scope.silent || (may_wait_for_home(slot) && applies(Guess::waits_for_home));
  const Service& service = *slot.service;
  const std::size_t overdue = service.lease_states.size();
  const bool most_fail = (service.size - overdue) * 2 < std::max(scope.members, service.size);
  return alone_ || most_fail || service.up() <= overdue;  // those that renew may all be drained
}

bool SelfPreservation::preserve(Slot& slot, Monotonic now, WallMs wall_ms) {
  assert(slot.scopes.failing);
  if (!settings_.enabled) return false;
  Scope* scope = failing_scope_of(slot);
  for (Scope* each : {slot.scopes.service, slot.scopes.home})  // a service's limit is shorter
    if ((!scope || !infrastructure(*scope)) && each && is_kept_by_open_port(slot, *each)) scope = each;
  if (!scope) return false;
  if (!scope->preserved) begin(*scope, now, wall_ms);
  slot.unlink();
  scope->waiting.push_back(slot);
  ++scope->waiting_count;
  ++preserved_instances_;
  slot.scopes.preserving = scope;
  slot.scopes.preserved_at = now;
  return true;
}

void SelfPreservation::begin(Scope& scope, Monotonic now, WallMs wall_ms) {
  scope.preserved = true;
  scope.ending = false;
  scope.released_by.clear();
  scope.since = now;
  scope.since_ms = wall_ms;
  preserving_.push_back(&scope);
  began_.push_back(describe(scope, now, wall_ms));
}

SelfPreservation::Progress SelfPreservation::advance(Monotonic now, WallMs wall_ms) {
  Progress progress;
  progress.began.swap(began_);
  const std::vector<Scope*> preserved = preserving_;
  for (Scope* scope : preserved) {
    if (!scope->ending && (!settings_.enabled || !too_many_fail(*scope))) {
      stop_preserving_recovered(*scope, progress);
      if (scope->waiting.empty()) {
        end(*scope, progress, now, wall_ms);
        continue;
      }
    }
    if (!scope->ending && now - scope->since < preserve_max(*scope)) continue;
    if (!scope->ending && !times_each_lease(*scope)) {
      scope->ending = true;
      scope->ending_cause = Cause::preservation_expired;
      scope->next_batch = now;
    }
    if (now >= scope->next_batch) evict_batch(*scope, progress, now);
    if (scope->waiting.empty()) end(*scope, progress, now, wall_ms);
  }
  return progress;
}

/// The scope no longer fails as a whole. Its leases are still late, so they count as failing until they renew.
void SelfPreservation::stop_preserving_recovered(Scope& scope, Progress& progress) {
  for (auto next = scope.waiting.begin(); next != scope.waiting.end();) {
    Slot& slot = slot_of(*next++);
    if (settings_.enabled && is_kept_by_open_port(slot, scope)) continue;
    stop_preserving(slot);
    progress.recovered.push_back(&slot);
  }
}

bool SelfPreservation::times_each_lease(const Scope& scope) const {
  return isolated_ && scope.kind == ScopeKind::home && !scope.ending;
}

/// Unless the whole scope is ending, only leases whose own time is up are evicted.
void SelfPreservation::evict_batch(Scope& scope, Progress& progress, Monotonic now) {
  const std::size_t batch = std::max(batch_min, scope.members * batch_percent / 100);
  for (std::size_t i = 0; i < batch && !scope.waiting.empty(); ++i) {
    Slot& slot = slot_of(scope.waiting.front());
    if (!scope.ending && now - slot.scopes.preserved_at < preserve_max(scope)) return;
    scope.next_batch = now + batch_pause;
    stop_preserving(slot);
    progress.evict.push_back(
        {&slot, scope.ending ? scope.ending_cause : Cause::preservation_expired, scope.released_by});
  }
}

void SelfPreservation::end(Scope& scope, Progress& progress, Monotonic now, WallMs wall_ms) {
  progress.ended.push_back(describe(scope, now, wall_ms));
  preserving_.erase(std::find(preserving_.begin(), preserving_.end(), &scope));
  scope.preserved = scope.ending = false;
  drop_if_unused(&scope);
}

bool SelfPreservation::release(ScopeKind kind, std::string_view name, Monotonic now, const std::string& by) {
  const auto found = std::find_if(preserving_.begin(), preserving_.end(),
                                  [&](const Scope* scope) { return scope->kind == kind && scope->name == name; });
  if (found == preserving_.end()) return false;
  Scope& scope = **found;
  if (!scope.ending) {
    scope.ending = true;
    scope.ending_cause = Cause::preservation_released;
    scope.released_by = by;
    scope.next_batch = now;
  }
  return true;
}

std::chrono::seconds SelfPreservation::preserve_max(const Scope& scope) const {
  return infrastructure(scope) ? settings_.preserve_max_infrastructure : settings_.preserve_max_service;
}

Preservation SelfPreservation::describe(const Scope& scope, Monotonic now, WallMs wall_ms) const {
  Preservation preservation;
  preservation.kind = scope.kind;
  preservation.name = scope.name;
  preservation.since_ms = scope.since_ms;
  const Monotonic since = times_each_lease(scope) && !scope.waiting.empty()
                              ? static_cast<const Slot&>(scope.waiting.front()).scopes.preserved_at
                              : scope.since;
  const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(since + preserve_max(scope) - now);
  preservation.until_ms = wall_ms + std::max<std::int64_t>(left.count(), 0);
  preservation.ending = scope.ending;
  preservation.instances = scope.members;
  preservation.failing = scope.failing;
  preservation.preserved_count = scope.waiting_count;
  preservation.released_by = scope.released_by;
  for (const TimerHook& hook : scope.waiting) {
    if (preservation.preserved.size() == Preservation::listed_max) break;
    preservation.preserved.push_back(static_cast<const Slot&>(hook).key());
  }
  // A lease that waits has failed, also if it does not count as failing, as after a restart.
  const std::size_t failed = std::max<std::size_t>(scope.failing, scope.waiting_count);
  preservation.reason =
      failed == 0 ? "a network failure is suspected"
                  : std::to_string(failed) + " of " + std::to_string(scope.members) + " leases failed together";
  if (scope.kind == ScopeKind::home && isolated_)
    preservation.reason += ": this node is isolated, and their clients may renew at other nodes";
  else if (scope.kind == ScopeKind::home && !scope.silent)
    preservation.reason += " while their home node was unreachable, or this node was isolated";
  else if (scope.kind == ScopeKind::home)
    preservation.reason += ": their home node is unreachable; it is down, or behind a partition with them";
  else if (infrastructure(scope))
    preservation.reason += ", in several services, which looks like a network fault";
  else if (!too_many_fail(scope))
    preservation.reason += ", although their ports were open";
  if (scope.ending)
    preservation.reason += scope.ending_cause == Cause::preservation_released
                               ? "; released by " + (scope.released_by.empty() ? "an operator" : scope.released_by) +
                                     ", and the preserved leases are being evicted"
                               : "; the time is up, and the preserved leases are being evicted";
  return preservation;
}

std::vector<Preservation> SelfPreservation::preservations(Monotonic now, WallMs wall_ms) const {
  std::vector<Preservation> out;
  out.reserve(preserving_.size());
  for (const Scope* scope : preserving_) out.push_back(describe(*scope, now, wall_ms));
  return out;
}

bool may_wait_for_home(const Slot& slot) {
  return slot.scopes.node_choice == NodeChoice::sticky && slot.port_speaks_for_it() &&
         !is_unreachable(slot.entry->record) && !is_of_copy(slot.scopes);
}

std::string subnet_of(std::string_view address) {
  if (address.find(':') == std::string_view::npos && model::parse_ip_address(address))
    return std::string(address.substr(0, address.rfind('.'))).append(".0/24");
  const std::string text(address);
  in6_addr six{};
  if (inet_pton(AF_INET6, text.c_str(), &six) != 1) return {};
  std::fill(six.s6_addr + 8, six.s6_addr + 16, std::uint8_t{0});
  std::array<char, INET6_ADDRSTRLEN> out{};
  inet_ntop(AF_INET6, &six, out.data(), out.size());
  return std::string(out.data()) + "/64";
}

}  // namespace muster::core
