#include "client/sync/kubernetes/catalog.hpp"

#include <algorithm>

namespace muster::sync::kubernetes {

void Catalog::add(Object object) {
  const Name name(object.kind, object.name);
  const std::string& service = service_of_[name] = object.service;
  services_[service][name] = std::make_shared<const Object>(std::move(object));
}

void Catalog::remove(const Name& name) {
  const auto service = service_of_.extract(name);
  if (!service) return;
  auto& objects = services_.at(service.mapped());
  objects.erase(service.key());
  if (objects.empty()) services_.erase(service.mapped());
}

void Catalog::add_shown(const std::string& service, Shown& shown) const {
  const auto found = services_.find(service);
  if (found == services_.end()) return;
  const auto& objects = found->second;
  bool wants_pods = false;
  if (const auto place = objects.find({Kind::service, service}); place != objects.end()) {
    const auto& object = place->second;
    // Without a slice, nothing is known about its pods.
    const bool serves =
        objects.size() == 1 || std::ranges::any_of(objects, [](const auto& one) { return one.second->has_ready_pod; });
    shown.emplace(object, serves ? &object->records : &object->records_without_pods);
    if (object->address == Address::balancer) return;
    wants_pods = object->address == Address::pod;
  }
  // The label of the Service outranks those of its slices, which change at other times. So a switch is one step.
  const auto shows_pods = [&](const Object& one) {
    return one.kind == Kind::slice && (wants_pods || one.address != Address::balancer);
  };
  Family family = Family::name;
  // Kubernetes keeps an empty slice for a family of the Service in which no pod has an address.
  for (const auto& [name, slice] : objects)
    if (shows_pods(*slice) && !slice->records.empty()) family = std::min(family, slice->family);
  for (const auto& [name, slice] : objects)
    if (shows_pods(*slice) && slice->family == family) shown.emplace(slice, &slice->records);
}

void Catalog::listed(Kind kind, std::vector<Object> objects) {
  for (auto next = service_of_.begin(); next != service_of_.end();)
    if (const Name name = (next++)->first; name.first == kind) remove(name);
  for (Object& object : objects) add(std::move(object));
}

Catalog::Changes Catalog::apply(Event event) {
  const Name name(event.object.kind, event.object.name);
  std::set<std::string> services{event.object.service};
  if (const auto known = service_of_.find(name); known != service_of_.end()) services.insert(known->second);
  Shown before, after;
  for (const std::string& service : services) add_shown(service, before);
  remove(name);
  if (event.type == Event::Type::changed) add(std::move(event.object));
  for (const std::string& service : services) add_shown(service, after);

  Records old;
  for (const auto& records : before)
    if (after.erase(records) == 0) old.insert(records->begin(), records->end());
  Changes changes;
  for (const auto& records : after) {
    for (const auto& [key, value] : *records)
      if (const auto was = old.extract(key); !was || was.mapped() != value) changes.emplace_back(key, value);
  }
  for (const auto& [key, value] : old) changes.emplace_back(key, std::nullopt);
  return changes;
}

Records Catalog::records() const {
  Shown shown;
  for (const auto& [service, objects] : services_) add_shown(service, shown);
  Records all;
  for (const auto& some : shown) all.insert(some->begin(), some->end());
  return all;
}

}  // namespace muster::sync::kubernetes
