#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "server/core/base/outbox.hpp"
#include "server/core/base/running_time.hpp"
#include "server/core/base/timer_wheel.hpp"
#include "server/core/cluster/anti_entropy.hpp"
#include "server/core/cluster/confirmations.hpp"
#include "server/core/cluster/membership.hpp"
#include "server/core/cluster/node_names.hpp"
#include "server/core/cluster/node_watch.hpp"
#include "server/core/cluster/refill.hpp"
#include "server/core/cluster/replication.hpp"
#include "server/core/cluster/startup.hpp"
#include "server/core/health/checks.hpp"
#include "server/core/health/crash_detector.hpp"
#include "server/core/health/liveness.hpp"
#include "server/core/leases/cluster_preservation.hpp"
#include "server/core/leases/leases.hpp"
#include "server/core/node.hpp"
#include "server/core/records/overrides.hpp"
#include "server/core/records/records.hpp"
#include "server/core/records/tombstones.hpp"

namespace muster::core {

/// An older dirty timestamp that arrives within this time after a newer one is a late retransmission. If it arrives
/// later, the clock of the client was set back.
inline constexpr Monotonic retransmission{60'000'000};

/// Returns the incarnation that a dirty timestamp stands for. Clients can send any timestamp, but peers refuse records
/// with an incarnation above the maximum.
inline Incarnation incarnation_of(std::int64_t dirty_ms) {
  return std::min(static_cast<Incarnation>(std::max<std::int64_t>(dirty_ms, 1)), model::incarnation_max);
}

/// Composes the parts of a node. Each part keeps its own invariants, and knows only parts that are declared before it.
/// This class passes events to them, executes commands, and does what needs several parts:
/// * node.cpp: passes events on
/// * node_events.cpp: messages from peers, and the passing of time
/// * node_registration.cpp, node_commands.cpp: commands
/// * node_notes.cpp: steps of the clock, and a start without data
/// * node_gateway.cpp: commands that another registry passes on
/// * node_status.cpp: overrides of the kind `status`
/// * node_endings.cpp: evicts instances, and forgets them
/// * node_store.cpp: installs records of other nodes
/// * node_views.cpp, node_updates.cpp: what operators and readers see
class Node::Impl final : public Replication::Store, public AntiEntropy::Store {
 public:
  Impl(Settings initial, Now now, std::uint64_t seed);

  Effects handle(Event&& event, Now now);
  void reconfigure(const Settings& changed);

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
  Confirmations confirmations;
  AntiEntropy anti_entropy;
  Startup startup;
  Refill refill{settings.lease.defaults.interval_s, time.running()};
  NodeNames names;
  Probes probes;
  PortWatch ports;
  CrashDetector crashes;
  Checks checks;
  Liveness liveness;
  NodeWatch node_watch;
  Monotonic late_readers_from{0};  ///< running time; see DeltaReach
  Monotonic late_readers_until{0};
  Effects effects;  ///< the effects of the event that is being handled
  ClusterPreservation cluster_preservation;
  Counters counters;

  std::uint64_t clock_limit() const;
  DeltaViewPtr delta_view();
  Gauges gauges() const;
  std::vector<OrphanedOverride> orphaned_overrides(std::size_t limit) const;
  SelfPreservationView self_preservation_view(Now now) const;
  std::optional<std::vector<ContentChange>> changes(std::string_view service, std::uint64_t revision) const;
  std::vector<PeerView> peers(Now now) const;
  Update everything(const FollowedServices& services) const;
  Update update(const FollowedServices& services, std::uint64_t revision) const;
  Update update(const FollowedServices& services, const Position& position) const;
  bool is_behind(const VersionVector& reader) const;

  void restore(const KeyedRecord& item);
  void restored(const VersionVector& known, const VersionVector& floors);
  void corrupt(const Key& key);

  // Replication::Store
  void apply(const KeyedRecord& item, const std::string& by) override;
  StateCut cut() override;
  void begin_full_state(const model::Origin& peer, const VersionVector& floors) override;
  void apply_full_state(const KeyedRecord& item, const VersionVector& cover) override;
  void end_full_state(const VersionVector& cover) override;

  // AntiEntropy::Store
  const ContentTree& tree() const override { return records.catalog().tree(); }
  Repaired repair(const KeyedRecord& item) override;
  const VersionVector& replicated() const override { return replication.known(); }
  bool comparable(const model::Origin& peer) const override;
  void compared(const model::Origin& peer, Monotonic since) override;

 private:
  // One for each kind of Event: the first is in node.cpp, the others and what they need in node_events.cpp
  void on(Request&& request);
  void on(Timer);
  void on(PeerUp up);
  void on(PeerDown down);
  void on(PeerMessage received);
  void on(ConnectionClosed closed) { crashes.connection_closed(closed.connection, closed.by_client); }
  void on(Backlog backlog) { time.set_behind(backlog.behind, settings.self_preservation.preserve_max_infrastructure); }
  void on(const Probed& probed);
  void on(Checked checked) { checks.receive(std::move(checked)); }
  void apply_beacon(const model::Origin& peer, const peer::Beacon& beacon);
  void reply(std::vector<Reply> replies);
  void update_startup();
  SelfPreservation::HomeState state_of_home(const std::string& home) const;
  OwnState own_state() const;

  /// Executes a command with the caller that is set.
  Outcome dispatch(const Command& command) {
    return std::visit([this](const auto& each) { return execute(each); }, command);
  }

  // node_notes.cpp
  void on(Reader reader);
  peer::BeaconNotes own_notes() const;
  void hear(const peer::BeaconNotes& notes);
  bool has_member_without_notes() const;
  void follow_clock();
  void update_refill();
  void watch_for_earlier_life(const Command& command, const Outcome& outcome);
  void announce_refill(RefillPhase before);

  // node_gateway.cpp
  Outcome execute_from_gateway(Command command, const Key& key);
  void note_gateway(Slot& slot);

  // node_registration.cpp
  Outcome execute(const Register& command);
  std::optional<Result> refusal(const Register& command, Slot* slot) const;
  std::optional<std::string> limit_for(const Key& key, const Slot* slot) const;
  bool only_renews(const Register& command, const Slot& slot, const model::LeaseTerms& terms) const;
  Incarnation incarnation_for(const Register& command, const Slot& slot, const Version& version) const;
  Outcome accept(const Register& command, Slot& slot, const model::LeaseTerms& terms);
  void revive(Slot& slot);
  void follow_write(Slot& slot, const Record* before);
  void raise_dirty(Slot& slot, std::optional<std::int64_t> dirty_ms);
  void note_incarnation(Slot& slot, Incarnation incarnation, std::int64_t dirty_ms);
  void replicate_dirty(Slot& slot, std::int64_t dirty_ms);
  void report_conflict(Slot& slot, const std::string& place);

  // node_commands.cpp
  Outcome execute(const Renew& command);
  Outcome execute(const RenewMany& command);
  Outcome execute(const Cancel& command);
  Outcome execute(const SetStatus& command);
  Outcome execute(const SetOverride& command);
  Outcome execute(const ClearOverride& command);
  Outcome execute(const PatchMetadata& command);
  Outcome execute(const UndoMetadata& command);
  void write_metadata(Slot& slot, Record record);
  Outcome execute(const ReadInstance& command);
  Outcome execute(const ReleasePreservation& command);
  Result renew(const Renew& command);
  Result unknown() const;
  Outcome gone_or_unknown(const Slot* slot) const;
  Outcome answer(Result result, const Slot& slot) const;

  // node_status.cpp
  Result override_status(Slot& slot, const SetOverride& command, Override override_);
  void repeat_status(Slot& slot);
  void clear_status_override(Slot& slot, const ClearOverride& command);
  void write_status(Slot& slot, Override override_, std::optional<Status> reported);
  void prepare_drain(Slot& slot);
  void confirm_reported_status(Slot& slot);
  void correct_override(const Slot& slot, Record& record);

  // node_endings.cpp
  void expire();
  void on_timer(Slot& slot);
  void evict(Slot& slot, Cause cause);
  void remove(Slot& slot, const Tombstone& tombstone);
  void end(Slot& slot, Record record, Cause cause);
  void remember_end(Slot& slot, Monotonic span);
  void keep_end_of_override(Slot& slot);
  void forget(Slot& slot);

  // node_store.cpp
  void install(Slot& slot, Record record);
  std::optional<Record> unknown_part(const Record& record) const;
  void apply_live(Slot& slot, Record record);
  void apply_removed(Slot& slot, Record record);
  void send_withheld_overrides(const model::Origin& peer);
  std::uint64_t deleted_until() const;
  Record keep_unreadable(const Slot& slot, Record kept) const;
  bool left_before_start(const Slot& slot, const Record& record) const;
  bool renewed_since_forgotten(const Slot& slot) const;
  void defend(const Slot& slot, Record& record);

  // node_views.cpp
  Reach reach_of(const Membership::Member& member, Monotonic running) const;
  Withheld withheld_from(Dialect dialect) const;
  void watch_nodes();
  void expect_late_readers(const Membership::Member& member);
  std::vector<peer::Report::Address> gone_before() const;

  // node_updates.cpp
  bool may_know_lost_writes(const VersionVector& reader) const;
  void add_list(const std::string& service, Update& update) const;
  void add_changes(const std::vector<ContentChange>& changes, Update& update) const;
  void add_unknown(const std::string& service, const VersionVector& known, Update& update) const;

  const Caller* caller = nullptr;  ///< of the command that is being executed
  bool via_gateway = false;        ///< that caller is a gateway
  Monotonic began;
  /// When anti-entropy last corrected a record, in running time. Version vectors do not show such a change, so readers
  /// that come from another node get full lists for a while.
  std::optional<Monotonic> repaired_at;
  /// A peer has sent an orphaned override that was withheld. It may be outdated, so this node sends such overrides too.
  bool got_withheld_override = false;
  bool was_restored = false;  ///< this node started from a snapshot
  /// The last full state that a peer sent.
  struct {
    std::uint32_t number = 0;
    model::Origin sender;
    Dialect dialect = Dialect::extensible;  ///< of the sender
    std::uint64_t forgotten = 0;            ///< clock of the latest delete that the sender has forgotten
  } full_state;
};

}  // namespace muster::core
