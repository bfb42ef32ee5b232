#include <catch2/catch.hpp>

#include <optional>
#include <string>

#include "tests/sim/cluster/program.hpp"
#include "tests/sim/cluster/scenario.hpp"
#include "tests/sim/seeds.hpp"

// Goal: in a cluster of several releases, each node has all that it can read, nothing is lost, and nodes stop
// comparing. Method: the other nodes treat one machine as an earlier release, until it is upgraded.
namespace muster::sim {
namespace {

using peer::Dialect;

constexpr std::size_t old_machine = 2;

/// Restarts a machine with its data, as a release of this dialect.
void install_release(Cluster& cluster, std::size_t index, Dialect dialect) {
  cluster.machine(index).save();
  cluster.machine(index).kill();
  cluster.run_for(100ms);
  cluster.set_dialect(index, dialect);
  cluster.machine(index).start();
  cluster.run_for(5s);
}

/// A key that no earlier release can read.
core::Key withheld_key(const std::string& id) {
  return {"订单", id + "\uffff"};
}

core::Register lasting_registration(const core::Key& of) {
  core::Register command = registration(of.id, 1, 600, 3000);
  command.key = of;
  return command;
}

/// Leaves a drain whose instance is gone.
void leave_drain(Machine& machine, const core::Key& of) {
  machine.ask(lasting_registration(of));
  machine.ask(core::SetOverride{of, model::Status::out_of_service, "deploy", ""});
  machine.ask(core::Cancel{of});
}

core::PeerView view_of_old_machine(Cluster& cluster) {
  return cluster.node(0).peers(cluster.machine(0).now()).back();
}

/// Whether comparisons find no difference, and only the periodic ones run.
bool comparisons_rest(Cluster& cluster) {
  cluster.run_for(10s);
  const Traffic before = cluster.sent();
  cluster.run_for(60s);
  const Traffic& after = cluster.sent();
  return after.messages_of<peer::LeafDigests>() == before.messages_of<peer::LeafDigests>() &&
         after.messages_of<peer::DigestAsk>() - before.messages_of<peer::DigestAsk>() <= 7 * cluster.size();
}

/// Lets a node of a later version, which has since left, set an extension at machine 0.
void set_extension(Cluster& cluster, const core::Key& of, const std::string& value) {
  const model::Origin later{99, 1};
  const core::Version version{cluster.node(0).clock() + 1, later};
  core::Record record;
  record.extensions = std::make_shared<const model::Extensions>(model::Extensions{{"source", {version, value}}});
  const peer::Changes changes{later, cluster.node(0).known().at(later), version.clock, false, {{of, record}}};
  cluster.machine(0).deliver(core::PeerMessage{later, changes});
}

std::optional<std::string> extension_at(Cluster& cluster, std::size_t index, const core::Key& of) {
  const core::EntryPtr entry = cluster.machine(index).ask(core::ReadInstance{of})->state.entry;
  REQUIRE(entry);
  return entry->record.extensions ? entry->record.extensions->at("source").value : std::nullopt;
}

}  // namespace

TEST_CASE("an earlier release gets all writes but those that it cannot read, and these after its upgrade") {
  Fleet fleet;
  Cluster& cluster = fleet.cluster;
  install_release(cluster, old_machine, GENERATE(Dialect::ascii_services, Dialect::unicode_services));
  Tenant odd(cluster, withheld_key("a"), 0);
  odd.start();
  fleet.tenant("plain", 0);
  fleet.tenant("at the old one", old_machine);
  CHECK(comparisons_rest(cluster));
  CHECK(fleet.listed_by_all("plain"));
  CHECK(lists(cluster.machine(1), odd.key()));
  CHECK_FALSE(lists(cluster.machine(old_machine), odd.key()));
  CHECK(cluster.evictions() == 0);
  CHECK(cluster.node(old_machine).gauges().late == 0);
  CHECK(view_of_old_machine(cluster).equal);
  CHECK(view_of_old_machine(cluster).withheld.records == 1);
  CHECK(view_of_old_machine(cluster).withheld.examples == std::vector{odd.key()});

  install_release(cluster, old_machine, Dialect::extensible);
  CHECK(view_of_old_machine(cluster).withheld.records == 0);
  CHECK(lists(cluster.machine(old_machine), odd.key()));
  expect_agreement(cluster);
}

TEST_CASE("a real difference from an earlier release is still repaired") {
  Fleet fleet;
  install_release(fleet.cluster, old_machine, Dialect::ascii_services);
  for (int i = 0; i < 2000; ++i) fleet.cluster.machine(0).ask(lasting_registration(withheld_key(std::to_string(i))));
  register_five(fleet);
  fleet.cluster.node(old_machine).corrupt(key("1"));
  fleet.cluster.node(0).corrupt(key("2"));
  CHECK(comparisons_rest(fleet.cluster));
  CHECK(fleet.listed_by_all("1"));
  CHECK(fleet.listed_by_all("2"));
}

TEST_CASE("a peer does not confirm a write that was withheld from it") {
  Fleet fleet;
  install_release(fleet.cluster, old_machine, Dialect::ascii_services);
  cut_off(fleet, 1);
  unsigned withheld_at = 0, plain_at = 0;
  fleet.cluster.machine(0).ask_confirmed(lasting_registration(withheld_key("a")),
                                         [&](const core::Outcome& outcome) { withheld_at = outcome.nodes; });
  fleet.cluster.machine(0).ask_confirmed(registration("a"),
                                         [&](const core::Outcome& outcome) { plain_at = outcome.nodes; });
  fleet.cluster.run_for(1s);
  CHECK(withheld_at == 1);
  CHECK(plain_at == 2);

  leave_drain(fleet.cluster.machine(0), withheld_key("gone"));
  withheld_at = 0;
  fleet.cluster.machine(0).ask_confirmed(core::ClearOverride{withheld_key("gone")},
                                         [&](const core::Outcome& outcome) { withheld_at = outcome.nodes; });
  fleet.cluster.run_for(1s);
  CHECK(withheld_at == 1);
}

TEST_CASE("a node that restarts beside an earlier release is ready only with the withheld writes") {
  Fleet fleet;
  Cluster& cluster = fleet.cluster;
  install_release(cluster, old_machine, Dialect::ascii_services);
  cluster.machine(0).save();
  cluster.machine(0).kill();
  cluster.machine(1).ask(lasting_registration(withheld_key("a")));
  cluster.run_for(5s);
  cluster.cut_both(0, 1);  // so that the link to the earlier release comes first
  cluster.machine(0).start();
  cluster.run_for(300ms);
  REQUIRE_FALSE(cluster.machine(0).ready());
  cluster.heal_all();
  for (int i = 0; i < 500 && !cluster.machine(0).ready(); ++i) cluster.run_for(10ms);
  CHECK(lists(cluster.machine(0), withheld_key("a")));
}

TEST_CASE("a withheld drain without an instance shows, and arrives after the upgrade, as does its end") {
  Fleet fleet;
  Cluster& cluster = fleet.cluster;
  install_release(cluster, old_machine, Dialect::ascii_services);
  for (const char* id : {"stays", "ends"}) leave_drain(cluster.machine(0), withheld_key(id));
  cluster.run_for(1s);
  CHECK(view_of_old_machine(cluster).withheld.records == 2);
  cluster.cut_both(0, 1);
  cluster.machine(1).ask(core::ClearOverride{withheld_key("ends")});
  cluster.run_for(10s);  // machine 0 now counts that write as known, through the earlier release
  cluster.heal_all();
  install_release(cluster, old_machine, Dialect::extensible);
  cluster.run_for(60s);
  for (const std::size_t i : cluster.members()) {
    const auto orphaned = cluster.node(i).orphaned_overrides();
    REQUIRE(orphaned.size() == 1);
    CHECK(orphaned.front().key == withheld_key("stays"));
  }
}

TEST_CASE("the full state of an earlier release removes nothing that it cannot read") {
  ClusterOptions options = forgetful();
  options.machines = 2;
  Fleet fleet(options);
  Cluster& cluster = fleet.cluster;
  install_release(cluster, 1, Dialect::unicode_services);
  cluster.machine(0).ask(lasting_registration(withheld_key("a")));
  register_five(fleet);
  set_extension(cluster, key("4"), "later");
  cluster.run_for(5s);
  cut_off(fleet, 0);
  for (const char* id : {"0", "1", "2"}) cluster.machine(1).ask(cancel(id));
  cluster.heal_all();
  cluster.run_for(3s);
  REQUIRE(fleet.listed_by_none("0"));  // only the full state can tell this
  CHECK(lists(cluster.machine(0), withheld_key("a")));
  CHECK(cluster.node(0).counters().defended == 0);
  CHECK(extension_at(cluster, 0, key("4")) == "later");
}

TEST_CASE("extensions reach all nodes that can keep them, and end with the instance") {
  Fleet fleet;
  Cluster& cluster = fleet.cluster;
  install_release(cluster, old_machine, Dialect::unicode_services);
  // The old machine runs today's code. It would write the extension `times` for an instance that has been UP.
  core::Register never_up = registration("1", 1, 600, 3000);
  never_up.reported = model::Status::starting;
  cluster.machine(0).ask(never_up);
  cluster.run_for(1s);
  set_extension(cluster, key("1"), "first");
  set_extension(cluster, key("1"), "second");
  never_up.reported = model::Status::down;
  cluster.machine(old_machine).ask(never_up);
  CHECK(comparisons_rest(cluster));
  CHECK(extension_at(cluster, 1, key("1")) == "second");
  CHECK_FALSE(extension_at(cluster, old_machine, key("1")));

  install_release(cluster, old_machine, Dialect::extensible);
  CHECK(extension_at(cluster, old_machine, key("1")) == "second");
  expect_agreement(cluster);

  cluster.machine(1).ask(cancel("1"));
  cluster.machine(1).ask(registration("1", 2));
  cluster.run_for(1s);
  for (const std::size_t i : cluster.members()) CHECK_FALSE(extension_at(cluster, i, key("1")));
}

TEST_CASE("a crashed instance causes no comparisons with a release without crash detection") {
  Programs all;
  install_release(all.cluster, old_machine, Dialect::ascii_services);
  all.programs[0]->start();
  all.cluster.run_for(12s);
  all.programs[0]->kill();
  all.cluster.run_for(1s);
  REQUIRE(all.status(0, "0") == model::Status::down);
  REQUIRE(all.status(old_machine, "0") == model::Status::up);
  all.cluster.run_for(3s);
  CHECK(view_of_old_machine(all.cluster).equal);
  CHECK(all.cluster.sent().messages_of<peer::Repair>() == 0);
}

TEST_CASE("random writes and cuts beside an earlier release lose nothing") {
  const auto run = [](std::uint64_t seed) {
    ClusterOptions options;
    options.seed = seed;
    Fleet fleet(options);
    Cluster& cluster = fleet.cluster;
    Random random(seed);
    install_release(cluster, old_machine, seed % 2 == 0 ? Dialect::ascii_services : Dialect::unicode_services);
    std::map<core::Key, bool> wanted;
    for (int step = 0; step < 30; ++step) {
      const bool odd = random.permille(500);
      const core::Key of = odd ? withheld_key(std::to_string(step)) : key(std::to_string(step));
      Machine& machine = cluster.machine(random.below(odd ? 2 : 3));
      machine.ask(lasting_registration(of));
      if (random.permille(200)) cluster.cut_both(random.below(2), random.permille(500) ? 1 : old_machine);
      if (random.permille(100)) cluster.heal_all();
      cluster.run_for(Time{random.between(0, 1'000'000)});
      wanted[of] = random.permille(700);
      if (!wanted[of]) machine.ask(core::Cancel{of});
    }
    cluster.heal_all();
    cluster.run_for(15s);
    install_release(cluster, old_machine, Dialect::extensible);
    for (const auto& [of, is_wanted] : wanted)
      for (const std::size_t i : cluster.members())
        demand(lists(cluster.machine(i), of) == is_wanted, "an instance is lost, or has come back");
  };
  CHECK(for_seeds(20, run) > 0);
}

}  // namespace muster::sim
