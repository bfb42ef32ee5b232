#include "tests/sim/cluster/healing/writers/workload.hpp"

#include <algorithm>

namespace muster::sim::healing {

/// A site with few kinds of clients has more meetings between those of one kind.
Workload::Workload(Site& site, const Model& model, Fleet& fleet)
    : site_(site),
      random_(site.random()),
      model_(model),
      fleet_(fleet),
      kinds_{{Api::native, Proof::heartbeat}, {Api::native, Proof::check},     {Api::eureka, Proof::heartbeat},
             {Api::nacos, Proof::heartbeat},  {Api::nacos, Proof::connection}, {Api::nacos, Proof::check},
             {Api::consul, Proof::check},     {Api::consul, Proof::ttl}},
      uses_own_apis_(random_.permille(600)) {
  random_.shuffle(kinds_);
  kinds_.resize(random_.pick<std::size_t>({1, 2, 4, 8}));
}

Instance Workload::draw_instance() {
  Instance out;
  std::tie(out.api, out.proof) = random_.pick(kinds_);
  out.service = random_.pick(services);
  if (has_teams()) out.team = out.service == "shop" ? "shop" : "media";
  out.host = out.address = random_.pick(hosts);
  out.port = random_.permille(700) ? "80" : "81";
  out.name = out.api == Api::eureka      ? "eureka"
             : out.proof == Proof::check ? "check"
             : out.proof == Proof::ttl   ? "ttl"
                                         : "lease";
  out.name += std::to_string(random_.below(3));
  if (out.api == Api::consul) out.name += out.service + out.host.back();
  out.weight = random_.pick<int>({100, 100, 300, out.api == Api::consul ? 200 : 0});
  return random_.permille(150) ? at_ingress(out) : out;
}

Instance Workload::at_ingress(Instance instance) {
  instance.address = Fleet::ingress;
  instance.port = "80";
  instance.name += "-route";
  return instance;
}

Instance Workload::pick(bool registered) {
  std::vector<const Instance*> all, fitting;
  for (const auto& [key, record] : model_.records()) {
    all.push_back(&record.instance);
    if (registered ? record.registered : !record.runs) fitting.push_back(&record.instance);
  }
  return *random_.pick(fitting.empty() ? all : fitting);
}

Part Workload::draw_part(const Instance& instance) {
  if (random_.permille(400)) return random_.permille(500) ? Part::drain_of_deploy : Part::drain_of_hosts;
  if (!uses_own_apis_ || instance.api == Api::native) return Part::drain;
  if (instance.api == Api::consul) return random_.permille(500) ? Part::maintenance : Part::host_maintenance;
  return instance.api == Api::eureka ? Part::eureka_status : Part::nacos_offline;
}

void Workload::act(Time time_left) {
  const Instance instance = pick(/*registered=*/true);
  const Time soon = std::min(time_left, site_.any_time(200ms, 6s));
  if (has_teams() && random_.permille(50)) return fleet_.imitate(instance);
  switch (random_.below(15)) {
    case 0:
      return add_instance();
    case 1:
      return fleet_.start(pick(/*registered=*/false));
    case 2:
      return fleet_.remove(instance);
    case 3:
      return fleet_.kill(instance);
    case 4:
    case 5:  // This leaves Eureka's hash as it is.
      fleet_.remove(instance);
      return add_instance();
    case 6:
    case 7:
      return restart(instance, random_.permille(700) ? soon : time_left);
    case 8:
      return fleet_.set(instance, Part::weight, random_.pick<int>({0, 0, 50, 400}));
    case 9:
      return fleet_.set(instance, draw_part(instance), 1);
    case 10:
      return maintain(instance, time_left);
    case 11:
      site_.tell("the ingress restarts with a new route");
      fleet_.stop_ingress(soon);
      return site_.after(soon, [this] { fleet_.start(at_ingress(draw_instance())); });
    case 12:
      return fleet_.set(instance, Part::drain_of_deploy, for_a_while);
    default:
      return end_something();
  }
}

void Workload::end_something() {
  std::vector<std::pair<Instance, Part>> set;
  for (const auto& [key, record] : model_.records())
    for (const auto& [part, values] : record.parts)
      if (*values.possible.rbegin() != unset) set.emplace_back(record.instance, part);
  if (set.empty()) return;
  const auto& [instance, part] = random_.pick(set);
  fleet_.set(instance, part, unset);
}

void Workload::restart(Instance instance, Time absence) {
  random_.permille(600) ? fleet_.remove(instance) : fleet_.kill(instance);
  if (instance.api != Api::consul && random_.permille(300)) instance.host = instance.address = random_.pick(hosts);
  site_.after(absence, [this, instance] { fleet_.start(instance); });
}

/// Takes an instance out, and stops it. The operator ends that just before it returns, or just after.
void Workload::maintain(const Instance& instance, Time length) {
  const Time step = fleet_.gap() + 300ms;
  if (length < 3 * step) return;
  const Part part = random_.permille(200) ? Part::weight : draw_part(instance);
  const bool ends_first = random_.permille(500);
  fleet_.set(instance, part, 0);
  site_.after(step, [this, instance] { fleet_.remove(instance); });
  site_.after(ends_first ? length - step : length, [this, instance, part] { fleet_.set(instance, part, unset); });
  site_.after(ends_first ? length : length - step, [this, instance] { fleet_.start(instance); });
}

}  // namespace muster::sim::healing
