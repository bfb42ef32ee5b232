#include "tests/sim/cluster/callers/shared_ports.hpp"

#include <algorithm>
#include <map>
#include <ostream>
#include <utility>

#include "tests/sim/cluster/callers/faults.hpp"
#include "tests/sim/cluster/callers/judge.hpp"

// No expression here draws two random numbers, since compilers differ in the order of evaluation.
namespace muster::sim::callers {
namespace {

/// The simulator's disk tells every later boot that it has served before. A node without peers then serves no reads and
/// runs no checks for this time, which counts as part of the fault.
constexpr Time lone_start = 30s;

/// A process or an ingress, by the numbers of instances.
struct Server {
  std::size_t number = 0;
  std::vector<std::size_t> names = {};  ///< the latest instance for each of the first Group::names
  bool gains_name = false;              ///< during an outage or soon after it
};

/// Equal servers.
struct Group {
  SetUp set_up = SetUp::ingress;
  std::vector<Name> names = {};
  std::vector<Server> servers = {};
};

/// Plans the life of the servers before any of it happens. All times count from the construction. With these numbers of
/// servers, names and faults, the instances fit into `Instances`.
class Script {
 public:
  /// The references must outlive this object.
  Script(Site& site, std::vector<Group>& groups, Random& random, std::ostream* story)
      : site_(site), groups_(groups), random_(random), story_(story) {}

  /// Returns the time at which the last fault has ended, and the last instance has started.
  Time plan() {
    for (Group& group : groups_)
      for (auto left = random_.pick<unsigned>({1, 1, 2, 2, 3, 6}); left > 0; --left) add_server(group, 0s, 0s);
    Time from = site_.lease() * 2;
    for (std::uint64_t left = 1 + random_.below(5); left > 0; --left) {
      from += up_to(site_.lease() * 2);
      const Time length = 200ms + up_to(site_.lease() * (random_.permille(500) ? 1 : 4));
      random_.permille(300) ? strike_nodes(from, length) : strike_servers(from, length);
    }
    return end_;
  }

 private:
  static Instances only(std::size_t instance) { return Instances().set(instance); }
  Time up_to(Time limit) { return Time{random_.between(0, limit.count())}; }
  Group& any_group() { return groups_[random_.below(groups_.size())]; }

  Faults during(Time from, Time length) {
    end_ = std::max(end_, from + length);
    return {site_, from, length, story_};
  }

  void start(std::size_t instance, Time at, const std::string& what) {
    during(at, 0s).at_beginning("instance " + std::to_string(instance) + " starts" + what,
                                [instance](Site& site) { site.instances()[instance].start(); });
  }

  std::size_t start_name(const Server& server, const Name& name, Time at) {
    const std::size_t instance = site_.add_name(site_.instances()[server.number], name).host().number;
    start(instance, at, " at " + std::to_string(server.number) + ": " + describe(name));
    return instance;
  }

  /// The port may be open for a while before it responds. Returns the time at which it does.
  Time warm_up(const Server& server, Time from) {
    if (!random_.permille(300)) return from;
    const Time length = up_to(site_.lease());
    during(from, length).freeze(only(server.number));
    return from + length;
  }

  /// A third party registers it at once, although it only listens after `length`.
  void add_server(Group& group, Time from, Time length) {
    const Host host = site_.add_server(random_.below(zones)).host();
    Server& server = group.servers.emplace_back(Server{host.number});
    start(server.number, from + length,
          ": a server (" + std::string(to_string(group.set_up)) + ") in zone " + std::to_string(host.zone));
    const Time ready = length > 0s ? warm_up(server, from + length) : from;
    const std::size_t count = 1 + random_.below(group.names.size());
    for (std::size_t i = 0; i < count; ++i) {
      const Name& name = group.names[i];
      server.names.push_back(start_name(server, name, name.by_third_party ? from : ready + up_to(site_.interval())));
    }
  }

  /// The server may get its next name, during an outage or soon after it.
  void maybe_add_name(const Group& group, Server& server, Time from, Time length) {
    if (server.names.size() == group.names.size() || !random_.permille(600)) return;
    const Time at = random_.permille(400) ? from + up_to(length) : from + length + up_to(site_.interval() * 2);
    server.names.push_back(start_name(server, group.names[server.names.size()], at));
    server.gains_name = true;
  }

  /// Unless a third party has registered it, the instance may deregister first, and may return with a new id.
  void restart_name(const Group& group, Server& server, std::size_t index, Time from, Time length) {
    const Name& name = group.names[index];
    const std::size_t old = server.names[index];
    const bool deregisters = !name.by_third_party && random_.permille(300);
    Faults faults = during(from, length);
    faults.for_good = !name.by_third_party && random_.permille(500);
    if (deregisters)
      faults.at_beginning("instance " + std::to_string(old) + " deregisters",
                          [old](Site& site) { site.instances()[old].leave(); });
    else
      faults.kill(only(old));
    if (faults.for_good)
      server.names[index] = start_name(server, name, from + length);
    else if (deregisters)
      start(old, from + length, " again");
  }

  void restart_server(const Group& group, Server& server, Time from, Time length) {
    during(from, length).kill(only(server.number));
    if (random_.permille(300)) unplug(server, from + 100ms, length - 100ms);  // as the address of a container goes
    const Time ready = warm_up(server, from + length);
    if (group.set_up == SetUp::ingress) return;
    for (std::size_t i = 0; i < server.names.size(); ++i)
      restart_name(group, server, i, from, ready - from + up_to(site_.interval()));
  }

  void unplug(const Server& server, Time from, Time length) {
    during(from, length)
        .separate("the host of " + std::to_string(server.number) + " is off the network",
                  [number = server.number](const Host& host) {
                    return host.role == Role::instance && host.address_of.value_or(host.number) == number;
                  });
  }

  Instances some_names(const Server& server) {
    Instances out = only(random_.pick(server.names));
    for (const std::size_t instance : server.names)
      if (random_.permille(500)) out.set(instance);
    return out;
  }

  /// The same fault hits one server of a group, and each other one by chance.
  void strike_servers(Time from, Time length) {
    enum class Blow : std::uint8_t { restart, name_restarts, hang, names_freeze, blip, no_heartbeats, no_probes };
    using enum Blow;
    Group& group = any_group();
    if (random_.permille(100)) return add_server(group, from, length);
    const Blow blow = random_.pick<Blow>(
        {restart, restart, restart, name_restarts, hang, names_freeze, blip, blip, no_heartbeats, no_probes});
    const Path path = random_.pick<Path>({Path::silent, Path::rejected, Path::no_route});
    const std::size_t surely = random_.below(group.servers.size());
    for (Server& server : group.servers) {
      if (&server != &group.servers[surely] && random_.permille(500)) continue;
      switch (blow) {
        case restart:
          restart_server(group, server, from, length);
          break;
        case name_restarts:
          restart_name(group, server, random_.below(server.names.size()), from, length);
          break;
        case hang:
          during(from, length).freeze(only(server.number));
          break;
        case names_freeze:
          during(from, length).freeze(some_names(server));
          break;
        case blip:
          unplug(server, from, length);
          break;
        case no_heartbeats:
          during(from, length).block_renewals(some_names(server), path);
          break;
        case no_probes:
          during(from, length).block_probes(only(server.number), path);
          break;
      }
      maybe_add_name(group, server, from, length);
    }
  }

  /// Nodes keep their disks. Otherwise a registration that nobody repeats could rightly be lost.
  void strike_nodes(Time from, Time length) {
    enum class Blow : std::uint8_t { zone_cut_off, node_cut_off, kill, power_off, kill_all };
    using enum Blow;
    const Faults faults = during(from, length);
    const std::size_t node = random_.below(site_.nodes().size()), zone = random_.below(zones);
    const Blow blow =
        random_.pick<Blow>({zone_cut_off, zone_cut_off, node_cut_off, kill, power_off, kill_all, kill_all});
    if (blow >= kill && site_.nodes().size() == 1) end_ = std::max(end_, from + length + lone_start);
    switch (blow) {
      case zone_cut_off:
        faults.separate("zone " + std::to_string(zone) + " is cut off",
                        [zone](const Host& host) { return host.zone == zone; });
        break;
      case node_cut_off:
        faults.cut_from_peers(node);
        break;
      case kill:
        faults.stop_node(node, DiskFate::newest);
        break;
      case power_off:
        faults.power_off_node(node);
        break;
      case kill_all:
        for (std::size_t each = 0; each < site_.nodes().size(); ++each)
          during(from, length + up_to(2s)).stop_node(each, DiskFate::newest);
        break;
    }
    Group& group = any_group();
    for (Server& server : group.servers) maybe_add_name(group, server, from, length);
  }

  Site& site_;
  std::vector<Group>& groups_;
  Random& random_;
  std::ostream* story_;
  Time end_{0};
};

/// The first service has ports of its own.
SiteOptions draw_site(Random& random) {
  SiteOptions site;
  site.seed = random.next();
  site.nodes = random.pick<std::size_t>({1, 2, 3, 3, 3, 5});
  site.services = {random.pick<std::size_t>({0, 3, 10})};
  site.lease = random.pick<model::LeaseTerms>({{2, 6}, {2, 6}, {3, 10}, {5, 15}});
  if (random.permille(20)) site.lease = {30, 90};  // the default takes long to simulate
  site.prefer_own_zone = random.permille(500);
  site.one_node_permille = random.pick<unsigned>({0, 0, 200, 1000});
  site.name_zones = random.permille(700);
  site.poll_period = std::chrono::seconds(site.lease.interval_s);
  site.probes_any_address = random.permille(300);
  return site;
}

/// Also adds their services to the site.
std::vector<Group> draw_groups(SiteOptions& site, Random& random) {
  std::vector<Group> groups;
  const std::size_t surely = random.below(all_set_ups.size());
  for (const SetUp set_up : all_set_ups) {
    if (set_up != all_set_ups[surely] && !random.permille(300)) continue;
    groups.push_back({set_up, draw_names(set_up, site.services.size(), site.lease.interval_s, random)});
    site.services.resize(groups.back().names.back().service + 1);
  }
  return groups;
}

/// Nodes get 5 s to link and become ready. A client may need an interval to register, and a caller one to poll. Between
/// them, a check may time out at its owner and at a witness, and must then pass twice.
Time settling_time(const Site& site, const std::vector<Group>& groups) {
  std::uint32_t check_s = 0;
  for (const Group& group : groups)
    for (const Name& name : group.names)
      if (name.health == Health::check) check_s = std::max(check_s, 2 * (name.check.timeout_s + name.check.interval_s));
  return 5s + site.interval() * 2 + std::chrono::seconds(check_s);
}

Miss explain_miss(Site& site, const std::vector<Group>& groups, std::size_t instance) {
  Miss miss{instance};
  bool has_gained_name = false;
  for (const Group& group : groups) {
    for (const Server& server : group.servers) {
      if (server.number != site.instances()[instance].server().host().number) continue;
      miss.set_up = group.set_up;
      has_gained_name = server.gains_name;
    }
  }
  const core::Key key{site.instances()[instance].options().service, std::to_string(instance)};
  for (std::size_t node = 0; node < site.nodes().size(); ++node) {
    const core::InstanceState state =
        site.nodes().machine(node).ask(core::ReadInstance{key}).value_or(core::Outcome{}).state;
    if (!state.entry)
      miss.reasons.emplace("not_registered");
    else if (state.entry->visible != model::Status::up)
      miss.reasons.emplace(state.evidence ? to_string(*state.evidence) : "no_evidence");
  }
  if (miss.reasons.empty()) miss.reasons.emplace("up_at_all_nodes");
  miss.looks_like_reuse = has_gained_name && miss.reasons == std::set<std::string>{"succeeded"};
  return miss;
}

std::string set_up_of(const Miss& miss) {
  return std::string(miss.set_up ? to_string(*miss.set_up) : "own-port");
}

}  // namespace

std::string SharedPortsResult::describe() const {
  std::string out;
  for (const Miss& miss : misses) {
    out += "instance " + std::to_string(miss.instance) + " (" + set_up_of(miss) + ") is missing:";
    for (const std::string& reason : miss.reasons) out += ' ' + reason;
    out += '\n';
  }
  return out;
}

SharedPortsResult run_shared_ports(std::uint64_t seed, std::ostream* story) {
  Random random(seed);
  SiteOptions options = draw_site(random);
  std::vector<Group> groups = draw_groups(options, random);
  Site site(std::move(options));
  if (story) *story << site.options().describe() << '\n';
  const Time began = site.nodes().now();
  const Time unjudged = Script(site, groups, random, story).plan() + settling_time(site, groups);
  site.run_for(unjudged);
  if (story) *story << in_seconds(site.nodes().now()) << " the settling time is over\n";

  SharedPortsResult result;
  for (const Group& group : groups) result.set_ups.push_back(group.set_up);
  Judge judge(site, story);
  for (Time watched{0}; watched < site.lease() * 6; watched += 1s) {
    const Instances earlier = judge.missed();
    judge.watch(1s);
    if (judge.missed() == earlier) continue;
    for (std::size_t i = 0; i < earlier.size(); ++i)
      if (judge.missed()[i] && !earlier[i]) result.misses.push_back(explain_miss(site, groups, i));
  }
  result.looks_like_reuse = std::erase_if(result.misses, [](const Miss& miss) { return miss.looks_like_reuse; }) > 0;
  if (story) tell_changes(site, began, *story);
  return result;
}

bool print_shared_ports(std::ostream& out, std::uint64_t seeds) {
  std::map<std::string, std::uint64_t> drawn_in;
  std::map<std::string, std::set<std::uint64_t>> by_set_up, by_reason;
  std::uint64_t failed = 0, like_reuse = 0;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const SharedPortsResult result = run_shared_ports(seed);
    for (const SetUp set_up : result.set_ups) ++drawn_in[std::string(to_string(set_up))];
    if (result.looks_like_reuse) ++like_reuse;
    if (result.misses.empty()) continue;
    ++failed;
    out << "seed " << seed << '\n' << result.describe();
    for (const Miss& miss : result.misses) {
      by_set_up[set_up_of(miss)].insert(seed);
      for (const std::string& reason : miss.reasons) by_reason[reason].insert(seed);
    }
  }
  for (const auto& [set_up, count] : drawn_in)
    out << set_up << ": " << by_set_up[set_up].size() << " of " << count << " seeds fail\n";
  for (const auto& [reason, failing] : by_reason) out << "reason " << reason << ": " << failing.size() << " seeds\n";
  out << "a new name was taken for a reused address: " << like_reuse << " seeds\n";
  out << "in all: " << failed << " of " << seeds << " seeds fail\n";
  return failed == 0;
}

}  // namespace muster::sim::callers
