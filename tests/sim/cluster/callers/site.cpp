#include "tests/sim/cluster/callers/site.hpp"

#include <algorithm>
#include <array>
#include <sstream>
#include <utility>

namespace muster::sim::callers {
namespace {

constexpr std::size_t direct_manners = 4;
constexpr std::array health_names{"lease", "check", "TTL"};
constexpr std::array probes_names{"work", "are disabled", "are not allowed behind NAT", "are dropped by a firewall"};

ClusterOptions cluster_options(const SiteOptions& site) {
  ClusterOptions options;
  options.seed = site.seed;
  options.machines = site.nodes;
  options.settings.crash_detection.enabled = site.probes != Probes::disabled;
  if (const auto all = model::parse_ip_network("10.0.0.0/8")) options.settings.checks.allow = {*all};
  if (site.probes_any_address) options.settings.crash_detection.allow = options.settings.checks.allow;
  if (site.silence)
    options.settings.crash_detection.silence = std::chrono::duration_cast<std::chrono::milliseconds>(*site.silence);
  options.snapshot_period = std::chrono::seconds(site.lease.interval_s) * 2;
  return options;
}

}  // namespace

std::string SiteOptions::describe() const {
  std::ostringstream out;
  out << nodes << " nodes; services of";
  for (const std::size_t size : services) out << ' ' << size;
  out << "; " << health_names.at(static_cast<std::size_t>(health)) << ' ' << lease.interval_s << '/' << lease.duration_s
      << " s; probes " << probes_names.at(static_cast<std::size_t>(probes)) << "; "
      << (manner ? to_string(*manner) : "mixed") << " clients" << (prefer_own_zone ? " that prefer their zone" : "")
      << ", of which " << one_node_permille / 10 << " % know one node" << (name_zones ? "" : "; zones have no names")
      << (probes_any_address ? "; any address may be probed" : "");
  return out.str();
}

Site::Site(SiteOptions options)
    : options_(std::move(options)),
      random_(~options_.seed),
      nodes_(cluster_options(options_)),
      members_(options_.services.size()) {
  for (std::size_t node = 0; node < nodes_.size(); ++node) {
    nodes_.machine(node).connect_by([this, node](const core::ProbeTarget& target) { return probe(node, target); });
    nodes_.machine(node).check_by(
        [this, node](const core::CheckTarget& target) { return model::CheckResult{check(node, target)}; });
    nodes_.machine(node).route_by(
        [this, node](const std::string& address) { return path_to(node, address) != Path::no_route; });
  }
  run_for(4s);  // until all nodes are ready
  for (std::size_t service = 0; service < options_.services.size(); ++service) {
    names_.push_back("s" + std::to_string(service));
    for (std::size_t i = 0; i < options_.services[service]; ++i) {
      Instance& instance = add(service, instances_.size() % zones);
      nodes_.schedule().after(Time{random_.between(0, interval().count())}, [&instance] { instance.start(); });
    }
  }
  run_for(interval() * 3);
  add_callers();
  run_for(interval());
}

Instance& Site::deploy(std::size_t service, std::size_t zone) {
  Instance& instance = add(service, zone);
  instance.start();
  return instance;
}

Instance& Site::deploy_at(std::size_t service, const Host& earlier) {
  Instance& instance = add(service, {Role::instance, instances_.size(), earlier.zone, earlier.rack,
                                     earlier.address_of.value_or(earlier.number)});
  instance.start();
  return instance;
}

Instance& Site::add_server(std::size_t zone) {
  InstanceOptions options;
  options.host = {Role::instance, instances_.size(), zone, random_.below(2)};
  Instance& server = instances_.emplace_back(nodes_, std::move(options), random_.fork());
  by_address_[server.host().address()] = &server;
  return server;
}

Instance& Site::add_name(const Instance& server, const Name& name) {
  Host host{Role::instance, instances_.size(), server.host().zone, server.host().rack, server.host().number};
  if (name.from_elsewhere) host = {Role::instance, instances_.size(), random_.below(zones)};
  InstanceOptions options = draw_instance(name.service, host);
  options.health = name.health;
  options.manner = name.manner;
  options.check = name.check;
  options.server = &server;
  options.registers_once = name.by_third_party;
  members_[name.service].set(host.number);
  return instances_.emplace_back(nodes_, std::move(options), random_.fork());
}

Instance& Site::add(std::size_t service, std::size_t zone) {
  return add(service, {Role::instance, instances_.size(), zone, random_.below(2)});
}

Instance& Site::add(std::size_t service, const Host& host) {
  InstanceOptions options = draw_instance(service, host);
  members_[service].set(host.number);
  Instance& instance = instances_.emplace_back(nodes_, std::move(options), random_.fork());
  by_address_[instance.host().address()] = &instance;
  return instance;
}

InstanceOptions Site::draw_instance(std::size_t service, const Host& host) {
  InstanceOptions options;
  options.host = host;
  options.health = options_.health;
  options.service = names_[service];
  options.manner = options_.manner.value_or(static_cast<Manner>(random_.below(direct_manners)));
  options.order = order_from(0);
  random_.shuffle(options.order);
  if (options_.prefer_own_zone)
    std::stable_partition(options.order.begin(), options.order.end(),
                          [zone = host.zone](std::size_t node) { return Nodes::host(node).zone == zone; });
  if (random_.permille(options_.one_node_permille)) options.order.resize(1);
  options.lease = options_.lease;
  options.backs_off = options_.clients_back_off;
  options.names_zone = options_.name_zones;
  options.behind_nat = options_.probes == Probes::behind_nat;
  return options;
}

void Site::add_callers() {
  const auto add_caller = [this](std::size_t zone, std::vector<std::size_t> order) {
    const Host host{Role::caller, callers_.size(), zone};
    callers_.emplace_back(nodes_, host, std::move(order), names_, options_.poll_period.value_or(interval() / 3),
                          random_.fork());
  };
  for (std::size_t zone = 0; zone < zones; ++zone)
    for (std::size_t first = 0; first < std::min(zones, nodes_.size()); ++first) add_caller(zone, order_from(first));
  if (nodes_.size() == 1 || !options_.one_node_callers) return;
  for (std::size_t node = 0; node < nodes_.size(); ++node) add_caller(Nodes::host(node).zone, {node});
}

std::vector<std::size_t> Site::order_from(std::size_t first) const {
  std::vector<std::size_t> order;
  order.reserve(nodes_.size());
  for (std::size_t i = 0; i < nodes_.size(); ++i) order.push_back((first + i) % nodes_.size());
  return order;
}

core::ProbeResult Site::probe(std::size_t node, const core::ProbeTarget& target) const {
  const Instance& instance = *by_address_.at(target.address);
  const Path path = path_to(node, target.address);
  if (path >= Path::no_route || options_.probes == Probes::firewalled || instance.is_too_far_for_probes)
    return core::ProbeResult::unknown;
  return path == Path::open && instance.listens() ? core::ProbeResult::connected : core::ProbeResult::refused;
}

model::CheckOutcome Site::check(std::size_t node, const core::CheckTarget& target) const {
  using model::CheckOutcome;
  const Instance& instance = *by_address_.at(target.address);
  const Path path = path_to(node, target.address);
  if (path >= Path::no_route) return path == Path::silent ? CheckOutcome::timed_out : CheckOutcome::no_route;
  if (path == Path::rejected || !instance.listens()) return CheckOutcome::refused;
  if (target.check.kind == model::CheckKind::tcp) return CheckOutcome::passed;
  return instance.serves() ? check_page(instance, target.check.path) : CheckOutcome::timed_out;
}

model::CheckOutcome Site::check_page(const Instance& server, const std::string& path) const {
  using model::CheckOutcome;
  if (!path.starts_with("/s")) return CheckOutcome::passed;
  const Instances& routed = members_.at(std::stoul(path.substr(2)));
  CheckOutcome outcome = CheckOutcome::http_status;
  for (const Instance& instance : instances_) {
    if (!routed[instance.host().number] || &instance.server() != &server) continue;
    if (instance.serves()) return CheckOutcome::passed;
    if (instance.listens()) outcome = CheckOutcome::timed_out;
  }
  return outcome;
}

Path Site::path_to(std::size_t node, const std::string& address) const {
  return nodes_.path(Nodes::host(node), by_address_.at(address)->host());
}

}  // namespace muster::sim::callers
