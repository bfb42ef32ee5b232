#include "client/sync/zookeeper/instance_json.hpp"

#include <nlohmann/json.hpp>

#include "client/sync/zookeeper/node_path.hpp"

namespace muster::sync::zookeeper {
namespace {

using nlohmann::json;

constexpr const char* spring_class = "org.springframework.cloud.zookeeper.discovery.ZookeeperInstance";
constexpr const char* dubbo_class = "org.apache.dubbo.registry.zookeeper.ZookeeperInstance";

// Without it, Spring's instance has an empty URI.
constexpr const char* uri_spec = R"({"parts":[{"value":"scheme","variable":true},{"value":"://","variable":false},
  {"value":"address","variable":true},{"value":":","variable":false},{"value":"port","variable":true}]})";

const json& member(const json& object, const char* name) {
  static const json absent;
  const auto found = object.find(name);
  return found == object.end() ? absent : *found;
}

const char* class_of(Framework framework) {
  return framework == Framework::dubbo ? dubbo_class : spring_class;
}

// Jackson wants the class before the other fields, or it must buffer them. `@` sorts before all letters.
json payload_of(Framework framework, const Entry& copy) {
  return {{"@class", class_of(framework)}, {"id", copy.id}, {"name", copy.service}, {"metadata", copy.metadata}};
}

}  // namespace

Result<std::optional<Entry>> read_instance(Framework framework, const std::string& service, const std::string& id,
                                           const std::string& value) {
  const auto node = json::parse(value, nullptr, /*allow_exceptions=*/false);
  if (!node.is_object()) return Error(ErrorKind::invalid, "the value is not a JSON object");
  const auto& payload = member(node, "payload");
  if ((member(payload, "@class") == dubbo_class) != (framework == Framework::dubbo)) return std::optional<Entry>();

  Entry entry{.service = service, .id = id};
  entry.secure = !member(node, "sslPort").is_null();
  entry.up = member(node, "enabled") != false;
  const auto& address = member(node, "address");
  const auto& port = member(node, entry.secure ? "sslPort" : "port");
  if (!address.is_string()) return Error(ErrorKind::invalid, "the value has no address");
  if (!port.is_number_integer()) return Error(ErrorKind::invalid, "the value has no port");
  auto host = address.get<std::string>();
  if (!host.starts_with('[')) host = "[" + host + "]";
  if (!read_address(host + ":" + port.dump(), entry)) {
    return Error(ErrorKind::invalid, "the address or the port is not valid");
  }
  if (const auto& metadata = member(payload, "metadata"); metadata.is_object()) {
    for (const auto& item : metadata.items()) {
      const auto& text = item.value();
      if (text.is_string()) entry.metadata[item.key()] = text.get<std::string>();
      if (text.is_number() || text.is_boolean()) entry.metadata[item.key()] = text.dump();
    }
  }
  return std::optional(std::move(entry));
}

std::optional<Obstacle> obstacle_of(Framework framework, const std::string& service, const std::string& id,
                                    const std::string& value) {
  const auto node = json::parse(value, nullptr, /*allow_exceptions=*/false);
  const auto& payload = member(node, "payload");
  const auto& found = member(payload, "@class");
  if (payload.is_null() || found == class_of(framework)) return std::nullopt;
  // If two links export to one service, only Spring's gives way. Otherwise both would leave and return for ever.
  if (!origin_of_id(id).empty() && found != dubbo_class) return std::nullopt;
  constexpr std::size_t shown_max = 200;
  const auto name = found.is_string() ? "the class " + found.get<std::string>().substr(0, shown_max) : "no class";
  return Obstacle{service, "a payload of this service in ZooKeeper has " + name + ", so a copy would fail its callers"};
}

Result<Record> write_instance(Framework framework, const std::string& root, const Entry& copy) {
  for (const auto* name : {&copy.service, &copy.id}) {
    if (const auto checked = check_node_name(*name); !checked) return checked.error();
  }
  const bool spring = framework == Framework::spring;
  // Spring puts the address into a URI as it is.
  const bool brackets = spring && copy.host.find(':') != std::string::npos;
  const json node = {{"name", copy.service},
                     {"id", copy.id},
                     {"address", brackets ? "[" + copy.host + "]" : copy.host},
                     {"port", copy.port},
                     {"sslPort", copy.secure ? json(copy.port) : json()},
                     {"payload", payload_of(framework, copy)},
                     {"registrationTimeUTC", 0},
                     {"serviceType", "DYNAMIC"},
                     {"uriSpec", spring ? json::parse(uri_spec) : json()}};
  return Record{.key = root + "/" + copy.service + "/" + copy.id,
                .value = node.dump(-1, ' ', false, json::error_handler_t::replace)};
}

bool is_dubbo_application(const Entry& entry) {
  const auto next = entry.metadata.lower_bound("dubbo.metadata");
  return next != entry.metadata.end() && next->first.starts_with("dubbo.metadata");
}

bool is_dubbo_provider(const Entry& entry) {
  return entry.service.find("providers:") != std::string::npos && entry.metadata.contains("protocol") &&
         entry.metadata.contains("path");
}

}  // namespace muster::sync::zookeeper
