#include "server/core/node.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>

#include "server/core/base/guesses.hpp"
#include "server/core/base/rules.hpp"
#include "server/core/base/timer_wheel.hpp"
#include "server/core/catalog/supplies.hpp"
#include "server/core/cluster/confirmations.hpp"
#include "server/core/encoding/dated_writes.hpp"
#include "server/core/health/failed_majorities.hpp"
#include "server/core/node/beacons.hpp"
#include "server/core/node/change_feed.hpp"
#include "server/core/node/commands.hpp"
#include "server/core/node/durable_writes.hpp"
#include "server/core/node/peer_report.hpp"
#include "server/core/node/readiness.hpp"
#include "server/core/node/replica.hpp"

namespace muster::core {

/// Owns the parts of a node, and passes each event to those that it concerns. Each part keeps its own invariants, and
/// knows only parts that are declared before it. Replication and AntiEntropy reach Replica through their Store
/// interfaces.
class Node::Impl {
 public:
  Impl(Settings initial, Now now, std::uint64_t seed);

  Effects handle(Event&& event, Now now);
  void reconfigure(const Settings& changed);
  std::uint64_t clock_limit() const;
  Gauges gauges() const;
  std::vector<OrphanedOverride> orphaned_overrides(std::size_t limit) const;
  SelfPreservationView self_preservation_view(Now now) const;

  Settings settings;
  RunningTime time;
  TimerWheel wheel;
  Outbox outbox;
  Membership membership;
  Replication replication;
  Records records;
  Leases leases;
  Overrides overrides;
  Tombstones tombstones;
  Facts facts{settings, time, records};
  Confirmations confirmations;
  AntiEntropy anti_entropy;
  Startup startup;
  Refill refill{settings.lease.defaults.interval_s, time.running()};
  NodeNames names;
  NodePart part{settings, time, membership, names, outbox, records};
  Prober prober{part};
  Ports ports{part, prober};
  Suspects suspects{part, leases, prober, ports};
  Census census{part, prober, ports, suspects};
  Checks checks{part, leases, overrides, ports, suspects, census};
  Successors successors{part, leases, census, checks};
  FailureDetector detector{part, leases, prober, ports, suspects, census, checks};
  Liveness liveness{part, leases, overrides, ports, suspects, census, checks, successors};
  Effects effects;  ///< the effects of the event that is being handled
  ClusterPreservation cluster_preservation;
  MemoryBudget budget{settings, time, records.catalog(), startup};
  SpareRoom spare_room{settings, time, records.catalog(), refill};
  Lifecycle lifecycle{settings, time, records, leases, overrides, tombstones, detector, checks, budget};
  StatusWrites status_writes{settings, records, overrides, detector, time};
  HostDrains host_drains{settings, time, replication, records, overrides};
  FailedMajorities failed_majorities{part, tombstones};
  Registrations registrations{settings, time,      membership,    records, leases,     overrides,  detector,
                              checks,   lifecycle, status_writes, budget,  spare_room, tombstones, host_drains};
  Commands commands{settings,  time,          membership,    records,    leases,   overrides,
                    startup,   detector,      checks,        successors, liveness, cluster_preservation,
                    lifecycle, status_writes, registrations, names,      budget,   host_drains,
                    facts};
  Replica replica{settings,   time,    membership, replication, records,  leases,    overrides,
                  tombstones, startup, names,      checks,      detector, lifecycle, facts};
  ChangeFeed change_feed{settings, replication, records, tombstones, facts, replica};
  PeerReport peer_report{settings, time, membership, replication, records, anti_entropy, names};
  Beacons beacons{settings, time, membership, replication, records, leases, anti_entropy, startup, refill};
  Readiness readiness{settings, time, membership, replication, records, startup, refill, beacons};
  DurableWrites durable_writes{settings, time, membership, outbox, records, effects.replies};

 private:
  // One for each kind of Event.
  void on(Request&& request);
  void on(Timer);
  void on(PeerUp up);
  void on(PeerDown down);
  void on(PeerMessage received);
  void on(ConnectionClosed closed) { detector.connections().closed(closed.connection, closed.by_client); }
  void on(Backlog backlog) { time.set_behind(backlog.behind, settings.self_preservation.preserve_max_infrastructure); }
  void on(const Probed& probed) { detector.receive(probed); }
  void on(Checked checked) { checks.receive(std::move(checked)); }
  void on(const HostSilence& silence) { detector.receive(silence); }
  void on(Reader reader) { readiness.notice(reader); }
  void on(DiskReport report) { durable_writes.receive(report); }

  void keep_services_available();
  void store_for_peer(const model::Origin& peer, const peer::StoreRequest& request);
  void expire();
  void on_timer(Slot& slot);
  void reply(std::vector<Reply> replies);
};

Node::Impl::Impl(Settings initial, Now now, std::uint64_t seed)
    : settings(std::move(initial)),
      time(now),
      wheel(now.monotonic),
      membership(settings.origin, outbox),
      replication(settings.origin, outbox, membership, now.monotonic),
      records(settings.origin, settings.clock_mark, seed, time, replication),
      leases(settings, time, wheel, membership, outbox, records),
      overrides(time, membership, records),
      tombstones(time, wheel, replication, seed),
      confirmations(settings.origin, time, membership, replication, outbox),
      anti_entropy(outbox, membership),
      startup(settings.served_before, now.monotonic),
      cluster_preservation(settings.origin.node, leases.self_preservation(), membership, names, outbox, effects) {
  replication.connect(replica);
  anti_entropy.connect(replica);
  readiness.update_startup();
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
  records.clock().pass_time(time.trusted().ms(), time.monotonic());
  std::visit([this](auto& each) { on(std::move(each)); }, event);
  if (suspects.has_news()) [[unlikely]] {
    liveness.review_soon();
    ports.send();
    leases.states().pass_time();  // peers learn with a crash that its lease is late
  }
  if (!records.changes().empty() || records.catalog().has_changed_standings()) keep_services_available();
  // This is done at the end, because commands still use their slots.
  lifecycle.trim_tombstones();
  records.trim_log(settings.change_retention, settings.limits.changes);
  return {.replies = std::move(effects.replies),
          .changes = records.take_changes(),
          .preservations = std::move(effects.preservations),
          .nodes = std::move(effects.nodes),
          .facts = facts.take_news(),
          .messages = outbox.take(),
          .probes = prober.take_probes(),
          .checks = checks.take_runs(),
          .save = durable_writes.take_save(),
          .durable_result = std::exchange(effects.durable_result, std::nullopt),
          .wake_up = time.wake_up()};
}

/// If a change has taken the last instance of a service away, its reserve steps in. Without one, the instances that
/// were hidden on a hint return.
void Node::Impl::keep_services_available() {
  records.settle_decisions();
  successors.keep_last_instances();
  if (records.take_emptied()) liveness.review();
  records.settle_decisions();
}

void Node::Impl::on(Request&& request) {
  using Unstored = DurableWrites::Unstored;
  const Command& command = request.command;
  const Caller* caller = request.caller.get();
  const Unstored unstored =
      std::holds_alternative<Renew>(command) ? Unstored::not_durable : durable_writes.classify(command, caller);
  if (unstored == Unstored::refusal && !durable_writes.any_disk_works())
    return effects.replies.push_back({request.id, refused_check(CheckRefusal::not_saved, {})});

  Reply done{request.id, commands.run(command, caller)};
  Outcome& outcome = done.outcome;
  if (unstored != Unstored::not_durable) {
    effects.durable_result = outcome.result;
    // A cancel that is repeated after an error must not look done before it is stored.
    if (executed(outcome.result) ||
        (std::holds_alternative<Cancel>(command) && outcome.result != Result::ignored_as_late))
      durable_writes.await(request.id, key_of_command(command), unstored);
  } else if (readiness.may_show_lost_data(outcome)) {
    readiness.detect_lost_data(command, outcome, is_gateway(caller));
  }

  if (!outcome.unanswered.empty())
    cluster_preservation.await(request.id, std::move(outcome));
  else if (request.confirm && executed(outcome.result) && membership.any_linked())
    confirmations.await(request.id, std::move(outcome));
  else
    durable_writes.reply(std::move(done));
}

void Node::Impl::store_for_peer(const model::Origin& peer, const peer::StoreRequest& request) {
  for (const KeyedRecord& item : request.records) {
    replica.apply(item, {});
    replication.note_transferred(item.record);
  }
  durable_writes.receive(peer, request);
}

/// The four steps must keep their order. Within a step, the order only decides whether a part sees a change in this
/// tick or in the next.
void Node::Impl::on(Timer) {
  // 1. What has run out ends, so that no later step judges or announces it.
  overrides.follow_clock();
  if (time.leases_may_expire()) expire();

  // 2. The node learns where it stands in the cluster.
  leases.send();
  reply(confirmations.pass_time());
  readiness.update_startup();
  replication.pass_time(settings.peers, time.running());
  leases.self_preservation().update_homes([this](const std::string& home) { return peer_report.state_of_home(home); },
                                          time.running());

  // 3. It collects observations, and then judges the instances by them.
  checks.pass_time(startup.ready());
  detector.pass_time(startup.ready());
  successors.pass_time();
  liveness.review_soon();
  failed_majorities.pass_time();
  if (startup.ready()) host_drains.pass_time();

  // 4. It tells its peers and its disk. Lease states go before the beacon, which would renew those leases.
  ports.send();
  leases.states().pass_time();
  anti_entropy.pass_time(time.running());
  membership.pass_time(beacons.own_state(), settings.peers, time.running(), time.awake());
  cluster_preservation.pass_time(time.now());
  peer_report.watch_nodes(effects.nodes);
  durable_writes.pass_time();
  time.sleep();
}

void Node::Impl::expire() {
  wheel.advance(time.read_until(), [this](TimerHook& hook) { on_timer(static_cast<Slot&>(hook)); });
  const auto progress = leases.pass_time(replication.is_pulling());
  const std::uint64_t self = settings.origin.node;
  for (const Preservation& preservation : progress.began)
    effects.preservations.push_back({cluster_preservation.for_display(preservation, self), true, self});
  for (const auto& [slot, cause, by] : progress.evict) {
    records.set_by(by);
    lifecycle.evict(*slot, cause);
  }
  records.set_by({});
  for (const Preservation& preservation : progress.ended)
    effects.preservations.push_back({cluster_preservation.for_display(preservation, self), false, self});
  for (Slot* slot : checks.review(startup.ready())) lifecycle.evict(*slot, Cause::expired);
  if (!startup.has_waited()) return;  // its peers may yet tell it that its clock is ahead
  facts.pass_time();
  while (Slot* slot = overrides.next_due()) {
    overrides.end(*slot);
    lifecycle.keep_end_of_override(*slot);
  }
}

/// The timer of a slot is for its lease while the instance is live, and then for its tombstone.
void Node::Impl::on_timer(Slot& slot) {
  if (slot.live) {
    successors.judge_lease(slot);
    if (leases.has_expired(slot) && applies(Guess::lease_ends)) lifecycle.evict(slot, Cause::expired);
  } else if (leases.forget(slot)) {  // it expired, and has now counted as failing for one more lease duration
    tombstones.schedule(slot, settings.tombstone_retention);
  } else if (tombstones.may_forget(slot, settings.peers)) {
    lifecycle.archive_or_forget(slot);
  }
}

void Node::Impl::reply(std::vector<Reply> replies) {
  for (Reply& each : replies) durable_writes.reply(std::move(each));
}

void Node::Impl::on(PeerUp up) {
  membership.up(up.peer, up.lasting, time.running());
  names.set_address(up.peer.node, up.address);
  membership.send_first_beacon(up.peer, beacons.own_state(), time.running());
  replication.up(up.peer, time.running());
  leases.states().send_all(up.peer);
  ports.up(up.peer, replication.known());
  checks.up(up.peer);
  if (up.stores) durable_writes.up(up.peer);
  cluster_preservation.send_first_report(up.peer, time.now());
}

void Node::Impl::on(PeerDown down) {
  const model::Origin& peer = down.peer;
  peer_report.down(peer, down.left);
  membership.down(peer, down.left, time.running());
  replication.down(peer);
  anti_entropy.down(peer);
  leases.states().down(peer);
  checks.down(peer);
  durable_writes.down(peer);
}

void Node::Impl::on(PeerMessage received) {
  const auto apply = [&](auto& message) {
    using Message = std::decay_t<decltype(message)>;
    const model::Origin& peer = received.peer;
    if constexpr (std::is_same_v<Message, StateChunk>)
      if (!message.records.empty()) membership.note_progress(peer, time.running());
    if constexpr (std::is_same_v<Message, peer::Beacon>)
      beacons.apply_beacon(peer, message);
    else if constexpr (std::is_same_v<Message, peer::Applied>)
      reply(confirmations.receive(peer, message));
    else if constexpr (std::is_same_v<Message, peer::PortReports>)
      suspects.receive(peer, message);
    else if constexpr (std::is_same_v<Message, peer::CheckNotes>)
      checks.receive(peer, message);
    else if constexpr (std::is_same_v<Message, peer::StoreRequest>)
      store_for_peer(peer, message);
    else if constexpr (std::is_same_v<Message, peer::StoreResponse>)
      durable_writes.receive(peer, message);
    else if constexpr (std::is_same_v<Message, Renewals>)
      leases.receive(peer, message);
    else if constexpr (std::is_same_v<Message, peer::LeaseStates>)
      leases.states().receive(peer, message);
    else if constexpr (std::is_same_v<Message, peer::Report>)
      names.add(message.addresses), cluster_preservation.receive(peer, std::move(message));
    else if constexpr (std::is_same_v<Message, peer::Release>)
      cluster_preservation.receive(message, time.now());
    else if constexpr (std::is_same_v<Message, Pull> || std::is_same_v<Message, ChunkApplied>)
      replication.receive(peer, message, time.running());
    else if constexpr (std::is_same_v<Message, Changes> || std::is_same_v<Message, StateChunk>)
      replication.receive(peer, std::move(message), time.running());
    else if constexpr (std::is_same_v<Message, peer::DigestAsk> || std::is_same_v<Message, peer::Repair>)
      anti_entropy.receive(peer, message);
    else
      anti_entropy.receive(peer, message, time.running());
  };
  std::visit(apply, received.message);
  membership.note_caught_up(replication.known(), time.running());
  readiness.update_startup();
}

std::uint64_t Node::Impl::clock_limit() const {
  if (!applies(Rule::plausible_clocks)) return model::clock_max;
  // A step that is in doubt raises the limit only while it lasts.
  HybridClock clock = records.clock();
  clock.own(HybridClock::clock_at(time.wall_ms()));
  return clock.limit();
}

Gauges Node::Impl::gauges() const {
  Gauges out;
  out.instances = records.catalog().live();
  out.instance_bytes = records.catalog().live_bytes();
  out.content_bytes = records.catalog().content_bytes();
  out.counted_bytes = records.catalog().counted_bytes(settings.limits.memory);
  out.tombstone_bytes = tombstones.bytes();
  out.archive_bytes = tombstones.archive_bytes();
  out.orphan_bytes = records.catalog().orphan_bytes();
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

std::vector<OrphanedOverride> Node::Impl::orphaned_overrides(std::size_t limit) const {
  std::vector<OrphanedOverride> out;
  for (const auto& [key, slot] : overrides.orphaned()) {
    if (out.size() == limit) break;
    out.push_back({key, slot->entry->record.override_, slot->entry->record.extensions});
  }
  return out;
}

SelfPreservationView Node::Impl::self_preservation_view(Now now) const {
  auto out =
      cluster_preservation.view(settings.self_preservation.enabled, {time.running_at(now.monotonic), now.wall_ms});
  out.presumed_dead = records.catalog().presumed_dead();
  for (const auto& gone : peer_report.gone_before()) out.missing.push_back(gone.address);
  return out;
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
  return {slot->entry, slot->lease_state(), slot->lease.renewed_ms(), 0, slot->claims.dirty_ms()};
}
LastCheck Node::last_check(const Key& key) const {
  const Slot* slot = impl_->records.find(key);
  return slot != nullptr && slot->live && is_checked(slot->entry->record) ? impl_->checks.last(*slot) : LastCheck{};
}
bool Node::owns_check(const Key& key) const {
  const Slot* slot = impl_->records.find(key);
  return slot != nullptr && slot->live && is_checked(slot->entry->record) && impl_->checks.owns(slot->key_hash);
}
EntryPtr Node::ended(const Key& key) const {
  const Slot* slot = impl_->records.find(key);
  return slot != nullptr && !slot->live && !slot->archived && slot->entry->record.tombstone ? slot->entry : nullptr;
}

EntryPtr Node::orphaned(const Key& key) const {
  const auto found = impl_->overrides.orphaned().find(key);
  return found != impl_->overrides.orphaned().end() ? found->second->entry : nullptr;
}

std::vector<EntryPtr> Node::host_drains() const {
  std::vector<EntryPtr> out;
  for (const auto& [key, slot] : impl_->overrides.of_hosts()) out.push_back(slot->entry);
  return out;
}

std::string Node::host_name_at(std::string_view address) const {
  return impl_->host_drains.name_at(address);
}

std::uint64_t Node::orphaned_overrides_revision() const {
  return impl_->overrides.orphaned_revision();
}

VersionMs Node::removed_ms(const Key& key) const {
  const Slot* slot = impl_->records.find(key);
  return slot != nullptr ? core::removed_ms(slot->entry->record) : 0;
}
std::vector<EntryPtr> Node::restorable(const std::string& service) const {
  std::vector<EntryPtr> out;
  impl_->tombstones.for_each(service, [&](const EntryPtr& entry) {
    if (impl_->tombstones.can_be_restored(*entry)) out.push_back(entry);
  });
  return out;
}
EntryPtr Node::restorable(const Key& key) const {
  const Slot* slot = impl_->records.find(key);
  return slot != nullptr && impl_->tombstones.can_be_restored(*slot->entry) ? slot->entry : nullptr;
}
std::optional<Fact> Node::fact(const Key& key) const {
  return impl_->facts.find(key);
}
std::vector<Fact> Node::facts(FactKind kind) const {
  return impl_->facts.all_of(kind);
}
std::optional<ServiceSplit> Node::split(std::string_view service) const {
  return impl_->facts.split_of(service);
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
void Node::drop_views_of(const Key& key) {
  impl_->records.drop_views_of(key);
}
void Node::drop_views() {
  impl_->records.drop_views();
}
bool Node::may_import() const {
  return impl_->startup.has_waited();
}
DeltaReach Node::delta_reach() const {
  const ChangeLog& log = impl_->records.log();
  return {impl_->settings.change_retention, impl_->peer_report.hash_of_reachable(),
          impl_->records.revision(),        log.size(),
          impl_->records.catalog().live(),  impl_->time.behind()};
}
std::uint64_t Node::revision_before(Monotonic age) const {
  const std::optional<std::uint64_t> first = impl_->records.log().first_from(impl_->time.awake() - age);
  return first ? *first - 1 : impl_->records.revision();
}
DeltaViewPtr Node::delta_since(std::uint64_t revision) const {
  return impl_->change_feed.delta_since(revision);
}
DeltaViewPtr Node::delta() {
  return impl_->change_feed.delta();
}
std::vector<LeasedSegment> Node::leased_segments() const {
  return impl_->records.catalog().leased_segments();
}
std::vector<EntryPtr> Node::preserved_instances() const {
  std::vector<EntryPtr> out;
  for (const Slot* slot : impl_->records.catalog().overdue())
    if (slot->lease_state() == LeaseState::preserved) out.push_back(slot->entry);
  return out;
}
ServicesViewPtr Node::services() const {
  return impl_->records.catalog().services_view();
}
std::vector<ServiceViewPtr> Node::services_of_vip(std::string_view name, bool secure) {
  return impl_->records.catalog().services_of_vip(name, secure);
}
std::vector<std::string> Node::services_of_vip_key(std::string_view key, std::size_t count_max) const {
  return impl_->records.catalog().services_of_vip_key(key, count_max);
}
bool Node::has_vip_key(std::string_view service, std::string_view key) const {
  return impl_->records.catalog().has_vip_key(service, key);
}
bool Node::has_instances(std::string_view service) const {
  const Service* const known = impl_->records.catalog().find_service(service);
  return known != nullptr && known->size > 0;
}
std::vector<EntryPtr> Node::ended_instances(const std::string& service, std::size_t count_max) const {
  return impl_->tombstones.with_registration(service, count_max);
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
  const Catalog& catalog = impl_->records.catalog();
  return {catalog.live_entries(), catalog.dead_entries(), impl_->replication.known(), impl_->replication.floors()};
}
NameHash Node::name_hash() const {
  return impl_->records.catalog().name_hash();
}
std::uint64_t Node::clock() const {
  return impl_->records.clock().last();
}
Incarnation Node::version_ms(Monotonic now) const {
  return static_cast<Incarnation>(
      impl_->records.clock().now_ms(trusted_ms() + (now - impl_->time.monotonic()).count() / 1000));
}

std::uint64_t Node::clock_limit() const {
  return impl_->clock_limit();
}
void Node::restore(const KeyedRecord& item) {
  impl_->replica.restore(item);
  impl_->facts.take_news();  // it is no news
  impl_->budget.restored(item.key);
  impl_->readiness.restored_record();
}
void Node::restore_all(std::deque<KeyedRecord> records) {
  for (std::size_t reports = 0; !records.empty(); records.pop_front()) {
    restore(records.front());
    reports = impl_->records.drop_reports(reports);
  }
}
void Node::restored(const VersionVector& known, const VersionVector& floors) {
  impl_->records.settle_decisions();
  impl_->replica.restored(known, floors);
  impl_->readiness.restored();
}
KnownPorts Node::known_ports() const {
  return impl_->ports.to_store(impl_->suspects.hidden());
}

void Node::restore_port(const KnownPort& port) {
  Slot* slot = impl_->records.catalog().find_live(port.key_hash);
  if (slot != nullptr && impl_->ports.restore(*slot, port)) impl_->suspects.note_death(*slot);
}

TroubledServices Node::troubled_services() const {
  TroubledServices out = impl_->liveness.troubled_services();
  impl_->successors.add_troubled_services(out);
  return out;
}

void Node::corrupt(const Key& key) {
  impl_->replica.corrupt(key);
}
NodeState Node::state() const {
  return impl_->startup.state();
}
std::vector<PeerView> Node::peers(Now now) const {
  return impl_->peer_report.peers(now);
}
bool Node::hears_all_peers() const {
  const Membership& membership = impl_->membership;
  const auto heard = std::ranges::count_if(membership.members(), [&](const auto& item) {
    return item.second.linked && membership.is_reachable(item.first, impl_->time.running());
  });
  return static_cast<std::size_t>(heard) >= impl_->settings.peers;
}

bool Node::watches(std::string_view address) const {
  return impl_->detector.watches(address);
}

bool Node::follows(std::uint64_t connection) const {
  return impl_->detector.connections().follows(connection);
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
  Counters out;
  out.registrations = impl_->registrations.accepted();
  out.renewals = impl_->commands.counts().renewals;
  out.renewals_unknown = impl_->commands.counts().renewals_unknown;
  out.cancels = impl_->commands.counts().cancels;
  out.defended = impl_->replica.defended();
  out.repaired = impl_->anti_entropy.repaired();
  out.crashes = {impl_->prober.total(), impl_->liveness.crashes()};
  out.checks = impl_->checks.total();
  out.pauses = impl_->time.pauses();
  out.memory_refusals = impl_->budget.refusals();
  out.comparisons = impl_->anti_entropy.runs();
  return out;
}
Gauges Node::gauges() const {
  return impl_->gauges();
}
void Node::report_unseen_changes() {
  impl_->records.report_unseen_changes();
}
void Node::reconfigure(const Settings& settings) {
  impl_->reconfigure(settings);
}

SelfPreservationView Node::self_preservation(Now now) const {
  return impl_->self_preservation_view(now);
}

std::optional<std::vector<ContentChange>> Node::changes(std::string_view service, std::uint64_t revision) const {
  return impl_->change_feed.changes(service, revision);
}

std::uint64_t Node::revision() const {
  return impl_->records.revision();
}
Update Node::everything(const FollowedServices& services) const {
  return impl_->change_feed.everything(services);
}
Update Node::update(const FollowedServices& services, std::uint64_t revision) const {
  return impl_->change_feed.update(services, revision);
}
Update Node::update(const FollowedServices& services, const Position& position) const {
  return impl_->change_feed.update(services, position);
}
bool Node::shows_more_than_known() const {
  return impl_->records.catalog().presumed_dead() > 0 || impl_->replication.has_unnamed_writes();
}
bool Node::has_reserves(std::string_view service) const {
  const Catalog& catalog = impl_->records.catalog();
  if (service.empty() || catalog.reserves() == 0) return catalog.reserves() > 0;
  const Service* const known = catalog.find_service(service);
  return known != nullptr && known->standings;
}
Supply Node::supply(std::string_view service) const {
  const Service* const known = impl_->records.catalog().find_service(service);
  return known != nullptr ? known->supply : Supply{};
}
std::vector<std::string> Node::services_with_unusual_supply() const {
  return impl_->records.catalog().services_with_unusual_supply();
}
OutageEvidence Node::outage_evidence(std::string_view service) const {
  const Service* const known = impl_->records.catalog().find_service(service);
  return known != nullptr ? core::outage_evidence(impl_->records.catalog(), *known) : OutageEvidence{};
}
bool Node::is_behind(const VersionVector& known) const {
  return impl_->change_feed.is_behind(known);
}

RefillView Node::refill() const {
  // Clients that move here from another registry look like those of a cluster that has lost its data.
  const bool imports = impl_->settings.import == Import::pending || impl_->settings.import == Import::done;
  return {impl_->refill.phase(), impl_->records.catalog().live() == 0,
          impl_->settings.peers == 0 && !impl_->membership.any_linked(), impl_->refill.saw_sign() && !imports};
}

Completeness Node::completeness() const {
  return impl_->refill.completeness(impl_->time.running());
}

const Refill& Node::refill_details() const {
  return impl_->refill;
}

WallMs Node::trusted_ms() const {
  return impl_->time.trusted().ms();
}

}  // namespace muster::core
