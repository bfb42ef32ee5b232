#include <catch2/catch.hpp>

#include <functional>
#include <string>

#include "server/core/base/hybrid_clock.hpp"
#include "tests/sim/cluster/durable/scenarios.hpp"
#include "tests/sim/cluster/program.hpp"
#include "tests/sim/cluster/scenario.hpp"
#include "tests/sim/rule_switches.hpp"

// Goal: every rule of rules.hpp is needed, and each has a test that detects its absence. Method: each rule has a
// scenario that passes with the rule and fails without it.
namespace muster::sim {
namespace {

void a_lost_change_is_fetched() {
  Fleet fleet;
  fleet.cluster.set_wire(losing(1000));
  fleet.cluster.machine(0).ask(registration("lost"));
  fleet.cluster.run_for(10ms);
  fleet.cluster.set_wire({});
  fleet.cluster.machine(0).ask(registration("next"));
  fleet.cluster.run_for(3s);
  demand(fleet.listed_by_all("lost"), "a change that was lost on the way stayed lost");
}

void both_sides_forget_deletes() {
  Fleet fleet(forgetful());
  register_five(fleet);
  cut_off(fleet, 2);
  for (const char* id : {"0", "1"}) fleet.cluster.machine(0).ask(cancel(id));
  for (const char* id : {"2", "3"}) fleet.cluster.machine(2).ask(cancel(id));
  fleet.cluster.run_for(5s);
  fleet.cluster.heal_all();
  fleet.cluster.run_for(5s);
  for (const char* id : {"0", "1", "2", "3"})
    demand(fleet.listed_by_none(id), "instances that one side deleted came back");
  demand(fleet.listed_by_all("4"), "an instance that was not deleted is gone");
}

void a_node_was_cut_off_during_deletes() {
  Fleet fleet(forgetful());
  register_five(fleet);
  cut_off(fleet, 2);
  for (const char* id : {"0", "1", "2"}) fleet.cluster.machine(1).ask(cancel(id));
  fleet.cluster.run_for(5s);
  fleet.cluster.heal_all();
  fleet.cluster.run_for(5s);
  for (const char* id : {"0", "1", "2"})
    demand(fleet.listed_by_none(id), "a node that was cut off still lists deleted instances");
}

void a_restarted_node_does_not_know_the_deletes() {
  Fleet fleet(forgetful());
  register_five(fleet);
  cut_off(fleet, 2);
  for (const char* id : {"0", "1", "2"}) fleet.cluster.machine(0).ask(cancel(id));
  fleet.cluster.run_for(1s);
  fleet.cluster.machine(1).kill();  // after the restart it does not know which deletes it had forgotten
  fleet.cluster.run_for(1s);
  fleet.cluster.machine(1).start();
  fleet.cluster.run_for(2s);
  fleet.cluster.machine(0).kill();
  fleet.cluster.heal_all();
  fleet.cluster.run_for(5s);
  demand(fleet.cluster.node(2).registry()->size == 2, "a node that was cut off still lists deleted instances");
}

void a_write_waits_in_a_frozen_node() {
  Fleet fleet;
  fleet.cluster.machine(0).ask(registration("a", 1, 600, 3000));
  fleet.cluster.run_for(1s);
  fleet.cluster.machine(1).pause();
  core::Register late = registration("a", 1, 600, 3000);
  late.reported = model::Status::starting;
  fleet.cluster.machine(1).ask(late);
  fleet.cluster.machine(0).ask(cancel("a"));
  fleet.cluster.run_for(15min);  // longer than a tombstone is kept if all nodes know it
  fleet.cluster.machine(1).resume();
  fleet.cluster.run_for(3s);
  demand(fleet.listed_by_none("a"), "a late write undid a cancel");
}

void a_node_is_cut_off() {
  Fleet fleet;
  for (int i = 0; i < 4; ++i) fleet.tenant(std::to_string(i), static_cast<std::size_t>(1 + i % 2));
  fleet.cluster.run_for(10s);
  cut_off(fleet, 0);
  fleet.cluster.run_for(120s);
  demand(fleet.cluster.node(0).registry()->size == 4, "a node that was cut off evicted the others' instances");
}

void a_lease_moves_during_a_cut() {
  ClusterOptions options;
  options.machines = 5;
  Fleet fleet(options);
  Tenant& tenant = fleet.tenant("a", 0);
  fleet.cluster.run_for(10s);
  for (std::size_t left : {0u, 1u, 2u})
    for (std::size_t right : {3u, 4u}) fleet.cluster.cut_both(left, right);
  fleet.cluster.run_for(4s);
  tenant.move(3);
  fleet.cluster.run_for(60s);  // the larger side evicts the instance, the smaller side renews it
  require(!lists(fleet.cluster.machine(0), key("a")),
          "the larger side did not evict an instance that does not renew there");
  require(lists(fleet.cluster.machine(3), key("a")), "the smaller side lost an instance that renews there");
  tenant.die();  // its next heartbeat would register it again
  fleet.cluster.heal_all();
  fleet.cluster.run_for(3s);
  demand(fleet.listed_by_all("a"), "an eviction won over a move of the lease that it did not know");
}

void metadata_of_an_earlier_incarnation() {
  Fleet fleet;
  fleet.cluster.machine(0).ask(registration("a", 1));
  fleet.cluster.machine(0).ask(core::PatchMetadata{key("a"), {{"color", "blue"}}});
  fleet.cluster.machine(0).ask(cancel("a"));
  fleet.cluster.machine(0).ask(registration("a", 2));
  fleet.cluster.run_for(1s);
  const auto found = fleet.cluster.machine(1).ask(core::ReadInstance{key("a")});
  require(found->state.entry != nullptr, "an instance that registered after its cancel is not listed");
  demand(!found->state.entry->record.metadata_overrides, "metadata that was set before a cancel is shown after it");
}

/// Node 0 is frozen, and a registration of the old incarnation waits in its socket. Meanwhile the new incarnation
/// registers elsewhere. When node 0 continues, it reaches only one of the two nodes that know both incarnations.
void an_old_incarnation_is_written_late() {
  Fleet fleet;
  fleet.cluster.machine(1).ask(registration("a", 1, 600, 3000));
  fleet.cluster.run_for(1s);
  fleet.cluster.machine(0).pause();
  core::Register late = registration("a", 1, 600, 3000);
  late.reported = model::Status::starting;
  fleet.cluster.machine(0).ask(late);
  fleet.cluster.machine(1).ask(cancel("a"));
  fleet.cluster.machine(1).ask(registration("a", 2, 600, 3000));
  fleet.cluster.run_for(10s);
  fleet.cluster.machine(1).kill();
  fleet.cluster.machine(0).resume();
  fleet.cluster.run_for(5s);
  for (const std::size_t i : {0u, 2u}) {
    const auto found = fleet.cluster.machine(i).ask(core::ReadInstance{key("a")});
    demand(found->state.entry && found->state.entry->record.registration->incarnation == 2,
           "a late write of an earlier incarnation hides the later incarnation");
  }
}

void a_node_is_reached_through_another() {
  Fleet fleet;
  for (int i = 0; i < 4; ++i) fleet.tenant(std::to_string(i), 0);
  fleet.cluster.run_for(10s);
  fleet.cluster.cut_both(0, 2);  // node 1 reaches both nodes
  fleet.cluster.run_for(Fleet::longest_doubt);
  demand(fleet.cluster.evictions() == 0,
         "an instance was evicted although its home node is reachable through another one");
}

void a_side_evicts_what_renews_at_the_other() {
  Fleet fleet;
  Tenant& tenant = fleet.tenant("a", 0);
  fleet.cluster.run_for(10s);
  cut_off(fleet, 0);
  fleet.cluster.run_for(Fleet::longest_doubt);
  require(!lists(fleet.cluster.machine(1), key("a")),
          "the larger side did not evict an instance that does not renew there");
  tenant.stop_registering();
  fleet.cluster.heal_all();
  fleet.cluster.run_for(3s);
  demand(fleet.listed_by_all("a"), "an instance that renewed all the time was evicted by nodes that did not know it");
}

/// The home node lost a record without noticing, and the client died. The other nodes must still evict the instance.
void a_home_node_forgets_a_lease() {
  const bool repairs = core::applies(core::Rule::anti_entropy_repairs);
  switched_off(core::Rule::anti_entropy_repairs) = true;
  Fleet fleet;
  fleet.cluster.machine(0).ask(registration("a"));
  fleet.cluster.run_for(1s);
  fleet.cluster.node(0).corrupt(key("a"));
  fleet.cluster.run_for(90s);
  switched_off(core::Rule::anti_entropy_repairs) = !repairs;
  demand(fleet.listed_by_none("a"),
         "a dead instance stayed because its home node sends beacons without having its record");
}

void a_node_lost_a_record() {
  Fleet fleet;
  for (int i = 0; i < 9; ++i) fleet.tenant(std::to_string(i), static_cast<std::size_t>(i % 3));
  fleet.cluster.run_for(10s);
  fleet.cluster.node(1).corrupt(key("0"));
  fleet.cluster.node(1).corrupt(key("5"));
  fleet.cluster.run_for(4s);
  demand(fleet.listed_by_all("0") && fleet.listed_by_all("5"), "a node did not get back the records that it had lost");
}

/// The node's clock was 55 s ahead. While the node is down, its clock is corrected and its snapshots are lost. Its
/// next write must still count as the later one.
void a_clock_is_set_right_over_a_restart() {
  Fleet fleet;
  fleet.cluster.machine(0).clock().step_wall(55s);
  fleet.cluster.machine(0).ask(registration("a", 1, 600, 3000));
  fleet.cluster.run_for(1s);
  cut_off(fleet, 0);
  fleet.cluster.machine(0).kill();
  fleet.cluster.machine(0).clock().step_wall(-55s);
  fleet.cluster.machine(0).start(DiskFate::lost);
  fleet.cluster.run_for(5s);
  core::Register again = registration("a", 1, 600, 3000);
  again.reported = model::Status::starting;
  fleet.cluster.machine(0).ask(again);
  fleet.cluster.run_for(1s);
  fleet.cluster.heal_all();
  fleet.cluster.run_for(5s);
  const auto found = fleet.cluster.machine(1).ask(core::ReadInstance{key("a")});
  demand(found->state.entry && found->state.entry->record.registration->reported == model::Status::starting,
         "an earlier write of a client won over its later one");
}

/// A drain is extended while node 2 is cut off. Node 2 does not know of the extension, so the shorter drain ends there.
void an_old_end_meets_a_longer_drain() {
  Fleet fleet;
  fleet.cluster.machine(0).ask(registration("a", 1, 600, 3000));
  core::SetOverride drain;
  drain.key = key("a");
  drain.ttl = 60s;
  fleet.cluster.machine(0).ask(drain);
  fleet.cluster.run_for(1s);
  cut_off(fleet, 2);
  drain.ttl = 1h;
  fleet.cluster.machine(0).ask(drain);
  fleet.cluster.run_for(90s);
  fleet.cluster.heal_all();
  fleet.cluster.run_for(5s);
  for (const std::size_t i : {0u, 1u, 2u}) {
    const auto found = fleet.cluster.machine(i).ask(core::ReadInstance{key("a")});
    demand(found->state.entry && found->state.entry->visible == model::Status::out_of_service,
           "the end of a drain also ended a later one");
  }
}

/// A faulty node sends a write with a version close to the largest clock. If other nodes adopted that clock, their next
/// writes could not get a greater version.
void a_clock_is_near_its_end() {
  Fleet fleet;
  const model::Version far{model::clock_max - 10, fleet.cluster.machine(2).origin()};
  const core::Register command = registration("sick", 1, 600, 3000);
  core::Record record;
  record.registration = core::Registration{far, 1, 1, command.payload, model::Status::up, {600, 3000}, 0};
  record.home = {far, far.origin};
  for (const std::size_t to : {0u, 1u})
    fleet.cluster.send_forged(2, to, peer::Changes{far.origin, 0, far.clock, false, {{command.key, record}}});
  fleet.cluster.run_for(1s);
  for (int i = 0; i < 40; ++i)
    fleet.cluster.machine(static_cast<std::size_t>(i % 2)).ask(registration(std::to_string(i), 1, 600, 3000));
  fleet.cluster.run_for(5s);
  for (int i = 0; i < 40; ++i)
    demand(fleet.listed_by_all(std::to_string(i)), "writes do not reach the other nodes any more");
}

/// Node 1 starts and cannot reach node 0 yet. A faulty node answers its first pull before a correct node can.
void answer_first_pull(Fleet& fleet, DiskFate fate, peer::StateChunk::Head head) {
  fleet.cluster.machine(1).save();
  fleet.cluster.machine(1).kill();
  fleet.cluster.run_for(4s);
  fleet.cluster.cut_both(0, 1);
  fleet.cluster.slow(2, 1, 1s);
  fleet.cluster.machine(1).start(fate);
  fleet.cluster.run_for(200ms);
  fleet.cluster.machine(1).deliver(
      core::PeerMessage{fleet.cluster.machine(2).origin(), peer::StateChunk{1, 0, std::move(head), {}, true}});
}

void a_third_node_claims_to_know_more() {
  Fleet fleet;
  fleet.cluster.machine(0).ask(registration("before", 1, 600, 3000));
  fleet.cluster.run_for(1s);
  peer::StateChunk::Head head;
  const core::WallMs in_an_hour = fleet.cluster.machine(0).now().wall_ms + 3'600'000;
  head.cover.raise(fleet.cluster.machine(0).origin(), core::HybridClock::clock_at(in_an_hour));
  answer_first_pull(fleet, DiskFate::fresh, head);
  fleet.cluster.heal_all();
  fleet.cluster.run_for(15s);
  fleet.cluster.machine(0).ask(registration("after", 1, 600, 3000));
  fleet.cluster.run_for(3s);
  demand(fleet.listed_by_all("before") && fleet.listed_by_all("after"),
         "a node ignores the writes of another node because a third one claimed to know them all");
}

void a_peer_has_lost_its_records() {
  for (const bool has_forgotten_deletes : {false, true}) {
    Fleet fleet;
    for (int i = 0; i < 5; ++i) fleet.cluster.machine(1).ask(registration(std::to_string(i), 1, 600, 3000));
    fleet.cluster.run_for(1s);
    peer::StateChunk::Head head;
    head.cover = fleet.cluster.node(1).known();
    head.full = true;
    const core::WallMs long_ago = fleet.cluster.machine(1).now().wall_ms - 3'600'000;
    if (has_forgotten_deletes) head.floors.raise({9, 1}, core::HybridClock::clock_at(long_ago));
    answer_first_pull(fleet, DiskFate::newest, head);
    fleet.cluster.run_for(100ms);
    demand(fleet.cluster.node(1).registry()->size == 5, "one false answer emptied the registry");
  }
}

/// Whether a reader that has this instance, and moves to this node, still has it afterwards.
bool keeps(core::Node& node, const model::VersionVector& known, const std::string& id) {
  const core::Update update = node.update({"orders"}, core::Position{known, {}});
  bool kept = !update.complete;
  for (const core::ServiceViewPtr& list : update.lists)
    list->for_each([&](const core::EntryPtr& entry) { kept = kept || entry->id == id; });
  for (const core::InstanceChange& change : update.changes)
    if (change.entry->id == id) kept = !change.removed;
  return kept;
}

void a_reader_was_away_during_deletes() {
  Fleet fleet(forgetful());
  register_five(fleet);
  const model::VersionVector known = fleet.cluster.node(0).known();
  for (const char* id : {"0", "1", "2"}) fleet.cluster.machine(1).ask(cancel(id));
  fleet.cluster.run_for(5s);
  for (const char* id : {"0", "1", "2"})
    demand(!keeps(fleet.cluster.node(1), known, id), "a reader that was away still lists a deleted instance");
  require(keeps(fleet.cluster.node(1), known, "4"), "the other instances are still there");
}

void a_reader_saw_a_write_that_was_lost() {
  Fleet fleet;
  Machine& machine = fleet.cluster.machine(2);
  machine.ask(registration("saved", 1, 600, 3000));
  fleet.cluster.run_for(1s);
  machine.save();
  cut_off(fleet, 2);
  machine.ask(registration("lost", 1, 600, 3000));
  require(lists(machine, key("lost")), "the node has the instance");
  const model::VersionVector known = machine.node().known();
  const model::Origin before = machine.origin();
  machine.kill();
  fleet.cluster.heal_all();
  machine.start();
  fleet.cluster.run_for(5s);
  machine.ask(registration("next", 1, 600, 3000));
  fleet.cluster.run_for(20s);
  require(fleet.cluster.node(0).known().at(before) == model::VersionVector::settled, "the nodes have settled the boot");
  demand(!keeps(fleet.cluster.node(0), known, "lost"), "a reader still lists an instance that no node has");
}

/// A program is swamped, and a firewall has always rejected connections to it.
void a_port_never_accepted_a_connection() {
  Programs all;
  all.programs[0]->rejected = {0, 1, 2};
  all.programs[0]->start();
  all.cluster.run_for(12s);
  all.programs[0]->freeze();
  all.cluster.run_for(10s);
  demand(all.accusations() == 0, "a late instance is DOWN because a firewall rejects connections to it");
}

/// Starts programs, lets a firewall reject connections to them, and closes their connections to the registry.
void expect_no_accusation(std::size_t count, const std::set<std::size_t>& rejected) {
  Programs all(count);
  for (auto& program : all.programs) program->start();
  all.cluster.run_for(12s);
  for (auto& program : all.programs) program->rejected = rejected;
  for (auto& program : all.programs) program->close_connection();
  all.cluster.run_for(30s);
  demand(all.accusations() == 0, "an instance that renews is DOWN because a firewall rejects connections to it");
}

void a_firewall_rejects_one_node() {
  expect_no_accusation(1, {0});
}

void a_firewall_rejects_many_instances() {
  expect_no_accusation(20, {0, 1, 2});
}

void a_killed_program_returns_at_another_node() {
  Programs all;
  all.programs[0]->start();
  all.cluster.run_for(12s);
  all.programs[0]->kill();
  all.cluster.run_for(1s);
  require(all.all_show("0", model::Status::down), "a killed program is not DOWN");
  all.programs[0]->move(2);
  all.programs[0]->start();
  all.cluster.run_for(1s);
  demand(all.all_show("0", model::Status::up), "an instance is DOWN although it has registered at another node");
}

struct Case {
  core::Rule rule;
  const char* name;
  std::function<void()> scenario;
  bool alone = false;  ///< whether to switch off anti-entropy too, which would repair the damage
};

const Case cases[] = {
    {core::Rule::no_gaps, "no_gaps", a_lost_change_is_fetched, true},
    {core::Rule::deleted_stays, "deleted_stays", both_sides_forget_deletes},
    {core::Rule::floors, "floors", a_node_was_cut_off_during_deletes},
    {core::Rule::full_state_drops, "full_state_drops", a_node_was_cut_off_during_deletes},
    {core::Rule::floors_are_sent, "floors_are_sent", a_restarted_node_does_not_know_the_deletes},
    {core::Rule::forget_when_all_know, "forget_when_all_know", a_write_waits_in_a_frozen_node, true},
    {core::Rule::silent_home_preserved, "silent_home_preserved", a_node_is_cut_off},
    {core::Rule::move_beats_eviction, "move_beats_eviction", a_lease_moves_during_a_cut},
    {core::Rule::old_metadata_ends, "old_metadata_ends", metadata_of_an_earlier_incarnation},
    {core::Rule::later_incarnation_wins, "later_incarnation_wins", an_old_incarnation_is_written_late},
    {core::Rule::ends_only_its_override, "ends_only_its_override", an_old_end_meets_a_longer_drain},
    {core::Rule::ticks_are_relayed, "ticks_are_relayed", a_node_is_reached_through_another},
    {core::Rule::home_defends, "home_defends", a_side_evicts_what_renews_at_the_other},
    {core::Rule::lease_sums_match, "lease_sums_match", a_home_node_forgets_a_lease},
    {core::Rule::clock_mark, "clock_mark", a_clock_is_set_right_over_a_restart},
    {core::Rule::anti_entropy_repairs, "anti_entropy_repairs", a_node_lost_a_record},
    {core::Rule::plausible_clocks, "plausible_clocks", a_clock_is_near_its_end, true},
    {core::Rule::own_writes_known_best, "own_writes_known_best", a_third_node_claims_to_know_more, true},
    {core::Rule::absence_explained, "absence_explained", a_peer_has_lost_its_records, true},
    {core::Rule::readers_learn_deletes, "readers_learn_deletes", a_reader_was_away_during_deletes},
    {core::Rule::readers_drop_losses, "readers_drop_losses", a_reader_saw_a_write_that_was_lost},
    {core::Rule::refusal_after_success, "refusal_after_success", a_port_never_accepted_a_connection},
    {core::Rule::refused_twice, "refused_twice", a_firewall_rejects_one_node},
    {core::Rule::many_refusals_wait, "many_refusals_wait", a_firewall_rejects_many_instances},
    {core::Rule::finding_ends_with_home, "finding_ends_with_home", a_killed_program_returns_at_another_node},
    {core::Rule::repeats_are_writes, "repeats_are_writes", durable::a_drain_is_repeated_in_a_partition},
    {core::Rule::owners_times_decide, "owners_times_decide", durable::a_program_restarts_in_a_partition},
    {core::Rule::parts_merge, "parts_merge", durable::two_sides_write_different_parts},
    {core::Rule::passes_defend, "passes_defend", durable::one_side_removes_what_passes_at_the_other},
    {core::Rule::removals_are_archived, "removals_are_archived", durable::a_partition_outlasts_the_tombstones},
    {core::Rule::rewrites_do_not_register, "rewrites_do_not_register", durable::a_stale_node_writes_a_result},
    {core::Rule::stored_before_reply, "stored_before_reply", durable::a_node_loses_power_after_its_reply},
};

}  // namespace

TEST_CASE("each rule has a scenario that fails without it") {
  CHECK(std::size(cases) == static_cast<std::size_t>(core::Rule::count));
  for (const Case& each : cases) {
    INFO(each.name);
    CHECK_NOTHROW(each.scenario());
    bool& anti_entropy = switched_off(core::Rule::anti_entropy_repairs);
    bool& broken = switched_off(each.rule);
    anti_entropy = each.alone;
    broken = true;
    CHECK_THROWS_AS(each.scenario(), Broken);
    broken = false;
    anti_entropy = false;
  }
}

}  // namespace muster::sim
