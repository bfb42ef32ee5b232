#include "client/sync/kubernetes/records.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "client/sync/entry_layout.hpp"
#include "client/sync/kubernetes/labels.hpp"

namespace muster::sync::kubernetes {
namespace {

Records only_a_reason(const Object& object, const std::string& why) {
  return {{object.key_prefix, EntryLayout::value_of_unusable(why)}};
}

bool has_wrong_import_label(const Object& object) {
  const auto label = object.labels.find("muster/import");
  return label != object.labels.end() && label->second != "true";
}

Records reason_of_import_label(const Object& object) {
  return only_a_reason(
      object, "the label muster/import must be true or false, not '" + value_in(object.labels, "muster/import") + "'");
}

/// One record reports all ignored labels and annotations of an object. Its instances are imported all the same.
Records report_of_mistakes(const Object& object) {
  constexpr std::size_t named_max = 5;
  const std::vector<std::string> mistakes = mistakes_in(object);
  if (mistakes.empty()) return {};
  std::string text;
  for (std::size_t at = 0; at < std::min(named_max, mistakes.size()); ++at) text.append(mistakes[at]).append("; ");
  if (mistakes.size() > named_max) text += std::to_string(mistakes.size() - named_max) + " more keys are wrong; ";
  return {{object.key_prefix + "(labels)", EntryLayout::value_of_unusable(text + "the rest is imported")}};
}

/// Makes the records of one object. `service` is its Service, which may be the object itself, or null.
class Instances {
 public:
  Instances(const Object& object, const Object* service) : prefix_(object.key_prefix) {
    shared_.service = object.name_in_muster;
    shared_.metadata = {{kubernetes_namespace_key, object.space}, {kubernetes_service_key, object.service}};
    if (service != nullptr) shared_.offer.selector_terms = service->selector_terms;
    Entry described = shared_;
    if (const auto done = describe(object, service, described); done) {
      shared_ = std::move(described);
    } else {
      fault_ = done.error().message;
    }
  }

  Entry at(const Endpoint& endpoint) const {
    Entry entry = shared_;
    entry.host = endpoint.host;
    entry.up = endpoint.up;
    if (!endpoint.up) entry.metadata[kubernetes_state_key] = endpoint.terminating ? "terminating" : "not-ready";
    if (!endpoint.zone.empty()) entry.metadata.emplace("zone", endpoint.zone);
    if (!endpoint.pod.empty()) entry.metadata[kubernetes_pod_key] = endpoint.pod;
    if (!endpoint.uid.empty()) entry.metadata[kubernetes_uid_key] = endpoint.uid;
    return entry;
  }

  /// A new pod may have the address of one that still terminates. A mistake in a label takes no ready pod away.
  void add(const Entry& entry, Records& records) const {
    std::string& value = records[prefix_ + entry.host];
    if (!value.empty() && !entry.up) return;
    if (fault_.empty()) {
      value = EntryLayout::value_of(entry);
    } else {
      value = entry.up ? EntryLayout::value_of_unclear(entry, fault_) : EntryLayout::value_of_unusable(fault_);
    }
  }

 private:
  static Result<void> describe(const Object& object, const Object* service, Entry& entry) {
    if (object.address == Address::invalid) {
      return Error(ErrorKind::invalid, "the label muster/address must be pod or load-balancer, not " +
                                           value_in(object.labels, "muster/address"));
    }
    set_metadata(object, service, entry);
    return set_ports(object, service, entry);
  }

  Entry shared_;
  std::string prefix_;
  std::string fault_;
};

/// The addresses of such a name change, and its certificate has none of them.
void keep_name(Entry& entry) {
  entry.metadata["muster-by-name"] = "true";
  entry.metadata["consul-url"] = entry.host;  // for the callers of Consul's API
}

Records records_of_balancer(const Object& service, Pods pods) {
  const Instances instances(service, &service);
  Records records;
  for (Endpoint endpoint : service.endpoints) {
    endpoint.up = endpoint.up && pods != Pods::none_ready;  // without a slice, nothing is known about its pods
    Entry entry = instances.at(endpoint);
    if (service.family == Family::name) keep_name(entry);
    instances.add(entry, records);
  }
  return records;
}

/// Returns the records of its load balancer, or the reason why the Service has no instances.
Records instances_of_service(const Object& service, Pods pods) {
  if (service.address != Address::pod && !service.endpoints.empty()) return records_of_balancer(service, pods);
  if (service.address == Address::balancer)
    return only_a_reason(service, "its Service has no load balancer with an address");
  if (pods != Pods::no_slice) return {};
  if (service.is_external_name)
    return only_a_reason(service, "a Service of the type ExternalName has no pods; register its host in muster");
  if (service.selector_terms == 0)
    return only_a_reason(service, "its Service has no selector, so give its EndpointSlices the same labels");
  return {};  // Kubernetes is about to make a slice
}

}  // namespace

Records records_of_slice(const Object& slice, const Object* service) {
  if (has_wrong_import_label(slice))
    return service != nullptr && has_wrong_import_label(*service) ? Records() : reason_of_import_label(slice);
  if (slice.service.empty()) return only_a_reason(slice, "this EndpointSlice has no label kubernetes.io/service-name");
  const Instances instances(slice, service);
  Records records = slice.is_of_controller ? Records() : report_of_mistakes(slice);  // its Service reports those
  for (const Endpoint& endpoint : slice.endpoints) instances.add(instances.at(endpoint), records);
  return records;
}

Records records_of_abandoned_slice(const Object& slice) {
  if (slice.endpoints.empty()) return {};
  return only_a_reason(slice,
                       "its Service is gone, is no longer imported, has no selector or has the type ExternalName; "
                       "Kubernetes no longer updates this EndpointSlice, so delete it and the Endpoints if they stay");
}

Records records_of_service(const Object& service, Pods pods) {
  if (has_wrong_import_label(service)) return reason_of_import_label(service);
  Records records = instances_of_service(service, pods);
  records.merge(report_of_mistakes(service));
  return records;
}

}  // namespace muster::sync::kubernetes
