#include "client/sync/consul/catalog.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <nlohmann/json.hpp>
#include <type_traits>
#include <utility>

#include "client/cpp/src/registry/json.hpp"
#include "client/cpp/src/registry/names.hpp"
#include "proto/model/ascii.hpp"
#include "proto/model/service_name.hpp"
#include "proto/model/url_parts.hpp"

namespace muster::sync::consul {
namespace {

using registry::escaped;
using registry::Json;
using registry::member;

constexpr std::string_view catalog_root = "/catalog";
/// As in muster's Consul API.
constexpr std::uint64_t weight_factor = 100, weight_max = 10'000;

/// Calls `read(root)`, in which a value of a wrong type throws.
template <class Read>
Result<std::invoke_result_t<Read, const Json&>> read_json(const std::string& text, Json::value_t type, Read read) {
  try {
    if (const Json root = Json::parse(text); root.type() == type) return read(root);
  } catch (const Json::exception&) {  // NOLINT(bugprone-empty-catch): it has the same error
  }
  return Error(ErrorKind::unavailable, "the response is not Consul's");
}

std::string text_in(const Json& object, const char* name) {
  const Json& found = member(object, name);
  return found.is_null() ? std::string() : found.get<std::string>();
}

std::uint64_t number_in(const Json& object, const char* name, std::uint64_t otherwise) {
  const Json& found = member(object, name);
  return found.is_null() ? otherwise : std::min<std::uint64_t>(found.get<std::uint64_t>(), weight_max * weight_factor);
}

std::string worst_status(const Json& checks) {
  std::string worst = "passing";
  for (const Json& check : checks) {
    const std::string status = text_in(check, "Status");
    if (status != "passing" && worst != "critical") worst = status == "warning" ? status : "critical";
  }
  return worst;
}

/// Adds what muster's Consul API needs to show the instance as Consul does.
void add_consul_metadata(const Json& service, Entry& entry) {
  if (!member(service, "Tags").empty()) entry.metadata["consul-tags"] = service.at("Tags").dump();
  if (entry.service != model::service_key(entry.service)) entry.metadata["consul-name"] = entry.service;
  std::vector<std::string> addresses;
  for (const auto& one : member(service, "TaggedAddresses").items()) {
    const std::string address = text_in(one.value(), "Address");
    const std::uint64_t port = number_in(one.value(), "Port", 0);
    const bool is_added_by_consul = address == entry.host && port == entry.port && one.key().find("_ipv") == 3;
    if (!is_added_by_consul) addresses.insert(addresses.end(), {one.key(), address, std::to_string(port)});
  }
  if (!addresses.empty()) entry.metadata["consul-addresses"] = Json(addresses).dump();
}

/// As model::is_marked_secure(), which needs the libraries of the server.
bool is_marked_secure(const Json& service) {
  const Json &mark = member(member(service, "Meta"), "secure"), &tags = member(service, "Tags");
  if (!mark.is_null()) return model::equal_ignoring_case(mark.get<std::string>(), "true");
  return std::any_of(tags.begin(), tags.end(),
                     [](const Json& tag) { return model::equal_ignoring_case(tag.get<std::string>(), "secure=true"); });
}

/// Many programs in .NET have a URL as their Address, and their callers expect it back.
void take_host_from_url(Entry& entry) {
  const std::string text = entry.host;
  if (text.find('/') == std::string::npos && std::ranges::count(text, ':') != 1) return;
  const auto url = model::split_url(text);
  if (!url || !url->user_info.empty() || url->host.empty()) return;
  entry.metadata["consul-url"] = text;
  entry.host = url->host;
  entry.secure = entry.secure || url->scheme == "https";
}

Entry entry_of(const Json& service) {
  Entry entry{
      .service = text_in(service, "Service"), .id = text_in(service, "ID"), .host = text_in(service, "Address")};
  if (entry.host.starts_with('[') && entry.host.ends_with(']'))
    entry.host = entry.host.substr(1, entry.host.size() - 2);
  if (const std::uint64_t port = number_in(service, "Port", 0); port <= std::numeric_limits<std::uint16_t>::max())
    entry.port = static_cast<std::uint16_t>(port);
  for (const auto& one : member(service, "Meta").items()) entry.metadata[one.key()] = one.value().get<std::string>();
  entry.secure = is_marked_secure(service);
  const std::string status = text_in(service, "Status");
  entry.up = status != "critical";
  const std::uint64_t weight = number_in(member(service, "Weights"), status == "warning" ? "Warning" : "Passing", 1);
  if (weight != 1) entry.metadata.emplace("weight", std::to_string(std::min(weight * weight_factor, weight_max)));
  if (weight * weight_factor > weight_max) entry.metadata["consul-weights"] = std::to_string(weight) + " 1";
  add_consul_metadata(service, entry);
  take_host_from_url(entry);
  return entry;
}

class CatalogLayout final : public Layout {
 public:
  std::vector<std::string> roots() const override { return {std::string(catalog_root)}; }

  std::vector<std::string> services_at(const std::string& key) const override {
    const std::size_t start = catalog_root.size() + 1;
    const std::string name = key.substr(start, key.find('/', start) - start);
    return {name.find('*') == std::string::npos ? name : "*"};
  }

  Result<std::optional<Entry>> read(const std::string& /*key*/, const std::string& value) const override {
    if (value == unaddressable_value)
      return Error(ErrorKind::invalid, "Consul's API cannot show a service with this name");
    bool is_in_mesh = false;
    auto entry = read_json(value, Json::value_t::object, [&](const Json& service) {
      const std::string kind = text_in(service, "Kind");
      is_in_mesh = (!kind.empty() && kind != "typical") || member(member(service, "Connect"), "Native") == true;
      return entry_of(service);
    });
    if (!entry) return entry.error();
    if (is_in_mesh)
      return Error(ErrorKind::invalid, "it is a part of Consul's mesh, whose certificates its callers need");
    return std::optional(*std::move(entry));
  }

  Result<std::vector<Record>> write(const Entry& /*copy*/) const override { return std::vector<Record>(); }
};

}  // namespace

bool is_addressable(const std::string& service) {
  const std::string path = "/" + service + "/";
  return std::ranges::none_of(std::array{"//", "/./", "/../"},
                              [&](const char* part) { return path.find(part) != std::string::npos; });
}

/// The name stays as it is, since the mirror compares it with those of services. muster's names have no slash.
std::string key_of_services(const std::string& pattern) {
  return std::string(catalog_root) + "/" + (pattern.find('/') == std::string::npos ? pattern : escaped(pattern));
}

Result<std::set<std::string>> read_names(const std::string& body) {
  return read_json(body, Json::value_t::object, [](const Json& root) {
    std::set<std::string> names;
    for (const auto& one : root.items()) names.insert(model::service_key(one.key()));
    return names;
  });
}

Result<Instances> read_instances(const std::string& body, std::uint64_t index) {
  return read_json(body, Json::value_t::array, [index](const Json& root) {
    Instances all;
    for (const Json& item : root) {
      const Json& node = item.at("Node");
      Json service = item.at("Service");
      service.erase("CreateIndex");
      service.erase("ModifyIndex");
      if (text_in(service, "Address").empty()) service["Address"] = text_in(node, "Address");
      service["Status"] = worst_status(member(item, "Checks"));
      Instance one{service.dump(), text_in(service, "Service"), text_in(node, "Node"), text_in(node, "ID"), index};
      std::string key = key_of_services(model::service_key(one.service));
      key.append("/").append(escaped(one.node)).append("/").append(escaped(text_in(service, "ID")));
      all.emplace(std::move(key), std::move(one));
    }
    return all;
  });
}

Result<std::map<std::string, std::string>> read_states(const std::string& body) {
  return read_json(body, Json::value_t::array, [](const Json& root) {
    std::map<std::string, std::string> states;
    for (const Json& check : root) {
      std::string& state = states[model::service_key(text_in(check, "ServiceName"))];
      for (const char* name : {"Node", "CheckID", "Status"}) state.append(text_in(check, name)).append("\n");
    }
    return states;
  });
}

std::string permission_question(const std::string& service, const std::string& node) {
  const auto one = [](const char* resource, const std::string& name) {
    return Json{{"Resource", resource}, {"Segment", name}, {"Access", "read"}};
  };
  return Json::array({one("service", service), one("node", node)}).dump(-1, ' ', false, Json::error_handler_t::replace);
}

Result<bool> read_permission(const std::string& body) {
  return read_json(body, Json::value_t::array, [](const Json& root) {
    return std::all_of(root.begin(), root.end(), [](const Json& one) { return member(one, "Allow") == true; });
  });
}

Result<std::unique_ptr<Layout>> make_catalog_layout(const std::string& path) {
  if (!path.empty() && path != catalog_root)
    return Error(ErrorKind::invalid, "the URL of Consul takes no path; select services with --service");
  return std::unique_ptr<Layout>(std::make_unique<CatalogLayout>());
}

}  // namespace muster::sync::consul
