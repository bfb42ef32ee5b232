#include "tests/sim/cluster/callers/set_ups.hpp"

#include <algorithm>
#include <sstream>

// No expression here draws two random numbers, since compilers differ in the order of evaluation.
namespace muster::sim::callers {
namespace {

model::Check draw_check(std::uint32_t interval_s, Random& random) {
  constexpr std::uint32_t consul_timeout_s = 10;
  model::Check check;
  check.kind = random.permille(200) ? model::CheckKind::tcp : model::CheckKind::http;
  if (check.kind == model::CheckKind::http) check.path = "/health";
  check.interval_s = random.permille(700) ? interval_s : 2 * interval_s;
  check.timeout_s = random.permille(700) ? 1 : std::min(check.interval_s, consul_timeout_s);
  if (random.permille(500)) check.id = "service";  // as Consul's checks have one
  return check;
}

/// A name whose check, if it has one, is `common` or asks for a page of its own.
Name draw_name(std::size_t service, const model::Check& common, Random& random) {
  Name name{.service = service, .check = common};
  name.health = random.pick<Health>({Health::lease, Health::lease, Health::check, Health::check, Health::ttl});
  name.manner =
      random.pick<Manner>({Manner::muster, Manner::eureka, Manner::nacos_http, Manner::nacos_grpc, Manner::proxied});
  if (random.permille(500)) {
    name.check.kind = model::CheckKind::http;
    name.check.path = Site::page_of(service);
  }
  return name;
}

void leave_to_third_party(Name& name) {
  name.health = Health::check;
  name.by_third_party = true;
}

}  // namespace

std::string_view to_string(SetUp set_up) {
  constexpr std::array words{"ingress", "one-process", "third-party", "migration"};
  return words.at(static_cast<std::size_t>(set_up));
}

std::vector<Name> draw_names(SetUp set_up, std::size_t first_service, std::uint32_t interval_s, Random& random) {
  const model::Check common = draw_check(interval_s, random);
  const std::size_t count = set_up == SetUp::migration ? 2 : 2 + random.below(3);
  std::vector<Name> names;
  names.reserve(count);
  for (std::size_t i = 0; i < count; ++i) names.push_back(draw_name(first_service + i, common, random));
  switch (set_up) {
    case SetUp::ingress:
      for (Name& name : names) {
        name.from_elsewhere = true;
        if (random.permille(400)) leave_to_third_party(name);
      }
      break;
    case SetUp::one_process:
      names[0].health = names[1].health = Health::check;
      for (Name& name : names) name.check = common;
      break;
    case SetUp::third_party:
      leave_to_third_party(names[0]);
      if (count > 2 && random.permille(500)) leave_to_third_party(names[2]);
      break;
    case SetUp::migration:
      names[random.below(2)].health = Health::lease;
      if (random.permille(500)) {
        names[1].service = first_service;
        names[1].check = names[0].check;
      }
      break;
  }
  return names;
}

std::string describe(const Name& name) {
  std::ostringstream out;
  out << 's' << name.service;
  if (name.health == Health::check)
    out << " with a " << (name.check.id.empty() ? "" : "named ") << "check of "
        << (name.check.path.empty() ? "the port" : name.check.path) << " (every " << name.check.interval_s
        << " s, timeout " << name.check.timeout_s << " s)";
  else
    out << (name.health == Health::ttl ? " with a TTL" : " with a lease");
  out << ", by " << (name.by_third_party ? "a third party with " : "") << to_string(name.manner) << " client"
      << (name.from_elsewhere ? " on another host" : "");
  return out.str();
}

}  // namespace muster::sim::callers
