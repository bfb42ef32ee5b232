#include "tests/sim/cluster/callers/trial.hpp"

#include <algorithm>
#include <ostream>
#include <stdexcept>
#include <utility>
#include <vector>

#include "tests/sim/cluster/callers/kinds.hpp"
#include "tests/sim/cluster/callers/scenes.hpp"

namespace muster::sim::callers {
namespace {

constexpr const char* spring_suffix = "+spring";

/// Depends on the name of the kind, so that a new kind changes no trial of a single fault.
std::uint64_t seed_of(const Trial& trial) {
  std::uint64_t seed = trial.seed;
  for (const char letter : trial.kind) seed = seed * 131 + static_cast<unsigned char>(letter);
  return seed;
}

SiteOptions random_site(const Trial& trial, Random& random) {
  SiteOptions site;
  site.seed = random.next();
  site.nodes = random.pick<std::size_t>({1, 2, 3, 3, 3, 3, 3, 3, 3, 5});
  site.services = {service_sizes[trial.seed % service_sizes.size()]};
  for (const std::size_t size : service_sizes)
    if (random.permille(size == service_sizes.back() ? 150 : 600) && size != site.services[0])
      site.services.push_back(size);
  if ((trial.seed - 1) / service_sizes.size() % 6 == 1) site.lease = {30, 90};  // seeds 6 to 10, of each 30
  const Probes obstacle = random.pick<Probes>({Probes::disabled, Probes::behind_nat, Probes::firewalled});
  site.probes = trial.probes ? Probes::work : obstacle;
  site.manner = random.pick<std::optional<Manner>>({{},
                                                    {},
                                                    {},
                                                    Manner::muster,
                                                    Manner::muster,
                                                    Manner::eureka,
                                                    Manner::eureka,
                                                    Manner::nacos_http,
                                                    Manner::nacos_grpc});
  site.prefer_own_zone = random.permille(500);
  site.one_node_permille = random.pick<unsigned>({0, 0, 0, 200, 200, 1000});
  site.name_zones = random.permille(700);
  return site;
}

/// Most faults last a few leases. Some outlast the time limits of self-preservation.
Time random_length(const Site& site, Random& random) {
  const core::SelfPreservationSettings limits;
  const Time few_leases = site.lease() * random.between(100, 500) / 100;
  if (!random.permille(120)) return few_leases;
  return few_leases + (site.lease() < 1min ? limits.preserve_max_service : limits.preserve_max_infrastructure);
}

Harms harms_within(Time span, Site& site, std::ostream* story) {
  const Time began = site.nodes().now();
  const std::vector<Harm> harms = Judge(site, story).watch(span);
  if (story) tell_changes(site, began, *story);
  Harms out;
  for (std::size_t service = 0; service < harms.size(); ++service)
    if (harms[service] != Harm{}) out[site.options().services[service]] = harms[service];
  return out;
}

Harms run_kind(const Kind& kind, Health health, const Trial& trial, std::ostream* story) {
  Random random(seed_of(trial));
  SiteOptions options = random_site(trial, random);
  options.health = health;
  options.clients_back_off = trial.kind.ends_with(spring_suffix);
  if (options.clients_back_off) options.manner = Manner::eureka;
  Site site(std::move(options));
  if (story) *story << site.options().describe() << '\n';
  const Time from{random.between(0, site.interval().count())};
  Faults faults(site, from, random_length(site, random), story);
  faults.for_good = random.permille(500);
  kind.plan(faults, random);
  return harms_within(from + faults.length() + site.lease() * 3, site, story);
}

Harms run_scene(const Scene& scene, const Trial& trial, std::ostream* story) {
  Random random(seed_of(trial));
  SiteOptions options = scene.site(trial.seed);
  options.seed = random.next();
  if (!trial.probes) options.probes = Probes::disabled;
  Site site(std::move(options));
  if (story) *story << site.options().describe() << '\n';
  site.run_for(40s + Time{random.between(0, site.interval().count())});  // nodes that have just started are cautious
  scene.plan(Faults(site, 0s, 24h, story), random);
  return harms_within(scene.watched, site, story);
}

constexpr std::pair<Health, const char*> health_suffixes[] = {
    {Health::lease, ""}, {Health::check, "+checks"}, {Health::ttl, "+ttls"}};

}  // namespace

std::string Trial::name() const {
  return kind + (probes ? " probes " : " no-probes ") + std::to_string(seed);
}

std::vector<Trial> all_trials(std::uint64_t seeds) {
  std::vector<Trial> out;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    for (const Scene& scene : scenes()) out.push_back({std::string(scene.name), true, seed});
    for (const Kind& kind : kinds()) {
      out.push_back({std::string(kind.name), false, seed});
      for (const auto& [health, suffix] : health_suffixes) out.push_back({std::string(kind.name) + suffix, true, seed});
    }
  }
  return out;
}

std::vector<Trial> further_trials(std::uint64_t seeds) {
  std::vector<Trial> out;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    for (const Scene& scene : rare_scenes()) out.push_back({std::string(scene.name), true, seed});
    for (const Kind& kind : kinds()) out.push_back({std::string(kind.name) + spring_suffix, true, seed});
  }
  return out;
}

Harms run(const Trial& trial, std::ostream* story) {
  if (const Scene* scene = find_scene(trial.kind)) return run_scene(*scene, trial, story);
  for (const Kind& kind : kinds()) {
    if (trial.kind == std::string(kind.name) + spring_suffix) return run_kind(kind, Health::lease, trial, story);
    for (const auto& [health, suffix] : health_suffixes)
      if (trial.kind == std::string(kind.name) + suffix) return run_kind(kind, health, trial, story);
  }
  throw std::invalid_argument("no kind of fault has the name " + trial.kind);
}

}  // namespace muster::sim::callers
