#include "server/core/node.hpp"

#include <utility>

#include "server/core/node_impl.hpp"

namespace muster::core {
namespace {

struct KeyOfCommand {
  template <class Any>
  Key operator()(const Any& command) const {
    if constexpr (std::is_same_v<Any, RenewMany> || std::is_same_v<Any, ReleasePreservation>)
      return {};
    else
      return command.key;
  }
};

}  // namespace

// --- the parts of a node

Node::Impl::Impl(Settings initial, Now now, std::uint64_t seed)
    : settings(std::move(initial)),
      time(now),
      wheel(now.monotonic),
      membership(settings.origin, outbox),
      replication(settings.origin, *this, outbox, membership, now.monotonic),
      records(settings.origin, settings.clock_mark, seed, time, replication),
      leases(settings, time, wheel, membership, outbox, records),
      overrides(time, membership, records),
      tombstones(time, wheel, replication),
      confirmations(settings.origin, time, membership, replication, outbox),
      anti_entropy(*this, outbox, membership),
      startup(settings.served_before, now.monotonic),
      probes(settings.crash_detection, time),
      ports(settings, time, membership, outbox, records, probes),
      crashes(settings, time, membership, names, outbox, records, leases, overrides, probes, ports),
      checks(settings, time, membership, names, outbox, records, overrides),
      liveness(settings, time, membership, records, leases, ports, checks),
      cluster_preservation(settings.origin.node, leases.self_preservation(), membership, names, outbox, effects),
      began(now.monotonic) {
  update_startup();
}

void Node::Impl::reconfigure(const Settings& changed) {
  const auto origin = settings.origin;
  settings = changed;
  settings.origin = origin;
  leases.self_preservation().reconfigure(settings.self_preservation);
  names.set_address(origin.node, settings.address);
}

Effects Node::Impl::handle(Event&& event, Now now) {
  time.advance(now);
  records.clock().own(HybridClock::clock_at(time.trusted().ms()));
  std::visit([this](auto& each) { on(std::move(each)); }, event);
  if (records.take_emptied()) liveness.review();
  // This is done at the end, because commands still use their slots.
  while (tombstones.size() > settings.limits.tombstones) forget(tombstones.oldest());
  records.trim_log(settings.change_retention, settings.limits.changes);
  return {.replies = std::move(effects.replies),
          .changes = records.take_changes(),
          .preservations = std::move(effects.preservations),
          .nodes = std::move(effects.nodes),
          .messages = outbox.take(),
          .probes = probes.take(),
          .checks = checks.take_runs(),
          .wake_up = time.wake_up()};
}

void Node::Impl::on(Request&& request) {
  caller = request.caller.get();
  if (caller) records.set_by(caller->name());
  if (const auto* cancel = std::get_if<Cancel>(&request.command); caller && cancel && !cancel->reason.empty())
    records.set_by(caller->name() + " (" + cancel->reason + ")");
  if (caller && caller->keeps_connection) crashes.heard_over_kept_connection(*caller);
  via_gateway = caller && !caller->gateway.empty();
  Reply done{request.id, via_gateway
                             ? execute_from_gateway(request.command, std::visit(KeyOfCommand{}, request.command))
                             : dispatch(request.command)};
  Outcome& outcome = done.outcome;
  if (refill.phase() != RefillPhase::complete) watch_for_earlier_life(request.command, outcome);
  caller = nullptr;
  via_gateway = false;
  records.set_by({});
  if (!outcome.unanswered.empty())
    cluster_preservation.await(request.id, std::move(outcome));
  else if (request.confirm && executed(outcome.result) && membership.any_linked())
    confirmations.await(request.id, std::move(outcome), std::visit(KeyOfCommand{}, request.command));
  else
    effects.replies.push_back(std::move(done));
}

// --- the interface

Node::Node(Settings settings, Now now, std::uint64_t seed) : impl_(std::make_unique<Impl>(settings, now, seed)) {}
Node::~Node() = default;

Effects Node::handle(Event event, Now now) {
  return impl_->handle(std::move(event), now);
}
ServiceViewPtr Node::service(std::string_view name) const {
  return impl_->records.catalog().service_view(name);
}
RegistryViewPtr Node::registry() {
  return impl_->records.catalog().registry_view();
}
InstanceState Node::instance(const Key& key) const {
  const Slot* slot = impl_->records.find(key);
  if (slot == nullptr || !slot->live) return {};
  return {slot->entry, slot->lease, slot->renewed_ms, 0, slot->dirty_ms};
}
LastCheck Node::last_check(const Key& key) const {
  const Slot* slot = impl_->records.find(key);
  return slot != nullptr && slot->live && is_checked(slot->entry->record) ? impl_->checks.last(*slot) : LastCheck{};
}
bool Node::owns_check(const Key& key) const {
  const Slot* slot = impl_->records.find(key);
  return slot != nullptr && slot->live && is_checked(slot->entry->record) &&
         impl_->checks.owner(*slot) == impl_->settings.origin.node;
}
EntryPtr Node::ended(const Key& key) const {
  const Slot* slot = impl_->records.find(key);
  return slot != nullptr && !slot->live && slot->entry->record.tombstone ? slot->entry : nullptr;
}
std::vector<GatewayInstances> Node::by_gateway(std::size_t examples_max) const {
  std::vector<GatewayInstances> out;
  for (const auto& [gateway, keys] : impl_->records.catalog().by_gateway()) {
    const auto examples = static_cast<std::ptrdiff_t>(std::min(examples_max, keys.size()));
    out.push_back({gateway, keys.size(), {keys.begin(), std::next(keys.begin(), examples)}});
  }
  return out;
}
std::vector<EntryPtr> Node::all_ended() const {
  return impl_->tombstones.entries();
}
void Node::drop_views() {
  impl_->records.drop_views();
}
bool Node::may_import() const {
  return impl_->startup.has_waited();
}
DeltaReach Node::delta_reach() const {
  const Monotonic now = impl_->time.running();
  return {impl_->settings.change_retention, now >= impl_->late_readers_from && now < impl_->late_readers_until};
}
DeltaViewPtr Node::delta() {
  return impl_->delta_view();
}
std::vector<LeasedSegment> Node::leased_segments() const {
  return impl_->records.catalog().leased_segments();
}
ServicesViewPtr Node::services() {
  return impl_->records.catalog().services_view();
}
std::vector<ServiceViewPtr> Node::services_of_vip(std::string_view name, bool secure) {
  return impl_->records.catalog().services_of_vip(name, secure);
}
std::vector<std::string> Node::services_of_vip_key(std::string_view key) const {
  return impl_->records.catalog().services_of_vip_key(key);
}
std::vector<OrphanedOverride> Node::orphaned_overrides(std::size_t limit) const {
  return impl_->orphaned_overrides(limit);
}
std::size_t Node::orphaned_override_count() const {
  return impl_->overrides.orphaned().size();
}
const VersionVector& Node::known() const {
  return impl_->replication.known();
}
Snapshot Node::snapshot() {
  return {impl_->cut(), impl_->replication.known(), impl_->replication.floors()};
}
std::uint64_t Node::clock() const {
  return impl_->records.clock().last();
}
std::uint64_t Node::clock_limit() const {
  return impl_->clock_limit();
}
void Node::restore(const KeyedRecord& item) {
  impl_->restore(item);
}
void Node::restored(const VersionVector& known, const VersionVector& floors) {
  impl_->restored(known, floors);
}
void Node::corrupt(const Key& key) {
  impl_->corrupt(key);
}
NodeState Node::state() const {
  return impl_->startup.state();
}
std::vector<PeerView> Node::peers(Now now) const {
  return impl_->peers(now);
}
bool Node::follows(std::uint64_t connection) const {
  return impl_->crashes.follows(connection);
}
std::uint64_t Node::content_root() const {
  return impl_->records.catalog().tree().root();
}
std::string Node::address_of(std::uint64_t node) const {
  return impl_->names.name(node);
}
const NodeNames& Node::names() const {
  return impl_->names;
}
Counters Node::counters() const {
  Counters out = impl_->counters;
  out.repaired = impl_->anti_entropy.repaired();
  out.crashes = impl_->crashes.counters();
  out.checks = impl_->checks.total();
  out.pauses = impl_->time.pauses();
  out.comparisons = impl_->anti_entropy.runs();
  return out;
}
Gauges Node::gauges() const {
  return impl_->gauges();
}
void Node::reconfigure(const Settings& settings) {
  impl_->reconfigure(settings);
}

SelfPreservationView Node::self_preservation(Now now) const {
  return impl_->self_preservation_view(now);
}

std::optional<std::vector<ContentChange>> Node::changes(std::string_view service, std::uint64_t revision) const {
  return impl_->changes(service, revision);
}

std::uint64_t Node::revision() const {
  return impl_->records.revision();
}
Update Node::everything(const FollowedServices& services) const {
  return impl_->everything(services);
}
Update Node::update(const FollowedServices& services, std::uint64_t revision) const {
  return impl_->update(services, revision);
}
Update Node::update(const FollowedServices& services, const Position& position) const {
  return impl_->update(services, position);
}
bool Node::shows_more_than_known() const {
  return impl_->records.catalog().presumed_dead() > 0 || impl_->replication.has_unnamed_writes();
}
bool Node::is_behind(const VersionVector& known) const {
  return impl_->is_behind(known);
}

}  // namespace muster::core
