#include "tests/sim/cluster/random_cluster.hpp"

#include <cstdio>
#include <cstdlib>
#include <numeric>
#include <stdexcept>

#include "tests/sim/cluster/oracles/acknowledged_present.hpp"
#include "tests/sim/cluster/oracles/bytes.hpp"
#include "tests/sim/cluster/oracles/empties_out.hpp"
#include "tests/sim/cluster/oracles/no_resurrection.hpp"
#include "tests/sim/cluster/oracles/same_everywhere.hpp"

namespace muster::sim {
namespace {

constexpr int steps = 120;
constexpr std::size_t tenants = 8;
constexpr std::size_t machines_max = 7;
constexpr const char* settled = "settled";  ///< the service whose instances register once, with long leases

/// Prints each fault and restart when MUSTER_SIM_STORY=1 is set, to help with a seed that failed.
void narrate(const Cluster& cluster, const std::string& what) {
  static const bool wanted = std::getenv("MUSTER_SIM_STORY") != nullptr;
  if (wanted) std::fprintf(stderr, "%9.3f %s\n", static_cast<double>(cluster.now().count()) / 1e6, what.c_str());
}

std::string number(std::size_t value) {
  return std::to_string(value);
}

}  // namespace

RandomCluster::RandomCluster(std::uint64_t seed) : random_(seed), cluster_(deal(seed, random_)), chronicle_(cluster_) {
  cluster_.run_for(200ms);
  for (std::size_t i = 0; i < tenants; ++i) {
    const core::Key key{"service-" + number(i % 3), number(i)};
    tenants_.push_back(std::make_unique<Tenant>(cluster_, key, any()));
    tenants_.back()->report_to(chronicle_);
    if (i % 2 == 1) tenants_.back()->avoid_isolated_nodes();
    tenants_.back()->start();
  }
  for (const core::FollowedServices& services :
       {core::FollowedServices{}, {"service-0"}, {"service-1", settled}, {"nothing", "service-2"}})
    roamers_.emplace_back(RoamingReader(services), any());
}

ClusterOptions RandomCluster::deal(std::uint64_t seed, Random& random) {
  ClusterOptions options;
  options.seed = seed;
  options.machines = 3 + random.below(random.permille(300) ? 5 : 2);
  options.drift_ppm_max = 200;
  options.snapshot_period = Time{random.between(10'000'000, 30'000'000)};
  options.settings.tombstone_retention = std::chrono::seconds(random.permille(700) ? random.between(10, 60) : 600);
  options.wire.delay_max = random.permille(300) ? 300ms : 3ms;
  options.wire.loss_permille = random.permille(400) ? 100 : 0;
  options.wire.duplicate_permille = random.permille(500) ? 100 : 0;
  return options;
}

std::size_t RandomCluster::any() {
  const auto members = cluster_.members();
  return members[random_.below(members.size())];
}

void RandomCluster::run() {
  narrate(cluster_, number(cluster_.size()) + " nodes, loss " + number(cluster_.wire().loss_permille) + " permille");
  try {
    be_in_trouble();
    come_to_agree();
    come_to_rest();
  } catch (...) {
    log_changes();
    throw;
  }
}

void RandomCluster::log_changes() {
  for (std::size_t i = 0; i < cluster_.size(); ++i)
    for (const auto& [at, change] : cluster_.machine(i).changes())
      narrate(cluster_, "node " + number(i) + " at ms " + number(static_cast<std::size_t>(at / 1ms)) + ' ' +
                            change.entry->id + ' ' + std::string(model::to_string(change.cause)));
}

void RandomCluster::be_in_trouble() {
  for (int step = 0; step < steps; ++step) {
    disturb();
    cluster_.run_for(Time{random_.between(100'000, random_.permille(50) ? 20'000'000 : 2'000'000)});
    look();
  }
}

void RandomCluster::come_to_agree() {
  narrate(cluster_, "calm");
  calm();
  // Instances whose home node is gone are evicted after one lease and two intervals. The rest of the time is a margin.
  cluster_.run_for(40s);
  look();
  expect_agreement();
  expect_tenants();
  roam(/*everywhere=*/true);
  expect_acknowledged_present(cluster_, chronicle_, settled);
}

void RandomCluster::come_to_rest() {
  const std::size_t evicted = cluster_.evictions();
  const SteadyBytes bytes(cluster_);
  for (int i = 0; i < 6; ++i) {
    cluster_.run_for(10s);
    look();
  }
  bytes.expect(cluster_);
  expect_agreement();
  expect_tenants();
  if (cluster_.evictions() != evicted) throw std::runtime_error("an instance was evicted in calm times\n");
  const auto retention = cluster_.machine(cluster_.members().front()).settings().tombstone_retention;
  if (retention > 1min && !random_.permille(100)) return;  // Such a run would take too long, so only a few continue.
  cluster_.run_for(retention + 130s);
  look();
  expect_empty(cluster_);
  expect_agreement();
  expect_acknowledged_present(cluster_, chronicle_, settled);
}

void RandomCluster::look() {
  expect_no_resurrection(cluster_, chronicle_);
  no_false_eviction_.poll(cluster_, chronicle_);
  roam(/*everywhere=*/false);
}

void RandomCluster::roam(bool everywhere) {
  for (auto& [reader, place] : roamers_) {
    if (everywhere)
      for (const std::size_t i : cluster_.members()) reader.poll(cluster_.machine(i));
    if (random_.permille(100) || cluster_.left(place) || !cluster_.machine(place).ready()) place = any();
    if (random_.permille(700)) reader.poll(cluster_.machine(place));
  }
}

std::size_t RandomCluster::moves() const {
  return std::accumulate(roamers_.begin(), roamers_.end(), std::size_t{0},
                         [](std::size_t sum, const auto& roamer) { return sum + roamer.first.moves(); });
}

std::size_t RandomCluster::full_lists() const {
  return std::accumulate(roamers_.begin(), roamers_.end(), std::size_t{0},
                         [](std::size_t sum, const auto& roamer) { return sum + roamer.first.full_lists(); });
}

void RandomCluster::disturb() {
  const std::size_t a = any(), b = any();
  const std::uint64_t what = random_.below(16);
  if (what < 5) {
    if (a != b) disturb_links(a, b);
  } else if (what < 9) {
    disturb_process(a);
  } else if (what == 9) {
    const std::int64_t most = random_.permille(300) ? 3'600'000 : 2'000;
    cluster_.machine(a).clock().step_wall(std::chrono::milliseconds(random_.between(-most, most)));
  } else if (what == 10) {
    if (random_.permille(200)) change_members();
  } else if (what < 13) {
    settle_one();
  } else {
    touch(tenant());
  }
}

void RandomCluster::disturb_links(std::size_t a, std::size_t b) {
  const std::string pair = number(a) + ' ' + number(b);
  switch (random_.below(6)) {
    case 0:
      narrate(cluster_, "cut " + pair);
      return cluster_.cut(a, b);
    case 1:
      narrate(cluster_, "cut both ways " + pair);
      return cluster_.cut_both(a, b);
    case 2:
      narrate(cluster_, "cut off " + number(a));
      for (const std::size_t i : cluster_.members())
        if (i != a) cluster_.cut_both(a, i);
      return;
    case 3:
      narrate(cluster_, "slow " + pair);
      return cluster_.slow(a, b, Time{random_.between(100'000, 5'000'000)});
    default:
      narrate(cluster_, "heal");
      return cluster_.heal_all();
  }
}

void RandomCluster::disturb_process(std::size_t index) {
  Machine& machine = cluster_.machine(index);
  if (!machine.alive()) {
    static const std::vector<DiskFate> fates{DiskFate::newest, DiskFate::newest, DiskFate::stale,
                                             DiskFate::torn,   DiskFate::lost,   DiskFate::fresh};
    const DiskFate fate = random_.pick(fates);
    narrate(cluster_, "start " + number(index) + " disk " + number(static_cast<std::size_t>(fate)));
    return machine.start(fate);
  }
  switch (random_.below(4)) {
    case 0: {
      machine.pause();
      const Time span{random_.between(50'000, random_.permille(300) ? 60'000'000 : 3'000'000)};
      narrate(cluster_, "pause " + number(index) + " for ms " + number(static_cast<std::size_t>(span / 1ms)));
      return cluster_.schedule().after(span, [&machine] { machine.resume(); });
    }
    case 1: {
      const bool power = random_.permille(300);
      narrate(cluster_, (power ? "power off " : "kill ") + number(index));
      chronicle_.dies(index, power);
      return power ? cluster_.power_off(index) : machine.kill();
    }
    default:
      narrate(cluster_, "resume " + number(index));
      return machine.resume();
  }
}

void RandomCluster::change_members() {
  if (random_.permille(500)) {
    if (cluster_.size() < machines_max) narrate(cluster_, "add " + number(cluster_.add()));
    return;
  }
  const std::size_t leaver = any();
  if (cluster_.members().size() <= 3) return;
  narrate(cluster_, "remove " + number(leaver));
  if (cluster_.machine(leaver).alive()) chronicle_.dies(leaver, false);
  cluster_.remove(leaver);
}

/// Registers an instance that will not renew, at any node. Sometimes changes an instance that is already registered.
void RandomCluster::settle_one() {
  core::Register command;
  command.key = {settled, number(random_.below(30))};
  model::Instance instance;
  instance.host_name = instance.address = "10.0.1.1";
  instance.metadata = {{"text", number(random_.below(1000))}};
  command.payload = model::pack(instance);
  command.lease = {3600, 10'800};
  command.incarnation = 1;
  const std::size_t index = any();
  Machine& machine = cluster_.machine(index);
  if (!machine.answers()) return;
  if (random_.permille(500)) {
    if (const auto outcome = machine.ask(command)) chronicle_.answered(index, command, *outcome);
    return;
  }
  const std::size_t deaths = chronicle_.deaths();
  machine.ask_confirmed(command, [this, index, command, deaths](const core::Outcome& outcome) {
    chronicle_.answered(index, command, outcome);
    if (chronicle_.deaths() == deaths) expect_confirmed(cluster_, chronicle_, index, outcome);
  });
}

void RandomCluster::touch(Tenant& tenant) {
  Machine& machine = cluster_.machine(random_.permille(700) && !cluster_.left(tenant.home()) ? tenant.home() : any());
  switch (random_.below(8)) {
    case 0:
      narrate(cluster_, "leave " + tenant.key().id);
      return tenant.leave();
    case 1:
      narrate(cluster_, "join " + tenant.key().id);
      return tenant.join();
    case 2:
      narrate(cluster_, "move " + tenant.key().id);
      return tenant.move(any());
    case 3:
      return tenant.set_payload(number(random_.below(1000)));
    default:
      return oversee(tenant.key(), machine);
  }
}

/// Changes an instance as an operator or another program would.
void RandomCluster::oversee(const core::Key& key, Machine& machine) {
  switch (random_.below(4)) {
    case 0: {
      core::SetOverride drain;
      drain.key = key;
      drain.kind = random_.permille(500) ? core::OverrideKind::drain : core::OverrideKind::status;
      if (drain.kind == core::OverrideKind::status) drain.value = static_cast<model::Status>(random_.below(4));
      if (random_.permille(300)) drain.ttl = std::chrono::seconds(random_.between(1, 30));
      machine.ask(drain);
      break;
    }
    case 1:
      machine.ask(core::ClearOverride{key});
      break;
    case 2:
      if (const auto value = random_.below(9); value < 3)
        machine.ask(core::UndoMetadata{key, {}});
      else
        machine.ask(core::PatchMetadata{key, {{"a", number(value)}}});
      break;
    default:
      machine.ask(core::SetStatus{key, static_cast<model::Status>(random_.below(4)), std::nullopt});
  }
}

void RandomCluster::calm() {
  cluster_.heal_all();
  cluster_.set_wire({});
  for (const std::size_t i : cluster_.members()) {
    cluster_.machine(i).resume();
    if (!cluster_.machine(i).alive()) cluster_.machine(i).start();
  }
}

/// Checks that all nodes agree. If they do not, they get a second: a lease may just be moving to the node where its
/// client renews, or some nodes have just merged the entries of an ended boot and the others have not yet.
void RandomCluster::expect_agreement() {
  for (int i = 0; i < 10 && !agrees(cluster_); ++i) cluster_.run_for(100ms);
  sim::expect_agreement(cluster_);
}

/// Whether a node preserves the lease of this instance.
bool RandomCluster::preserves(std::size_t index, const core::Key& key) {
  const core::ServiceViewPtr view = cluster_.node(index).service(key.service);
  const auto state = view ? view->lease_states().find(key.id) : decltype(view->lease_states().end()){};
  return view && state != view->lease_states().end() && state->second == core::LeaseState::preserved;
}

/// Checks that all nodes list every instance that renews, and none that was cancelled. If only a node that is gone knew
/// of the cancel, the others preserve the lease for some minutes.
void RandomCluster::expect_tenants() {
  for (const auto& tenant : tenants_)
    for (const std::size_t i : cluster_.members())
      if (lists(cluster_.machine(i), tenant->key()) != tenant->wants() && !preserves(i, tenant->key()))
        throw std::runtime_error("node " + number(i) + (tenant->wants() ? " lacks " : " still lists ") +
                                 tenant->key().service + '/' + tenant->key().id + '\n');
}

}  // namespace muster::sim
