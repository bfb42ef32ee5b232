#include "tests/sim/cluster/healing/model.hpp"

#include <algorithm>
#include <ranges>

namespace muster::sim::healing {
namespace {

void assign(Model::Values& values, int value, const std::string& exemption) {
  if (exemption.empty()) values.possible.clear(), values.may_flip = false;
  if (values.possible.insert(value).second) values.exemption = exemption;
}

/// A team's maintenance of a host covers only its own services.
bool share_an_agent(const Instance& a, const Instance& b) {
  return a.api == Api::consul && b.api == Api::consul && a.host == b.host && a.team == b.team;
}

}  // namespace

void Model::start(const Instance& instance) {
  Record& record = records_[instance.key()];
  for (const auto& [key, other] : records_)
    if (share_an_agent(instance, other.instance) && other.parts.contains(Part::host_maintenance))
      record.parts[Part::host_maintenance] = other.parts.at(Part::host_maintenance);
  record.instance = ever_started_.emplace_back(instance);
  record.runs = record.registered = true;
}

void Model::note_return(const std::string& key, Time now) {
  Record& record = records_.at(key);
  if (now - record.stopped > sure_memory_) {
    assign(record.parts[Part::nacos_offline], unset,
           record.gone && now - *record.gone > 65s
               ? ""
               : "an offline Nacos instance has returned when its tombstone may have been gone");
    if (now - record.stopped < 60s) record.parts[Part::nacos_offline].may_flip = true;
  }
  record.gone.reset();
}

void Model::stop(const std::string& key, Time now) {
  Record& record = records_.at(key);
  record.runs = false;
  record.registered = record.instance.is_durable();
  record.stopped = now;
}

void Model::remove(const std::string& key, const std::string& exemption) {
  for (const Part part : {Part::weight, Part::eureka_status, Part::maintenance}) set(key, part, unset, exemption);
}

void Model::note_eviction(const std::string& key) {
  const std::string exemption = "a lease with a weight or status has run out at some node";
  remove(key, exemption);
  set(key, Part::nacos_offline, unset, exemption);
}

void Model::forget_parts() {
  for (auto& [key, record] : records_) record.parts.clear();
}

bool Model::has_shared_its_place(const Instance& instance) const {
  return std::ranges::any_of(ever_started_, [&](const Instance& other) {
    return other.service == instance.service && other.endpoint() == instance.endpoint() && other.id() != instance.id();
  });
}

void Model::set(const std::string& key, Part part, int value, const std::string& exemption) {
  Record& record = records_.at(key);
  assign(record.parts[part], value == for_a_while ? unset : value, exemption);
  if (part == Part::drain && value == unset)
    for (const Part owned : {Part::drain_of_deploy, Part::drain_of_hosts})
      assign(record.parts[owned], unset, exemption);
  if (part == Part::host_maintenance)
    for (auto& [other_key, other] : records_)
      if (share_an_agent(record.instance, other.instance)) assign(other.parts[part], value, exemption);
}

bool Model::listens(const std::string& endpoint) const {
  return std::ranges::any_of(
      records_, [&](const auto& item) { return item.second.runs && item.second.instance.endpoint() == endpoint; });
}

bool Model::was_removed_before(const Target& target, Time time) const {
  return std::ranges::all_of(ever_started_, [&](const Instance& instance) {
    if (instance.service != target.service || instance.endpoint() != target.endpoint) return true;
    const Record& record = records_.at(instance.key());
    return instance.is_durable() && !record.registered && record.stopped < time;
  });
}

bool Model::may_seem_succeeded(const Instance& instance) const {
  if (instance.proof != Proof::check) return false;
  for (const Instance& later : std::views::reverse(ever_started_)) {
    if (later.key() == instance.key()) break;
    const Record& record = records_.at(later.key());
    if (record.registered && later.proof == Proof::check && later.service != instance.service &&
        record.instance.endpoint() == instance.endpoint())
      return true;
  }
  return false;
}

std::set<int> Model::outcomes(const Record& record) const {
  const Instance& instance = record.instance;
  // A check cannot tell which process listens.
  if (!record.registered || !(instance.proof == Proof::check ? listens(instance.endpoint()) : record.runs))
    return {unset};
  std::set<int> out;
  if (may_seem_succeeded(instance)) out.insert(unset);
  if (!record.parts.contains(Part::weight)) out.insert(instance.weight);
  for (const auto& [part, values] : record.parts) {
    if (part == Part::weight)
      for (const int weight : values.possible) out.insert(weight == unset ? instance.weight : weight);
    else if (!values.possible.contains(unset))
      return {unset};
    else if (values.possible.size() > 1)
      out.insert(unset);
  }
  return out;
}

std::string Model::fault_in(const Listing& listing) const {
  for (const auto& [key, listed] : listing)
    if (!records_.contains(key)) return key + " was never registered";
  for (const auto& [key, record] : records_) {
    const auto place = listing.find(key);
    if (place == listing.end()) {
      if (record.registered) return key + " is missing";
      continue;
    }
    const auto& [target, status] = place->second;
    if (!record.registered && record.instance.is_durable()) return key + " is listed after its deregistration";
    if (record.registered && target.endpoint != record.instance.endpoint()) return key + " has an old address";
    const std::set<int> right = outcomes(record);
    if (!right.contains(status == "UP" ? static_cast<int>(target.weight) : unset))
      return (key + " is ").append(status) + " as " + to_text({target}) + ", but should get " +
             (*right.rbegin() == unset ? "no calls" : "calls with weight " + std::to_string(*right.rbegin()));
  }
  return {};
}

std::string Model::exemption_of(const Record& record) const {
  if (outcomes(record).size() > 1)
    for (const auto& [part, values] : record.parts)
      if (values.possible.size() > 1) return values.exemption;
  if (outcomes(record).size() > 1) return "a checked instance shares its port with a later one of another service";
  return {};
}

void Model::settle(const Listing& listing, Time now) {
  for (auto& [key, record] : records_) {
    const auto place = listing.find(key);
    if (place == listing.end()) remove(key), record.gone = record.gone.value_or(now);
    if (place == listing.end() || place->second.status != "UP") continue;
    const int registered = record.instance.weight, shown = static_cast<int>(place->second.target.weight);
    for (auto& [part, values] : record.parts)
      if (part == Part::weight)
        std::erase_if(values.possible, [&](int weight) { return (weight == unset ? registered : weight) != shown; });
      else if (!values.may_flip)
        values = {};
  }
}

/// See "Which instances get calls" in the manual's "Instances between APIs".
List Model::list_for(const Listing& listing, Api api, const std::string& service) const {
  List out, resting;
  for (const auto& [key, listed] : listing) {
    if (listed.status != "UP" || (!service.empty() && listed.target.service != service)) continue;
    const bool hides_zero = api == Api::consul || api == Api::dns || api == Api::eureka;
    (hides_zero && listed.target.weight == 0 ? resting : out).insert(listed.target);
  }
  std::erase_if(resting,
                [&](const Target& target) { return std::ranges::count(out, target.service, &Target::service) > 0; });
  out.merge(resting);
  return out;
}

}  // namespace muster::sim::healing
