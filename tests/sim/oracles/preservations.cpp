#include "tests/sim/oracles/preservations.hpp"

#include <algorithm>

#include "tests/sim/oracles/exact_expiry.hpp"
#include "tests/sim/sim_node.hpp"
#include "tests/sim/snapshot.hpp"

namespace muster::sim {
namespace {

constexpr std::string_view name = "scopes";
constexpr std::size_t services_min = 3;

/// Counts of one scope. The oracle cannot know every lease state exactly, so each count has a minimum ("sure") and a
/// maximum. Members are addresses. An address fails when no instance at it renews.
struct Tally {
  std::size_t members_min = 0, members_max = 0;
  std::size_t failing_sure = 0, failing_max = 0;
  std::size_t instances_max = 0;
  std::map<std::string, std::size_t> failing_min;  ///< the minimum of failing instances, by service
  std::map<std::string, std::size_t> failing_max_by_service;

  std::size_t instances_sure() const {  ///< the minimum of failing instances
    std::size_t total = 0;
    for (const auto& [service, count] : failing_min) total += count;
    return total;
  }
  std::size_t others_sure() const {  ///< the same, without the service that has most of them
    std::size_t biggest = 0;
    for (const auto& [service, count] : failing_min) biggest = std::max(biggest, count);
    return instances_sure() - biggest;
  }
};

/// What the oracle knows of one address.
struct Seen {
  bool member_sure = false;
  bool renews_sure = false, renews_maybe = false;
};

std::string subnet(const std::string& address) {
  return address.substr(0, address.rfind('.')) + ".0/24";
}

bool in_scope(const core::Key& key, const Belief& belief, core::ScopeKind kind, const std::string& scope) {
  switch (kind) {
    case core::ScopeKind::service:
      return key.service == scope;
    case core::ScopeKind::subnet:
      return subnet(belief.address) == scope;
    case core::ScopeKind::zone:
      return belief.zone == scope;
    case core::ScopeKind::home:  // a single node is the home of all leases
      return false;
    case core::ScopeKind::all:
      return true;
  }
  return false;
}

Tally count(const Ledger& ledger, const SimNode& node, core::ScopeKind kind, const std::string& scope) {
  Tally tally;
  const core::Monotonic now = node.running();
  constexpr core::Monotonic slack = ExactExpiry::tolerance;
  std::map<std::string, Seen> addresses;
  for (const auto& [key, belief] : ledger.beliefs()) {
    if (!in_scope(key, belief, kind, scope)) continue;
    const core::Monotonic late = core::Monotonic(std::chrono::seconds(belief.terms.interval_s)) * 3 / 2;
    const core::Monotonic gone = now - belief.left - std::chrono::seconds(belief.terms.duration_s);
    // Leases that a preservation evicts when it ends leave the count at once, so that they do not start the next
    // preservation.
    const bool fell = !belief.live && belief.left_by == core::Cause::expired;
    const bool member_sure = belief.live || (fell && gone < -slack),
               member_maybe = belief.live || (fell && gone < slack);
    const bool failing_sure = belief.live ? now - belief.touched > late + slack : member_sure;
    const bool failing_maybe = belief.live ? now - belief.renewed >= late - slack : member_maybe;
    if (!member_maybe) continue;
    ++tally.instances_max;
    Seen& seen = addresses[belief.address];
    seen.member_sure = seen.member_sure || member_sure;
    seen.renews_sure = seen.renews_sure || (member_sure && !failing_maybe);
    seen.renews_maybe = seen.renews_maybe || !failing_sure;
    if (failing_sure) ++tally.failing_min[key.service];
    if (failing_maybe) ++tally.failing_max_by_service[key.service];
  }
  tally.members_max = addresses.size();
  for (const auto& [address, seen] : addresses) {
    tally.members_min += seen.member_sure ? 1 : 0;
    tally.failing_sure += seen.member_sure && !seen.renews_maybe ? 1 : 0;
    tally.failing_max += seen.renews_sure ? 0 : 1;
  }
  return tally;
}

/// The share of members that must fail. For a network it is one half: if more than half renews, the network works. For
/// a single service the share is a setting.
std::size_t percent_of(core::ScopeKind kind, const core::SelfPreservationSettings& rules) {
  return kind == core::ScopeKind::service ? rules.failing_percent : 50;
}

std::string describe(core::ScopeKind kind, const std::string& scope, const Tally& tally) {
  return std::string(to_string(kind)) + " '" + scope + "' (members " + std::to_string(tally.members_min) + " to " +
         std::to_string(tally.members_max) + ", failing " + std::to_string(tally.failing_sure) + " to " +
         std::to_string(tally.failing_max) + ")";
}

}  // namespace

void Preservations::after(SimNode& node, const Step& step) {
  // A node at its limit of tombstones has forgotten some dead instances and counts fewer than this oracle.
  forgets_ = forgets_ || node.core().gauges().tombstones >= node.settings().limits.tombstones;
  for (const core::PreservationChange& change : step.effects.preservations) {
    const ScopeName scope{change.preservation.kind, change.preservation.name};
    if (change.began) {
      began(node, step, change.preservation);
      if (!begun_.emplace(scope, step.running).second) violated(node, name, "a preservation began twice");
    } else if (begun_.erase(scope) == 0) {
      violated(node, name, "a preservation ended that had not begun");
    }
  }
  for (const core::Change& change : step.effects.changes)
    if (change.cause == core::Cause::expired) evicted(node, step, change.entry->key());
}

void Preservations::began(SimNode& node, const Step&, const core::Preservation& preservation) {
  const core::SelfPreservationSettings& rules = node.settings().self_preservation;
  Tally tally = count(*ledger_, node, preservation.kind, preservation.name);
  // The request of this step may have added or removed a member.
  tally.failing_max += 1;
  tally.members_max += 1;
  tally.members_min -= std::min<std::size_t>(tally.members_min, 1);
  const bool anomalous = tally.members_max >= rules.instances_min && tally.failing_max >= rules.failing_min &&
                         tally.failing_max * 100 >= tally.members_min * percent_of(preservation.kind, rules);
  if (!rules.enabled || (!anomalous && !forgets_))
    violated(node, name,
             describe(preservation.kind, preservation.name, tally) + " is preserved although too few members fail");
  if (preservation.kind != core::ScopeKind::service && tally.failing_max_by_service.size() + 1 < services_min)
    violated(
        node, name,
        describe(preservation.kind, preservation.name, tally) + " is preserved although only a single service fails");
  if (preservation.reason.empty())
    violated(node, name, describe(preservation.kind, preservation.name, tally) + " is preserved without a reason");
}

void Preservations::evicted(SimNode& node, const Step&, const core::Key& key) {
  const core::SelfPreservationSettings& rules = node.settings().self_preservation;
  if (!rules.enabled || forgets_) return;
  const Belief& belief = *ledger_->find(key);
  const ScopeName scopes[] = {{core::ScopeKind::service, key.service},
                              {core::ScopeKind::subnet, subnet(belief.address)},
                              {core::ScopeKind::zone, belief.zone},
                              {core::ScopeKind::all, ""}};
  for (const auto& [kind, scope] : scopes) {
    if (kind == core::ScopeKind::zone && scope.empty()) continue;
    const Tally tally = count(*ledger_, node, kind, scope);
    const std::size_t failing = tally.failing_sure;
    const bool anomalous = tally.members_min > rules.instances_min && failing >= rules.failing_min &&
                           failing * 100 >= (tally.members_max + 1) * percent_of(kind, rules) &&
                           tally.instances_sure() * 100 >= (tally.instances_max + 1) * percent_of(kind, rules);
    if (!anomalous) continue;
    const bool several = tally.failing_min.size() >= services_min && tally.others_sure() * 2 >= rules.failing_min;
    if (kind == core::ScopeKind::service || several)
      violated(node, name,
               to_string(key) + " was evicted although " + describe(kind, scope, tally) + " fails as a whole");
  }
}

void Preservations::poll(SimNode& node, const Poll& poll) {
  const core::SelfPreservationSettings& rules = node.settings().self_preservation;
  const std::vector<core::Preservation> shown = node.core().self_preservation(poll.now).preservations;
  if (shown.size() != begun_.size()) violated(node, name, "the list of preservations differs from the published ones");
  for (const auto& [scope, since] : begun_) {
    const std::chrono::seconds limit =
        scope.first == core::ScopeKind::service ? rules.preserve_max_service : rules.preserve_max_infrastructure;
    if (node.running() - since > limit + ending_max)
      violated(node, name, "the preservation of '" + scope.second + "' does not end");
  }
  std::size_t preserved = 0, counted = 0;
  for (const core::Preservation& preservation : shown) counted += preservation.preserved_count;
  for (const auto& [key, seen] : poll.snapshot) {
    if (seen.lease != core::LeaseState::preserved) continue;
    ++preserved;
    const Belief* belief = ledger_->find(key);
    const bool covered =
        belief != nullptr && std::any_of(shown.begin(), shown.end(), [&](const core::Preservation& preservation) {
          return in_scope(key, *belief, preservation.kind, preservation.name);
        });
    if (!covered) violated(node, name, to_string(key) + " is preserved but in no preserved scope");
  }
  if (preserved != counted)
    violated(node, name,
             std::to_string(preserved) + " leases are preserved, the scopes count " + std::to_string(counted));
}

}  // namespace muster::sim
