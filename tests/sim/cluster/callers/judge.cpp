#include "tests/sim/cluster/callers/judge.hpp"

#include <ostream>
#include <utility>

namespace muster::sim::callers {
namespace {

constexpr Time look_period = 250ms;

void list_some(std::ostream& out, const char* what, const Instances& instances) {
  constexpr std::size_t shown_max = 6;
  out << ' ' << instances.count() << ' ' << what << " [";
  for (std::size_t i = 0, shown = 0; i < instances.size() && shown < shown_max; ++i)
    if (instances[i]) out << (shown++ == 0 ? "" : " ") << i;
  out << ']';
}

}  // namespace

double in_seconds(Time time) {
  return std::chrono::duration<double>(time).count();
}

void tell_changes(Site& site, Time since, std::ostream& story) {
  for (std::size_t node = 0; node < site.nodes().size(); ++node)
    for (const auto& [at, change] : site.nodes().machine(node).changes())
      if (at >= since && !change.past)
        story << in_seconds(at) << " node " << node << ": instance " << change.entry->id << ' '
              << to_string(change.cause) << '\n';
}

Harm& Harm::operator+=(const Harm& other) {
  missing += other.missing;
  dead += other.dead;
  empty += other.empty;
  returning += other.returning;
  return *this;
}

Judge::Judge(Site& site, std::ostream* story)
    : site_(site),
      story_(story),
      recent_(static_cast<std::size_t>(site.interval() / look_period), usable()),
      told_(site.callers().size() * site.options().services.size()) {}

std::vector<Harm> Judge::watch(Time span) {
  std::vector<Harm> harms(site_.options().services.size());
  for (Time passed{0}; passed < span; passed += look_period) {
    site_.run_for(look_period);
    look(harms);
  }
  return harms;
}

Judge::Usable Judge::usable() const {
  Usable out;
  for (const Instance& instance : site_.instances())
    for (std::size_t zone = 0; zone < zones && instance.serves(); ++zone)
      out[zone][instance.host().number] =
          site_.nodes().path({Role::caller, 0, zone}, instance.server().host()) == Path::open;
  return out;
}

void Judge::look(std::vector<Harm>& harms) {
  Instances serving;
  for (const Instance& instance : site_.instances()) serving[instance.host().number] = instance.serves();
  const Usable now = usable();
  Usable all_along = now;
  for (const Usable& earlier : recent_)
    for (std::size_t zone = 0; zone < zones; ++zone) all_along[zone] &= earlier[zone];
  recent_.pop_front();
  recent_.push_back(now);

  const double seconds = in_seconds(look_period);
  for (const Caller& caller : site_.callers()) {
    if (!caller.runs()) continue;
    for (std::size_t service = 0; service < harms.size(); ++service) {
      const Instances wanted = now[caller.host().zone] & site_.members(service);
      const Instances missing = wanted & ~caller.up(service), dead = caller.up(service) & ~serving;
      missed_ |= missing;
      if (missing.any()) harms[service].missing += seconds * static_cast<double>(missing.count());
      const Instances returning = missing & ~all_along[caller.host().zone];
      if (returning.any()) harms[service].returning += seconds * static_cast<double>(returning.count());
      if (dead.any()) harms[service].dead += seconds * static_cast<double>(dead.count());
      if (missing.any() && missing == wanted) harms[service].empty += seconds;
      if (story_) tell(caller, service, missing, dead);
    }
  }
}

void Judge::tell(const Caller& caller, std::size_t service, const Instances& missing, const Instances& dead) {
  Instances& told = told_[caller.host().number * site_.options().services.size() + service];
  if (std::exchange(told, missing | dead) == (missing | dead)) return;
  *story_ << in_seconds(site_.nodes().now()) << ' ' << caller.describe() << " s" << service << ':';
  list_some(*story_, "missing", missing);
  list_some(*story_, "dead", dead);
  *story_ << '\n';
}

}  // namespace muster::sim::callers
