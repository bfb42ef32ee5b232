#include "server/app/events/service_outages.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <iterator>
#include <memory>
#include <ranges>
#include <set>
#include <utility>

#include "proto/model/sorting.hpp"
#include "proto/model/utf8.hpp"
#include "server/app/events/notes.hpp"
#include "server/core/encoding/author.hpp"
#include "server/core/values/copies.hpp"

namespace muster::app {
namespace {

using core::OutageCause;

/// By then, a node that has started has found every lasting failure again, with the default lease.
constexpr std::chrono::minutes failures_found_within{3};
/// By then, a node whose isolation has ended knows which leases have renewed at the others.
constexpr std::chrono::seconds renewals_known_within{10};
/// The cause of a larger service is decided only at each review, since that reads all its instances.
constexpr std::uint32_t quickly_read_instances = 100;

struct OutageWords {
  Finding finding;
  std::string_view reason;
};

/// By core::OutageCause.
constexpr std::array<OutageWords, 8> outage_words{{
    {Finding::starting, "its instances are still starting"},
    {Finding::deregistered, "its last instance that worked was deregistered"},
    {Finding::drained, "its instances are drained or out of service"},
    {Finding::reported_down, "its instances report DOWN"},
    {Finding::preserved, "its instances have stopped renewing, and are only preserved"},
    {Finding::no_response, "its instances do not respond, but callers still get them"},
    {Finding::evicted, "its last instance that worked was evicted"},
    {Finding::failed, "its instances have crashed, fail their checks, or cannot be reached"},
}};

const OutageWords& words_for(OutageCause cause) {
  return outage_words.at(static_cast<std::size_t>(cause));
}

OutageCause outage_cause_in(Finding finding) {
  const auto* const found = std::ranges::find(outage_words, finding, &OutageWords::finding);
  return found == outage_words.end() ? OutageCause::failed : static_cast<OutageCause>(found - outage_words.begin());
}

/// Whether the history tells an outage differently with the new cause. A start continues whatever was planned.
bool is_other_kind(OutageCause told, OutageCause now) {
  if (core::is_failure(told) || core::is_failure(now)) return core::is_failure(told) != core::is_failure(now);
  return now != OutageCause::starting && (told == OutageCause::deregistered) != (now == OutageCause::deregistered);
}

/// A deregistration has a remark only if the program has failed. A drained instance may be switched off.
OutageCause cause_of_departure(const core::Change& change) {
  if (change.cause == core::Cause::cancelled && core::remark_of_author(change.by).empty())
    return OutageCause::deregistered;
  if (change.old_status == core::Status::out_of_service) return OutageCause::drained;
  return change.cause == core::Cause::cancelled ? OutageCause::failed : OutageCause::evicted;
}

/// muster-sync removes the copy of a dead instance as it removes any other.
bool may_be_loss(const core::Change& change) {
  if (change.is_unseen() || change.past || change.new_status) return false;
  return core::is_failure(cause_of_departure(change)) ||
         (core::is_id_of_copy(change.entry->id) && change.old_status != core::Status::out_of_service);
}

/// An application that shuts down may report DOWN first.
bool excludes_shutdown(OutageCause cause) {
  return cause > OutageCause::reported_down;
}

/// Whether the event shows that an instance works, and is not only listed again because its service fails open.
bool shows_recovery(const Event& event) {
  if (event.new_status != core::Status::up || event.cause == cause_number("check_failing")) return false;
  return event.cause == cause_number("check_passing") ||
         (event.old_status != core::Status::up && event.finding() != Finding::no_response);
}

bool is_own_entry(const core::Entry* entry) {
  return entry != nullptr && entry->standing.rank == core::Rank::own;
}

bool concerns_own_instance(const core::Change& change) {
  return !change.is_unseen() && (!core::is_reserve(change) || is_own_entry(change.earlier.get()));
}

/// The links of the copies, and the ids of the standbys.
std::string names_of_serving_reserves(const core::ServiceView& service) {
  constexpr std::size_t names_max = 3, name_bytes_max = 64;
  std::set<std::string_view> names;
  service.for_each([&](const core::EntryPtr& entry) {
    if (is_own_entry(entry.get()) || entry->visible != core::Status::up) return;
    const std::string_view link = core::link_of_copy(entry->id);
    names.insert(model::utf8_prefix(link.empty() ? entry->id : link, name_bytes_max));
  });
  return some_names({names.begin(), names.end()}, names_max);
}

}  // namespace

/// An isolated node preserves the leases that renew at the other nodes, so there that shows nothing.
ServiceOutages::ServiceNow ServiceOutages::look_at(const core::Node& node, const std::string& service,
                                                   core::WallMs at_ms) const {
  const core::Supply supply = node.supply(service);
  const bool works =
      supply.own_working > 0 || (supply.own_preserved > 0 && (was_isolated_lately_ || node.gauges().isolated));
  return {node, service, supply, at_ms, works};
}

void ServiceOutages::remember(const Event& event) {
  if (event.is_of_instance() && !event.is_of_reserve) remember_instance(event);
  if (!event.attached.empty()) return remember(decode_attached(event.attached, event.number));
  if (event.subject() != EventSubject::service) return;
  const auto place = states_.try_emplace(std::string(event.name)).first;
  State& state = place->second;
  const core::WallMs since_ms = event.other_ms.value_or(event.at_ms);
  if (event.cause == cause_number("outage_began")) {
    told_up_.erase(place->first);
    const OutageCause cause = outage_cause_in(event.finding());
    const bool may_have_failed = excludes_shutdown(cause) || (state.outage && state.outage->may_have_failed);
    state.outage = Outage{{since_ms, cause}, event.at_ms, /*has_worked=*/true};
    state.outage->may_have_failed = may_have_failed;
    state.told_outage = {since_ms, cause, /*may_be_hidden=*/core::is_failure(cause)};
  } else if (event.cause == cause_number("outage_ended")) {
    state.outage.reset();
    state.told_outage.reset();
  } else if (event.cause == cause_number("failover_began")) {
    state.told_failover = {since_ms, std::string(event.host_name)};
  } else {
    state.told_failover.reset();
  }
  if (state.is_empty()) states_.erase(place);
}

void ServiceOutages::remember_instance(const Event& event) {
  remember_recovery(event);
  const std::size_t id = std::hash<std::string_view>()(event.id);
  auto service = told_up_.find(event.name);
  if (event.new_status == core::Status::up) {
    if (service == told_up_.end()) service = told_up_.try_emplace(std::string(event.name)).first;
    service->second[id] = event.at_ms;
  } else if (service != told_up_.end() && service->second.erase(id) > 0 && service->second.empty()) {
    told_up_.erase(service);
  }
}

/// After a rollback, 0.6.0 has recorded the recovery of an instance, but not the end of its outage.
void ServiceOutages::remember_recovery(const Event& event) {
  const auto found = states_.find(event.name);
  if (found == states_.end()) return;
  State& state = found->second;
  if (!state.outage || !state.told_outage || event.is_drain_of_absent()) return;
  state.outage->last_own_ms = std::max(state.outage->last_own_ms, event.at_ms);
  if (!shows_recovery(event) || event.at_ms <= state.told_outage->since_ms) return;
  state.outage.reset();
  state.told_outage->may_be_hidden = false;
  state.told_outage->ended_ms = event.at_ms;
}

bool ServiceOutages::doubts_restored_data(core::WallMs now_ms) const {
  return killed_before_ms_ && std::chrono::milliseconds(std::abs(now_ms - *killed_before_ms_)) < failures_found_within;
}

/// The events have told each outage but those of the last second. So one that only the snapshot has is probably over.
void ServiceOutages::note_restored_outages(const core::Node& node, core::WallMs now_ms) {
  has_looked_ = true;
  if (!killed_before_ms_) return;
  for (const std::string& name : node.services_with_unusual_supply()) {
    const ServiceNow service = look_at(node, name, now_ms);
    if (service.works || service.supply.own == 0 || has_outage(name)) continue;
    Outage& outage = states_[name].outage.emplace(Outage{{now_ms, OutageCause::starting}, now_ms});
    outage.is_unconfirmed = true;
    update_cause(service, outage);
  }
}

/// The snapshot or a peer may know of a removal that the events lack.
void ServiceOutages::forget_if_left(const core::Change& change) {
  const auto service = told_up_.find(*change.entry->service);
  if (change.new_status || service == told_up_.end()) return;
  const auto instance = service->second.find(std::hash<std::string_view>()(change.entry->id));
  if (instance != service->second.end() && instance->second <= change.at_ms) service->second.erase(instance);
}

/// A kill loses the registrations since the last snapshot, and no change tells of that. A service that had no others
/// is out until their next heartbeat. If none comes, the node would have evicted them by the time its doubt ends.
void ServiceOutages::note_lost_services(const core::Node& node, core::WallMs now_ms) {
  for (const auto& [name, instances] : std::exchange(told_up_, {})) {
    if (!killed_before_ms_ || instances.empty() || node.supply(name).own > 0) continue;
    std::optional<Outage>& outage = states_[name].outage;
    if (outage && outage->has_worked) continue;
    outage = Outage{{std::min(*killed_before_ms_, now_ms), OutageCause::evicted},
                    std::ranges::max(std::views::values(instances)),
                    /*has_worked=*/true,
                    /*is_unconfirmed=*/true,
                    /*may_have_failed=*/true};
  }
}

void ServiceOutages::follow(const core::Node& node, std::span<const core::Change> changes) {
  if (!has_looked_) note_restored_outages(node, killed_before_ms_.value_or(0));
  if (!told_up_.empty())
    for (const core::Change& change : changes) forget_if_left(change);
  for (auto first = changes.begin(); first != changes.end();) {
    const std::string& name = *first->entry->service;
    const auto end =
        std::find_if(first, changes.end(), [&](const core::Change& one) { return one.entry->service.get() != &name; });
    if (const ServiceNow service = look_at(node, name, first->at_ms);
        !service.supply.is_usual() || states_.contains(name))
      follow_service(service, {first, end});
    first = end;
  }
}

void ServiceOutages::follow_service(const ServiceNow& service, std::span<const core::Change> changes) {
  const auto place = states_.try_emplace(service.name).first;
  State& state = place->second;
  may_differ_ = true;
  if (service.works) {
    state.outage.reset();
    const auto is_new_and_up = [&](const core::Change& change) {
      return concerns_own_instance(change) && change.new_status == core::Status::up &&
             change.at_ms > state.told_outage->since_ms;
    };
    if (state.told_outage && std::ranges::any_of(changes, is_new_and_up)) state.told_outage->may_be_hidden = false;
  } else if (state.outage || service.supply.own > 0 || std::ranges::any_of(changes, concerns_own_instance)) {
    const bool is_new = !state.outage;
    if (is_new) state.outage = Outage{{service.at_ms, OutageCause::starting}};
    for (const core::Change& change : changes)
      if (concerns_own_instance(change)) note_change(change, service.supply.own > 0, *state.outage);
    if (std::ranges::any_of(changes, may_be_loss)) state.outage->may_have_failed = true;
    if (is_new || service.supply.own == 0 || service.supply.own + service.supply.reserves <= quickly_read_instances)
      update_cause(service, *state.outage);
  }
  if (std::ranges::any_of(changes, core::is_reserve)) state.have_reserves_changed = true;
  update_failover(service, state);
  tell(service, state);
  if (state.is_empty()) states_.erase(place);
}

void ServiceOutages::note_change(const core::Change& change, bool has_own, Outage& outage) {
  // Removals of the past arrive in any order, and say nothing of the instances that are there now.
  if (change.past && (has_own || change.new_status || change.at_ms < outage.last_own_ms)) return;
  outage.last_own_ms = std::max(outage.last_own_ms, change.at_ms);
  if (!change.new_status)
    outage.departure = cause_of_departure(change);
  else if (core::is_reserve(change))
    outage.departure = OutageCause::deregistered;
  if (change.past || !change.earlier) return;
  if (change.old_status == core::Status::up || !change.new_status) outage.is_unconfirmed = false;
  outage.has_worked = outage.has_worked || change.earlier->times.up_since_ms != 0;
  const bool had_failed =
      change.old_status != core::Status::starting && change.old_status != core::Status::out_of_service;
  const bool is_taken_out =
      change.new_status ? change.cause == core::Cause::drained : outage.departure == OutageCause::deregistered;
  outage.is_failure_handled = outage.is_failure_handled || (had_failed && is_taken_out);
}

/// A failure stays the cause while replacements start and neighbours change, until somebody has dealt with it.
void ServiceOutages::update_cause(const ServiceNow& service, Outage& outage) {
  const core::OutageEvidence evidence = service.node.outage_evidence(service.name);
  const std::optional<OutageCause> departure = std::exchange(outage.departure, std::nullopt);
  const bool is_handled = std::exchange(outage.is_failure_handled, false);
  outage.has_worked = outage.has_worked || evidence.has_worked;
  if (service.supply.own == 0 && !departure) return;
  const OutageCause cause = std::max(evidence.cause, departure.value_or(OutageCause::starting));
  outage.may_have_failed = outage.may_have_failed || excludes_shutdown(cause);
  if (cause == OutageCause::evicted && outage.cause == OutageCause::failed) return;  // the crash says more
  if (core::is_failure(cause) || !core::is_failure(outage.cause) || is_handled) outage.cause = cause;
  if (outage.cause == OutageCause::drained) outage.is_unconfirmed = false;  // drains are stored at once
}

void ServiceOutages::update_failover(const ServiceNow& service, State& state) {
  state.has_reserve_up = service.supply.reserves_up > 0;
  state.works = service.works;
  if (service.supply.reserves_serving == 0) {
    state.failover.reset();
  } else if (!state.failover) {
    state.failover = {state.told_failover ? state.told_failover->since_ms : service.at_ms,
                      names_of_serving_reserves(*service.node.service(service.name))};
    state.have_reserves_changed = false;
  }
}

void ServiceOutages::tell(const ServiceNow& service, State& state, Finding end) {
  if (service.node.state() != core::NodeState::ready) return;
  tell_end_of_outage(service, state, end);
  if (state.outage && state.outage->is_unconfirmed) return;
  tell_outage(service, state);
  if (state.failover) {
    state.failover_ended_ms.reset();
    return tell_failover(service, state);
  }
  if (!state.failover_ended_ms) state.failover_ended_ms = service.at_ms;
  const bool may_be_hidden = !state.outage && state.told_outage;
  if (!may_be_hidden) tell_end_of_failover(service, state);
}

void ServiceOutages::tell_end_of_outage(const ServiceNow& service, State& state, Finding end) {
  if (!state.told_outage) return;
  ToldOutage& told = *state.told_outage;
  const bool is_found_again =
      state.outage && (service.supply.own > 0 || (told.ended_ms && core::is_failure(state.outage->cause)));
  if (is_found_again && std::exchange(told.may_be_hidden, false)) {
    told.ended_ms.reset();
    state.outage->since_ms = told.since_ms;
    state.outage->has_worked = true;
  }
  if (!state.outage && !told.ended_ms) told.ended_ms = std::max(service.at_ms, told.since_ms);
  if (!told.ended_ms) return;
  if (told.may_be_hidden && service.works &&
      std::chrono::milliseconds(service.at_ms - *told.ended_ms) < failures_found_within)
    return;
  std::string_view reason = "an instance works again";
  if (end != Finding::none)
    reason = end == Finding::retired ? "it was retired" : "this node has stopped waiting for it";
  record({.at_ms = *told.ended_ms,
          .cause = cause_number("outage_ended"),
          .other_ms = told.since_ms,
          .reason = reason,
          .noted_finding = end},
         service);
  state.told_outage.reset();
}

/// It is told again when it becomes a failure or a stop, or ceases to be one. The history and the next run need that.
void ServiceOutages::tell_outage(const ServiceNow& service, State& state) {
  if (!state.outage || !state.outage->has_worked) return;
  const Outage& outage = *state.outage;
  if (state.told_outage && !is_other_kind(state.told_outage->cause, outage.cause)) return;
  state.told_outage = {outage.since_ms, outage.cause};
  const OutageWords& words = words_for(outage.cause);
  record({.at_ms = std::max(service.at_ms, outage.since_ms),
          .cause = cause_number("outage_began"),
          .other_ms = outage.since_ms < service.at_ms ? std::optional(outage.since_ms) : std::nullopt,
          .reason = words.reason,
          .noted_finding = words.finding},
         service);
}

/// It is told again when other reserves take over.
void ServiceOutages::tell_failover(const ServiceNow& service, State& state) {
  if (!state.failover || (state.told_failover && state.told_failover->served_by == state.failover->served_by)) return;
  state.had_only_reserves = !state.told_failover && !state.told_outage && !service.works;
  if (state.had_only_reserves) return;
  OutageWords words{service.works ? Finding::too_few : Finding::no_own, "too few of its own instances can take calls"};
  if (state.outage) words = words_for(state.outage->cause);
  record({.at_ms = service.at_ms,
          .cause = cause_number("failover_began"),
          .other_ms = state.told_failover ? std::optional(state.told_failover->since_ms) : std::nullopt,
          .reason = words.reason,
          .noted_finding = words.finding,
          .host_name = state.failover->served_by},
         service);
  state.told_failover = {state.told_failover ? state.told_failover->since_ms : service.at_ms,
                         state.failover->served_by};
}

void ServiceOutages::tell_end_of_failover(const ServiceNow& service, State& state) {
  const bool had_only_reserves = std::exchange(state.had_only_reserves, false);
  const std::optional<api::v1::Failover> told = std::exchange(state.told_failover, std::nullopt);
  const core::WallMs at_ms = std::exchange(state.failover_ended_ms, std::nullopt).value_or(service.at_ms);
  if (!told && !(had_only_reserves && service.works)) return;
  OutageWords words{told ? Finding::none : Finding::no_own, "its own instances take the calls"};
  if (!service.works || service.supply.reserves_idle == 0)
    words = {Finding::reserve_lost, "its reserve has failed or left"};
  record({.at_ms = std::max(at_ms, told ? told->since_ms : 0),
          .cause = cause_number("failover_ended"),
          .other_ms = told ? std::optional(told->since_ms) : std::nullopt,
          .reason = words.reason,
          .noted_finding = words.finding},
         service);
}

void ServiceOutages::record(Event event, const ServiceNow& service) {
  event.name = service.name;
  event.node = self_;
  if (event.is_of_outage())
    outage_events_.emplace(service.name, encode_attached(event));
  else
    failover_events_.push_back(encode_attached(event));
}

std::string ServiceOutages::take_event_of(std::string_view service) {
  const auto found = outage_events_.lower_bound(service);
  if (found == outage_events_.end() || found->first != service) return {};
  return std::move(outage_events_.extract(found).mapped());
}

std::vector<std::string> ServiceOutages::take_events() {
  std::vector<std::string> out;
  for (auto& [service, event] : outage_events_) out.push_back(std::move(event));
  std::ranges::move(failover_events_, std::back_inserter(out));
  outage_events_.clear();
  failover_events_.clear();
  return out;
}

void ServiceOutages::review(const core::Node& node, core::WallMs now_ms, const IsRetired& is_retired) {
  if (!has_looked_) note_restored_outages(node, killed_before_ms_.value_or(0));
  if (node.state() == core::NodeState::ready) note_lost_services(node, now_ms);
  may_differ_ = true;
  if (node.gauges().isolated) isolated_ms_ = now_ms;
  was_isolated_lately_ = std::chrono::milliseconds(std::abs(now_ms - isolated_ms_)) < renewals_known_within;
  for (std::string& name : node.services_with_unusual_supply()) states_.try_emplace(std::move(name));
  std::vector<States::iterator> without_instances;
  for (auto place = states_.begin(); place != states_.end();) {
    State& state = place->second;
    const ServiceNow service = look_at(node, place->first, now_ms);
    Finding end = Finding::none;
    if (service.works) {
      state.outage.reset();
    } else if (service.supply.own > 0) {
      if (!state.outage) state.outage = Outage{{now_ms, OutageCause::starting}};
      state.outage->last_own_ms = now_ms;
      update_cause(service, *state.outage);
    } else if (state.outage && node.state() == core::NodeState::ready) {
      if (std::chrono::milliseconds(now_ms - state.outage->last_own_ms) >= EmptyServices::memory)
        end = Finding::forgotten;
      if (is_retired(service.name, state.outage->last_own_ms)) end = Finding::retired;
      if (end != Finding::none) state.outage.reset();
    }
    if (state.outage && !doubts_restored_data(now_ms)) state.outage->is_unconfirmed = false;
    update_failover(service, state);
    if (std::exchange(state.have_reserves_changed, false) && state.failover)
      state.failover->served_by = names_of_serving_reserves(*node.service(service.name));
    tell(service, state, end);
    if (state.outage && !node.has_instances(service.name)) without_instances.push_back(place);
    place = state.is_empty() ? states_.erase(place) : std::next(place);
  }
  forget_excess(node, std::move(without_instances), now_ms);
}

/// The oldest go first, and those that were ended on purpose before the others.
void ServiceOutages::forget_excess(const core::Node& node, std::vector<States::iterator> without_instances,
                                   core::WallMs now_ms) {
  is_full_ = without_instances.size() >= room_;
  if (without_instances.size() <= room_) return;
  model::stable_sort(without_instances, {}, [](States::iterator one) {
    return std::pair(core::is_failure(one->second.outage->cause), one->second.outage->last_own_ms);
  });
  without_instances.resize(without_instances.size() - room_);
  for (const States::iterator place : without_instances) {
    place->second.outage.reset();
    tell({node, place->first, {}, now_ms}, place->second, Finding::forgotten);
    states_.erase(place);
  }
}

api::v1::DisruptedList ServiceOutages::services() const {
  if (!may_differ_) return shown_;
  std::vector<api::v1::DisruptedService> now;
  for (const auto& [service, state] : states_)
    if (state.outage || state.has_reserve_up)
      now.push_back({service, state.outage, state.failover, state.has_reserve_up});
  if (!shown_ || *shown_ != now) shown_ = std::make_shared<const decltype(now)>(std::move(now));
  may_differ_ = false;
  return shown_;
}

std::vector<PresentOutage> ServiceOutages::present() const {
  std::vector<PresentOutage> out;
  for (const auto& [service, state] : states_) {
    PresentOutage one{.service = service, .may_be_hidden = !state.outage && state.told_outage};
    if (const auto& outage = state.outage; outage && (outage->has_worked || outage->cause != OutageCause::starting)) {
      one.outage = *outage;
      const bool is_lost = outage->is_unconfirmed && outage->cause == OutageCause::evicted;
      one.cause = is_lost ? Finding::cause_unknown : words_for(outage->cause).finding;
      one.is_unconfirmed = outage->is_unconfirmed;
      one.is_missed = outage->may_have_failed;
    }
    if (state.works || one.outage) one.failover = state.failover;
    if (one.outage || one.failover || one.may_be_hidden) out.push_back(std::move(one));
  }
  return out;
}

std::vector<api::v1::GoneService> ServiceOutages::empty_services(const core::Node& node) const {
  std::vector<api::v1::GoneService> out;
  for (const auto& [service, state] : states_)
    if (const auto& outage = state.outage; outage && !node.has_instances(service))
      out.push_back({service, outage->last_own_ms, outage->cause == OutageCause::deregistered});
  return out;
}

bool ServiceOutages::has_outage(std::string_view service) const {
  const auto found = states_.find(service);
  return found != states_.end() && found->second.outage;
}

std::vector<std::string> ServiceOutages::deregistered_services() const {
  std::vector<std::string> out;
  for (const auto& [service, state] : states_)
    if (state.outage && state.outage->cause == OutageCause::deregistered && !state.outage->may_have_failed)
      out.push_back(service);
  return out;
}

/// Those with a reserve come first, since their alert depends on the cause, and many take several messages.
std::vector<peer::OutageNotice> ServiceOutages::notices(const core::Node& node, core::WallMs now_ms) const {
  std::vector<peer::OutageNotice> out;
  for (const bool has_reserves : {true, false})
    for (const auto& [service, state] : states_)
      if (const auto& outage = state.outage;
          outage && !outage->is_unconfirmed && node.has_reserves(service) == has_reserves)
        out.push_back({service, now_ms - outage->since_ms, now_ms - outage->last_own_ms,
                       static_cast<std::uint8_t>(outage->cause), outage->has_worked});
  return out;
}

/// The notice may come before or after the instances, which do not show a failure whose instance was evicted.
void ServiceOutages::adopt(const core::Node& node, const peer::OutageNotice& notice, core::WallMs now_ms) {
  if (look_at(node, notice.service, now_ms).works || (is_full_ && !node.has_instances(notice.service))) return;
  if (std::chrono::milliseconds(notice.last_own_age_ms) >= EmptyServices::memory) return;
  std::optional<Outage>& outage = states_[notice.service].outage;
  may_differ_ = true;
  if (outage && outage->has_worked && !outage->is_unconfirmed) return;
  const OutageCause cause = std::min(static_cast<OutageCause>(notice.cause), OutageCause::failed);
  outage = Outage{{now_ms - notice.age_ms, cause}, now_ms - notice.last_own_age_ms, notice.has_worked};
}

}  // namespace muster::app
