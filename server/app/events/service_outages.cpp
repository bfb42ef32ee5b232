#include "server/app/events/service_outages.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <iterator>
#include <set>
#include <utility>

#include "proto/model/sorting.hpp"
#include "proto/model/utf8.hpp"
#include "server/app/events/empty_services.hpp"
#include "server/app/events/notes.hpp"
#include "server/core/encoding/author.hpp"
#include "server/core/values/copies.hpp"

namespace muster::app {
namespace {

using core::OutageCause;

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

/// A deregistration has a remark only if the program has failed.
OutageCause cause_of_departure(std::optional<core::Status> last_status, bool is_cancelled, std::string_view by) {
  if (last_status == core::Status::out_of_service) return OutageCause::drained;
  if (!is_cancelled) return OutageCause::evicted;
  return core::remark_of_author(by).empty() ? OutageCause::deregistered : OutageCause::failed;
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
bool ServiceOutages::Sight::works() const {
  return supply.own_working > 0 || (supply.own_preserved > 0 && node.gauges().isolated);
}

void ServiceOutages::remember(const Event& event) {
  if (event.subject() != EventSubject::service) {
    if (!event.is_of_instance() || event.is_of_reserve || event.new_status || !event.old_status) return;
    if (const auto found = states_.find(event.name); found != states_.end() && found->second.outage) {
      found->second.outage->cause = cause_of_departure(event.old_status, event.is(core::Cause::cancelled), event.by);
      found->second.outage->last_own_ms = event.at_ms;
    }
    return;
  }
  const auto place = states_.try_emplace(std::string(event.name)).first;
  State& state = place->second;
  if (event.cause == cause_number("outage_began")) {
    state.outage = Outage{{event.at_ms, outage_cause_in(event.finding())}, event.at_ms, /*has_worked=*/true};
    state.told_outage_ms = event.at_ms;
  } else if (event.cause == cause_number("outage_ended")) {
    state.outage.reset();
    state.told_outage_ms.reset();
  } else if (event.cause == cause_number("failover_began")) {
    state.told_failover_ms = event.at_ms;
  } else {
    state.told_failover_ms.reset();
  }
  if (state.is_empty()) states_.erase(place);
}

void ServiceOutages::follow(const core::Node& node, std::span<const core::Change> changes) {
  for (auto first = changes.begin(); first != changes.end();) {
    const std::string& service = *first->entry->service;
    const auto end = std::find_if(first, changes.end(),
                                  [&](const core::Change& one) { return one.entry->service.get() != &service; });
    if (const core::Supply supply = node.supply(service); !supply.is_usual() || states_.contains(service))
      follow_service({node, service, supply, first->at_ms}, {first, end});
    first = end;
  }
}

void ServiceOutages::follow_service(const Sight& sight, std::span<const core::Change> changes) {
  const auto place = states_.try_emplace(sight.service).first;
  State& state = place->second;
  if (sight.works()) {
    state.outage.reset();
  } else if (state.outage || sight.supply.own > 0 || std::ranges::any_of(changes, concerns_own_instance)) {
    const bool is_new = !state.outage;
    if (is_new) state.outage = Outage{{sight.at_ms, OutageCause::starting}};
    for (const core::Change& change : changes)
      if (concerns_own_instance(change)) note_change(change, sight.supply.own > 0, *state.outage);
    // Reading all instances at each change would be too slow while thousands start or fail together.
    if (is_new || sight.supply.own == 0) update_cause(sight, *state.outage);
  }
  update_failover(sight, state);
  tell_outage(sight, state);
  tell_failover(sight, state);
  if (state.is_empty()) states_.erase(place);
}

void ServiceOutages::note_change(const core::Change& change, bool has_own, Outage& outage) {
  // Removals of the past arrive in any order, and say nothing of the instances that are there now.
  if (change.past && (has_own || change.new_status || change.at_ms < outage.last_own_ms)) return;
  outage.last_own_ms = std::max(outage.last_own_ms, change.at_ms);
  outage.has_worked = outage.has_worked || (!change.past && change.earlier && change.earlier->times.up_since_ms != 0);
  if (!change.new_status)
    outage.news = cause_of_departure(change.old_status, change.cause == core::Cause::cancelled, change.by);
  else
    outage.news = core::is_reserve(change) ? OutageCause::deregistered : OutageCause::starting;
}

/// An instance that starts explains nothing, so a crash loop stays a failure. Otherwise a failure gives way only to a
/// later change, such as a drain.
void ServiceOutages::update_cause(const Sight& sight, Outage& outage) {
  const core::OutageEvidence evidence = sight.node.outage_evidence(sight.service);
  const std::optional<OutageCause> news = std::exchange(outage.news, std::nullopt);
  const OutageCause cause = std::max(evidence.cause, news.value_or(OutageCause::starting));
  if (core::is_failure(cause) || (cause != OutageCause::starting && (news || !core::is_failure(outage.cause))))
    outage.cause = cause;
  outage.has_worked = outage.has_worked || evidence.has_worked;
}

void ServiceOutages::update_failover(const Sight& sight, State& state) {
  state.has_reserve_up = sight.supply.reserves_up > 0;
  if (sight.supply.reserves_serving == 0)
    state.failover.reset();
  else if (!state.failover)
    state.failover = {state.told_failover_ms.value_or(sight.at_ms),
                      names_of_serving_reserves(*sight.node.service(sight.service))};
}

void ServiceOutages::tell_outage(const Sight& sight, State& state, Finding end) {
  if (sight.node.state() != core::NodeState::ready) return;
  if (state.outage && state.outage->has_worked && !state.told_outage_ms) {
    state.told_outage_ms = state.outage->since_ms;
    if (state.outage->is_adopted) return;
    const OutageWords& words = words_for(state.outage->cause);
    record({.at_ms = state.outage->since_ms,
            .cause = cause_number("outage_began"),
            .reason = words.reason,
            .noted_finding = words.finding},
           sight);
  } else if (!state.outage && state.told_outage_ms) {
    std::string_view reason = "an instance works again";
    if (end != Finding::none)
      reason = end == Finding::retired ? "it was retired" : "this node has stopped waiting for it";
    record({.at_ms = std::max(sight.at_ms, *state.told_outage_ms),
            .cause = cause_number("outage_ended"),
            .other_ms = std::exchange(state.told_outage_ms, std::nullopt),
            .reason = reason,
            .noted_finding = end},
           sight);
  }
}

void ServiceOutages::tell_failover(const Sight& sight, State& state) {
  if (sight.node.state() != core::NodeState::ready) return;
  if (state.failover) {
    if (state.told_failover_ms) return;
    state.had_only_reserves = !state.told_outage_ms && !sight.works();
    if (state.had_only_reserves) return;
    state.told_failover_ms = sight.at_ms;
    const OutageWords words =
        state.outage ? words_for(state.outage->cause) : OutageWords{Finding::too_few, "too few of its instances work"};
    return record({.at_ms = sight.at_ms,
                   .cause = cause_number("failover_began"),
                   .reason = words.reason,
                   .noted_finding = words.finding,
                   .host_name = state.failover->served_by},
                  sight);
  }
  const bool had_only_reserves = std::exchange(state.had_only_reserves, false);
  if (!state.told_failover_ms && !(had_only_reserves && sight.works())) return;
  const bool is_idle = sight.works() && sight.node.has_idle_reserve(sight.service);
  OutageWords words{had_only_reserves ? Finding::no_own : Finding::none, "its own instances take the calls"};
  if (!is_idle) words = {Finding::reserve_lost, "its reserve has failed or left"};
  record({.at_ms = std::max(sight.at_ms, state.told_failover_ms.value_or(0)),
          .cause = cause_number("failover_ended"),
          .other_ms = std::exchange(state.told_failover_ms, std::nullopt),
          .reason = words.reason,
          .noted_finding = words.finding},
         sight);
}

void ServiceOutages::record(Event event, const Sight& sight) {
  event.name = sight.service;
  event.node = self_;
  if (event.is_of_outage())
    outage_events_.emplace(sight.service, encode_attached(event));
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
  for (std::string& service : node.services_with_unusual_supply()) states_.try_emplace(std::move(service));
  std::vector<States::iterator> without_instances;
  for (auto place = states_.begin(); place != states_.end();) {
    auto& [service, state] = *place;
    const Sight sight{node, service, node.supply(service), now_ms};
    Finding end = Finding::none;
    if (sight.works()) {
      state.outage.reset();
    } else if (sight.supply.own > 0) {
      if (!state.outage) state.outage = Outage{{now_ms, OutageCause::starting}};
      state.outage->last_own_ms = now_ms;
      update_cause(sight, *state.outage);
    } else if (state.outage && node.state() == core::NodeState::ready) {
      if (std::chrono::milliseconds(now_ms - state.outage->last_own_ms) >= EmptyServices::memory)
        end = Finding::forgotten;
      if (is_retired(service, state.outage->last_own_ms)) end = Finding::retired;
      if (end != Finding::none) state.outage.reset();
    }
    update_failover(sight, state);
    tell_outage(sight, state, end);
    tell_failover(sight, state);
    if (state.outage && !node.has_instances(service)) without_instances.push_back(place);
    place = state.is_empty() ? states_.erase(place) : std::next(place);
  }
  forget_excess(node, std::move(without_instances), now_ms);
}

/// The oldest go first, and those that were ended on purpose before the others.
void ServiceOutages::forget_excess(const core::Node& node, std::vector<States::iterator> without_instances,
                                   core::WallMs now_ms) {
  if (without_instances.size() <= EmptyServices::services_max) return;
  model::stable_sort(without_instances, {}, [](States::iterator one) {
    return std::pair(core::is_failure(one->second.outage->cause), one->second.outage->last_own_ms);
  });
  without_instances.resize(without_instances.size() - EmptyServices::services_max);
  for (const States::iterator place : without_instances) {
    place->second.outage.reset();
    tell_outage({node, place->first, {}, now_ms}, place->second, Finding::forgotten);
    states_.erase(place);
  }
}

std::vector<api::v1::DisruptedService> ServiceOutages::services() const {
  std::vector<api::v1::DisruptedService> out;
  for (const auto& [service, state] : states_)
    if (state.outage || state.has_reserve_up)
      out.push_back({service, state.outage, state.failover, state.has_reserve_up});
  return out;
}

bool ServiceOutages::has_outage(std::string_view service) const {
  const auto found = states_.find(service);
  return found != states_.end() && found->second.outage;
}

/// Those with a reserve come first, since a message has room for only so many.
std::vector<peer::OutageNotice> ServiceOutages::notices(const core::Node& node, core::WallMs now_ms) const {
  std::vector<peer::OutageNotice> out;
  for (const bool has_instances : {true, false})
    for (const auto& [service, state] : states_)
      if (state.outage && node.has_instances(service) == has_instances && node.supply(service).own == 0)
        out.push_back({service, now_ms - state.outage->since_ms, now_ms - state.outage->last_own_ms,
                       static_cast<std::uint8_t>(state.outage->cause)});
  return out;
}

void ServiceOutages::adopt(const core::Node& node, const peer::OutageNotice& notice, core::WallMs now_ms) {
  if (node.supply(notice.service).own > 0) return;
  std::optional<Outage>& outage = states_[notice.service].outage;
  if (outage && outage->has_worked) return;
  const OutageCause cause = std::min(static_cast<OutageCause>(notice.cause), OutageCause::failed);
  outage = Outage{{now_ms - notice.age_ms, cause}, now_ms - notice.last_own_age_ms, true, /*is_adopted=*/true};
}

}  // namespace muster::app
