#include <algorithm>
#include <utility>

#include "server/core/base/rules.hpp"
#include "server/core/node_impl.hpp"

// Builds what operators and readers see of the node.
namespace muster::core {

std::uint64_t Node::Impl::clock_limit() const {
  if (!applies(Rule::plausible_clocks)) return model::clock_max;
  // A step that is in doubt raises the limit only while it lasts. Earlier releases follow a step at once.
  HybridClock clock = records.clock();
  clock.own(HybridClock::clock_at(time.wall_ms()));
  return has_member_without_notes() ? clock.limit() : clock.far_limit();
}

Gauges Node::Impl::gauges() const {
  Gauges out;
  out.instances = records.catalog().live();
  out.services = records.catalog().live_services();
  out.preserved = records.catalog().preserved();
  out.presumed_dead = records.catalog().presumed_dead();
  out.checked_instances = checks.size();
  out.late = records.catalog().late();
  out.tombstones = tombstones.size();
  out.orphaned_overrides = overrides.orphaned().size();
  out.changes = records.log().size();
  out.isolated = membership.isolated(settings.peers, time.running());
  out.announces_isolation = membership.announces_isolation();
  out.behind = time.behind();
  out.waiting_changes = replication.waiting();
  out.unconfirmed = confirmations.size();
  return out;
}

DeltaViewPtr Node::Impl::delta_view() {
  if (records.log().complete()) return records.delta_view();
  // Some changes were dropped early. Eureka clients would not notice, because their hash covers only status counts. So
  // the delta lists all live instances, and all removed ones of services that still have a live instance.
  std::vector<EntryPtr> ended = tombstones.entries();
  std::erase_if(ended, [&](const EntryPtr& entry) {
    const Service* service = records.catalog().find_service(*entry->service);
    return !service || service->size == 0;
  });
  return records.delta_view_of_all(std::move(ended));
}

std::optional<std::vector<ContentChange>> Node::Impl::changes(std::string_view service, std::uint64_t revision) const {
  const Service* known = records.catalog().find_service(service);
  if (known) return records.log().since(*known, revision);
  // An unknown service has no changes in the log. But it may have had some that were dropped.
  if (!records.log().reaches(revision)) return std::nullopt;
  return std::vector<ContentChange>{};
}

std::vector<OrphanedOverride> Node::Impl::orphaned_overrides(std::size_t limit) const {
  std::vector<OrphanedOverride> out;
  for (const auto& [key, slot] : overrides.orphaned()) {
    if (out.size() == limit) break;
    out.push_back({key, slot->entry->record.override_});
  }
  return out;
}

SelfPreservationView Node::Impl::self_preservation_view(Now now) const {
  auto out =
      cluster_preservation.view(settings.self_preservation.enabled, {time.running_at(now.monotonic), now.wall_ms});
  out.presumed_dead = records.catalog().presumed_dead();
  for (const auto& gone : gone_before()) out.missing.push_back(gone.address);
  return out;
}

Reach Node::Impl::reach_of(const Membership::Member& member, Monotonic running) const {
  if (member.linked) return Reach::linked;
  if (member.left) return Reach::left;
  return membership.is_reachable(member.origin.node, running) ? Reach::relayed : Reach::unreachable;
}

/// Returns the live instances and orphaned overrides that a peer of this dialect does not get.
Withheld Node::Impl::withheld_from(Dialect dialect) const {
  if (dialect == Dialect::extensible) return {};
  Withheld out = tree().withheld(dialect);
  for (const auto& [key, slot] : overrides.orphaned()) {
    if (peer::reads_key(dialect, key.service, key.id)) continue;
    ++out.records;
    if (out.examples.size() < Withheld::examples_max) out.examples.push_back(key);
  }
  return out;
}

/// The clients of a node whose process has ended move at once. Those of a hung node or a lost host wait for their
/// time-outs, also if another node has replaced it meanwhile. Spring's have needed up to 15 minutes.
void Node::Impl::expect_late_readers(const Membership::Member& member) {
  constexpr Monotonic silence_min = std::chrono::seconds(10);
  constexpr Monotonic wait_max = std::chrono::minutes(20);
  if (member.closed_link || time.running() - member.last_message < silence_min) return;
  if (time.running() >= late_readers_until) late_readers_from = member.last_message + settings.change_retention / 2;
  late_readers_until = std::max(late_readers_until, member.last_message + wait_max);
}

/// Reports which nodes came and went.
void Node::Impl::watch_nodes() {
  node_watch.keep(membership.members());
  for (const auto& [node, member] : membership.members()) {
    if (!member.linked && names.replaced(node)) continue;
    const Reach reach = reach_of(member, time.running());
    expect_late_readers(member);
    if (const auto news = node_watch.update(member.origin, reach, member.last_message, time.running()))
      effects.nodes.push_back({names.name(node), reach, news->known, news->away, member.leases.count});
  }
}

/// Returns the nodes that others reported as unreachable when this node started. Empty once all listed peers have a
/// link.
std::vector<peer::Report::Address> Node::Impl::gone_before() const {
  std::vector<peer::Report::Address> out;
  if (settings.peers <= membership.linked()) return out;
  for (const peer::Report::Address& known : names.all())
    if (known.last_message_ms != 0 && known.node != settings.origin.node &&
        !membership.members().contains(known.node) && !names.replaced(known.node))
      out.push_back(known);
  return out;
}

std::vector<PeerView> Node::Impl::peers(Now now) const {
  const Monotonic running = time.running_at(now.monotonic);
  std::vector<PeerView> out;
  for (const auto& [node, member] : membership.members()) {
    if (!member.linked && names.replaced(node)) continue;  // it has returned with another id
    PeerView view;
    view.origin = member.origin;
    view.address = names.name(node);
    view.reach = reach_of(member, running);
    view.lasting = member.lasting;
    view.linked = member.linked;
    view.reachable = membership.is_reachable(node, running);
    view.ready = view.reachable && !member.left && member.ready;
    view.merged = replication.merged(member.origin);
    view.leases = member.leases.count;
    view.last_message = running - member.last_message;
    for (const auto& [origin, clock] : replication.known().clocks())
      view.lacks += member.known.at(origin) < clock ? 1 : 0;
    for (const auto& [origin, clock] : member.known.clocks())
      view.lacking += replication.known().at(origin) < clock ? 1 : 0;
    view.equal = member.linked && member.known_complete && view.lacks + view.lacking == 0 &&
                 member.content == tree().root(member.dialect);
    view.withheld = withheld_from(member.dialect);
    if (const auto last = anti_entropy.last().find(member.origin); last != anti_entropy.last().end()) {
      view.comparison = last->second;
      view.comparison->at = running - last->second.at;
    }
    out.push_back(std::move(view));
  }
  for (const auto& [node, address, last_message_ms] : gone_before()) {
    PeerView view;
    view.origin.node = node;
    view.address = address;
    view.last_message = std::chrono::milliseconds(std::max<WallMs>(now.wall_ms - last_message_ms, 0));
    out.push_back(std::move(view));
  }
  return out;
}

}  // namespace muster::core
