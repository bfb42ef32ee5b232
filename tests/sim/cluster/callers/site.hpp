#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/cluster/callers/caller.hpp"
#include "tests/sim/cluster/callers/instance.hpp"

namespace muster::sim::callers {

enum class Probes : std::uint8_t { work, disabled, behind_nat, firewalled };

struct SiteOptions {
  std::uint64_t seed = 1;
  std::size_t nodes = 3;
  std::vector<std::size_t> services = {};  ///< the number of instances of each
  model::LeaseTerms lease{3, 10};
  Probes probes = Probes::work;
  std::optional<Manner> manner = {};  ///< of all instances; if empty, each has a random one
  bool prefer_own_zone = true;        ///< instances try the nodes of their zone first
  unsigned one_node_permille = 0;     ///< the chance that an instance knows only one node
  bool name_zones = true;
  bool one_node_callers = true;
  Health health = Health::lease;
  std::optional<Time> poll_period = {};  ///< of the callers; if empty, a third of the interval
  bool probes_any_address = false;       ///< sets `crash_detection.allow`
  bool clients_back_off = false;         ///< see InstanceOptions::backs_off
  std::optional<Time> silence = {};      ///< sets `crash_detection.silence_ms`

  std::string describe() const;
};

/// How an instance registers the port of a server that it shares with others.
struct Name {
  std::size_t service = 0;
  Health health = Health::lease;
  Manner manner = Manner::eureka;
  /// For Health::check. The server passes Site::page_of() a service on to that, and answers other paths itself.
  model::Check check = {};
  bool from_elsewhere = false;  ///< it runs on a host of its own, and calls the nodes from there
  bool by_third_party = false;  ///< see InstanceOptions::registers_once; needs Health::check
};

/// Three zones with nodes, instances and callers. Each zone has a caller that begins at each of the first three nodes,
/// and each node has a caller in its zone that knows no other. The clients draw their own random numbers, so that
/// different cores meet the same clients.
class Site {
 public:
  /// Runs until every caller has every instance, and the nodes have had time to probe them.
  explicit Site(SiteOptions options);

  const SiteOptions& options() const { return options_; }
  Time interval() const { return std::chrono::seconds(options_.lease.interval_s); }
  Time lease() const { return std::chrono::seconds(options_.lease.duration_s); }
  void run_for(Time span) { nodes_.schedule().run_until(nodes_.now() + span); }

  Nodes& nodes() { return nodes_; }
  std::deque<Caller>& callers() { return callers_; }
  /// By the numbers of their hosts. Includes those that have ended.
  std::deque<Instance>& instances() { return instances_; }
  const Instances& members(std::size_t service) const { return members_[service]; }

  /// Starts an instance on a new host.
  Instance& deploy(std::size_t service, std::size_t zone);
  /// Starts an instance at the address and port of an earlier one. From now on, probes and checks reach the new one.
  Instance& deploy_at(std::size_t service, const Host& earlier);

  /// Adds a process or an ingress that listens on a new host, and belongs to no service. Does not start it.
  Instance& add_server(std::size_t zone);
  /// Adds an instance at the port of a server. Does not start it.
  Instance& add_name(const Instance& server, const Name& name);
  static std::string page_of(std::size_t service) { return "/s" + std::to_string(service); }

 private:
  InstanceOptions draw_instance(std::size_t service, const Host& host);
  Instance& add(std::size_t service, std::size_t zone);
  Instance& add(std::size_t service, const Host& host);
  void add_callers();
  std::vector<std::size_t> order_from(std::size_t first) const;
  core::ProbeResult probe(std::size_t node, const core::ProbeTarget& target) const;
  model::CheckOutcome check(std::size_t node, const core::CheckTarget& target) const;
  model::CheckOutcome check_page(const Instance& server, const std::string& path) const;
  Path path_to(std::size_t node, const std::string& address) const;

  SiteOptions options_;
  Random random_;
  Nodes nodes_;
  std::vector<std::string> names_;
  std::vector<Instances> members_;
  std::deque<Instance> instances_;
  std::map<std::string, const Instance*> by_address_;
  std::deque<Caller> callers_;
};

}  // namespace muster::sim::callers
