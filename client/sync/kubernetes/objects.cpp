#include "client/sync/kubernetes/objects.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "client/cpp/src/registry/json.hpp"
#include "client/cpp/src/registry/names.hpp"
#include "client/sync/entry_layout.hpp"

namespace muster::sync::kubernetes {
namespace {

using registry::Json;
using registry::member;
using registry::number_of;
using registry::text_of;

constexpr std::size_t message_bytes_max = 400;

Error foreign_response() {
  return {ErrorKind::unavailable, "the response is not that of Kubernetes' API server"};
}

std::string metadata_of(const Json& object, const char* name) {
  return text_of(member(member(object, "metadata"), name));
}

std::string label_of(const Json& object, const char* name) {
  return text_of(member(member(member(object, "metadata"), "labels"), name));
}

Error missing_port(const std::string& wanted, const std::vector<const Json*>& ports) {
  std::string choices;
  for (const Json* port : ports) {
    choices += choices.empty() ? "; the ports to choose from are " : ", ";
    choices += std::to_string(number_of(member(*port, "port")));
    if (const std::string name = text_of(member(*port, "name")); !name.empty()) choices += " (" + name + ")";
  }
  return {ErrorKind::invalid, "it has no port " + wanted + ", which the label muster/port names" + choices};
}

Address address_label_of(const Json& object) {
  const std::string label = label_of(object, "muster/address");
  if (label.empty() || label == "pod") return Address::pod;
  return label == "load-balancer" ? Address::balancer : Address::invalid;
}

/// The order of the ports says nothing, since a slice need not have that of its Service.
Result<void> choose_port(const Json& ports, const std::string& wanted, Entry& entry) {
  std::vector<const Json*> usable;
  for (const Json& port : ports) {
    const std::string protocol = text_of(member(port, "protocol"));
    if (number_of(member(port, "port")) > 0 && (!wanted.empty() || protocol.empty() || protocol == "TCP"))
      usable.push_back(&port);
  }
  const auto find = [&](const std::string& name) {
    return std::ranges::find_if(usable, [&](const Json* port) {
      return text_of(member(*port, "name")) == name || std::to_string(number_of(member(*port, "port"))) == name;
    });
  };
  auto chosen = !wanted.empty() ? find(wanted) : usable.size() == 1 ? usable.begin() : usable.end();
  for (const char* usual : {"http", "https", "grpc"})
    if (wanted.empty() && chosen == usable.end()) chosen = find(usual);
  if (chosen == usable.end()) {
    if (!wanted.empty()) return missing_port(wanted, usable);
    return Error(ErrorKind::invalid, usable.empty()
                                         ? "its Service has no TCP port"
                                         : "its Service has several ports; name one in the label muster/port");
  }
  entry.port = static_cast<std::uint16_t>(number_of(member(**chosen, "port")));
  const std::string protocol = text_of(member(**chosen, "appProtocol"));
  entry.secure = (protocol.empty() ? text_of(member(**chosen, "name")) : protocol) == "https";
  return {};
}

/// Makes the records of one object.
class Instances {
 public:
  Instances(const Json& object, const std::string& service, const Json& ports, const std::string& root) {
    const std::string space = metadata_of(object, "namespace");
    shared_.service = label_of(object, "muster/name");
    // Neither name can have a dot, so no two pairs give the same result.
    if (shared_.service.empty()) shared_.service = root == all_namespaces ? service + "." + space : service;
    shared_.metadata["kubernetes-namespace"] = space;
    prefix_ = root + "/" + shared_.service + "/" + metadata_of(object, "name") + "." + space + "/";
    if (const auto chosen = choose_port(ports, label_of(object, "muster/port"), shared_); !chosen)
      fault_ = chosen.error().message;
    if (address_label_of(object) == Address::invalid)
      fault_ = "the label muster/address must be pod or load-balancer, not " + label_of(object, "muster/address");
  }

  Entry at(const std::string& host, bool up) const {
    Entry entry = shared_;
    entry.host = host;
    entry.up = up;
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

  Records only_a_reason(const std::string& why) const { return {{prefix_, EntryLayout::value_of_unusable(why)}}; }

 private:
  Entry shared_;
  std::string prefix_;
  std::string fault_;
};

/// With `publishNotReadyAddresses`, every pod is `ready`, and only the other two conditions tell the truth.
bool takes_calls(const Json& conditions) {
  return member(conditions, "ready") != false && member(conditions, "serving") != false &&
         member(conditions, "terminating") != true;
}

void read_slice(const Json& slice, const Instances& instances, Object& out) {
  const std::string type = text_of(member(slice, "addressType"));
  out.family = type == "IPv4" ? Family::ipv4 : type == "IPv6" ? Family::ipv6 : Family::name;
  for (const Json& endpoint : member(slice, "endpoints")) {
    const auto addresses = registry::texts_of(member(endpoint, "addresses"));
    if (addresses.empty()) continue;
    Entry entry = instances.at(addresses.front(), takes_calls(member(endpoint, "conditions")));  // all lead to one pod
    out.has_ready_pod = out.has_ready_pod || entry.up;
    if (std::string zone = text_of(member(endpoint, "zone")); !zone.empty()) entry.metadata["zone"] = std::move(zone);
    if (const Json& target = member(endpoint, "targetRef"); text_of(member(target, "kind")) == "Pod")
      entry.metadata["kubernetes-pod"] = text_of(member(target, "name"));
    instances.add(entry, out.records);
  }
}

void read_balancer(const Json& service, const Instances& instances, Object& out) {
  std::map<Family, std::vector<std::string>> hosts;
  for (const Json& ingress : member(member(member(service, "status"), "loadBalancer"), "ingress")) {
    const std::string ip = text_of(member(ingress, "ip")), name = text_of(member(ingress, "hostname"));
    if (!ip.empty()) hosts[ip.find(':') == std::string::npos ? Family::ipv4 : Family::ipv6].push_back(ip);
    if (!name.empty()) hosts[Family::name].push_back(name);
  }
  if (hosts.empty()) {
    if (out.address == Address::invalid) return;  // its slices report that
    out.records = out.records_without_pods =
        instances.only_a_reason("its Service has no load balancer with an address");
    return;
  }
  for (const std::string& host : hosts.begin()->second) {
    instances.add(instances.at(host, metadata_of(service, "deletionTimestamp").empty()), out.records);
    instances.add(instances.at(host, /*up=*/false), out.records_without_pods);
  }
}

Object object_of(Kind kind, const std::string& root, const Json& object) {
  const std::string space = metadata_of(object, "namespace"), name = metadata_of(object, "name");
  const std::string service = kind == Kind::slice ? label_of(object, "kubernetes.io/service-name") : name;
  Object out{
      .kind = kind, .name = space + "/" + name, .service = space + "/" + service, .address = address_label_of(object)};
  if (service.empty()) return out;
  if (kind == Kind::slice) {
    read_slice(object, Instances(object, service, member(object, "ports"), root), out);
  } else if (out.address != Address::pod) {
    read_balancer(object, Instances(object, service, member(member(object, "spec"), "ports"), root), out);
  }
  return out;
}

}  // namespace

std::string route_of(Kind kind, const std::string& root) {
  const std::string scope = root == all_namespaces ? "" : "/namespaces" + root;
  if (kind == Kind::slice)
    return "/apis/discovery.k8s.io/v1" + scope +
           "/endpointslices?labelSelector=" + registry::escaped("muster/import=true");
  return "/api/v1" + scope + "/services?labelSelector=" + registry::escaped("muster/import=true");
}

Result<Page> read_page(Kind kind, const std::string& root, const std::string& body) {
  Page page;
  // The objects are taken one by one, since a document needs many times the memory of its text.
  bool in_items = false;
  const auto take = [&](int depth, Json::parse_event_t event, const Json& value) {
    if (depth == 1 && event == Json::parse_event_t::key) in_items = value == "items";
    if (!in_items || depth != 2 || event != Json::parse_event_t::object_end) return true;
    page.objects.push_back(object_of(kind, root, value));
    return false;
  };
  const Json list = Json::parse(body, take, /*allow_exceptions=*/false);
  page.version = metadata_of(list, "resourceVersion");
  page.next = metadata_of(list, "continue");
  if (page.version.empty() || !list.contains("items")) return foreign_response();
  return page;
}

Result<Event> read_watch_line(Kind kind, const std::string& root, std::string_view line) {
  constexpr int gone = 410;
  const auto document = registry::parse_json(line);
  if (!document) return foreign_response();
  const std::string type = text_of(member(*document, "type"));
  const Json& object = member(*document, "object");
  if (type == "ERROR" && number_of(member(object, "code")) == gone) return Event{.type = Event::Type::expired};
  if (type == "ERROR")
    return Error(ErrorKind::unavailable, "the watch has failed: " + message_in(registry::compact(object)));
  Event event{.version = metadata_of(object, "resourceVersion")};
  if (event.version.empty()) return foreign_response();
  if (type == "BOOKMARK") return event;
  if (type != "ADDED" && type != "MODIFIED" && type != "DELETED") return foreign_response();
  event.type = type == "DELETED" ? Event::Type::deleted : Event::Type::changed;
  event.object = object_of(kind, root, object);
  return event;
}

std::string message_in(const std::string& body) {
  const auto status = registry::parse_json(body);
  const std::string text = status ? text_of(member(*status, "message")) : body;
  return text.substr(0, std::min(message_bytes_max, text.find('\n')));
}

}  // namespace muster::sync::kubernetes
