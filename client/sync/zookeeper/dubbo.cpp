// Dubbo registers a provider twice. In muster, both have the form that Dubbo itself uses with the Nacos API.
//
//   /dubbo/INTERFACE/providers/URL   the service providers:INTERFACE:VERSION:GROUP; the URL's parameters are metadata
//   /services/APPLICATION/ID         the service APPLICATION
//   /dubbo/mapping/INTERFACE         the applications that have the interface
//
// Before 2.7.3, Dubbo has no applications, and its names in Nacos are short: they leave out empty parts.
#include <strings.h>

#include <algorithm>

#include "client/cpp/src/registry/names.hpp"
#include "client/sync/zookeeper/instance_json.hpp"
#include "client/sync/zookeeper/layouts.hpp"
#include "client/sync/zookeeper/node_path.hpp"
#include "proto/model/percent.hpp"

namespace muster::sync::zookeeper {
namespace {

/// Marks the copy of a provider with a short name.
constexpr const char* short_name_key = "muster-short-name";

/// A name with a wrong escape was not encoded.
std::string form_decoded(const std::string& name) {
  return model::percent_decode(name, /*plus_is_space=*/true).value_or(name);
}

/// Removes the text up to the separator, or all of it, and returns that.
std::string_view take_until(std::string_view& text, std::string_view separator) {
  const auto taken = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), taken.size() + separator.size()));
  return taken;
}

/// Dubbo 2.6 gives what is set for a whole provider only as `default.NAME`, and all consumers fall back on that.
std::string parameter(const Entry& entry, const std::string& name) {
  for (const std::string& key : {name, "default." + name})
    if (const auto found = entry.metadata.find(key); found != entry.metadata.end() && !found->second.empty())
      return found->second;
  return {};
}

std::string interface_of(const Entry& entry) {
  return parameter(entry, entry.metadata.contains("interface") ? "interface" : "path");
}

std::string service_of(const Entry& entry) {
  return "providers:" +
         escaped_for_nacos(interface_of(entry) + ":" + parameter(entry, "version") + ":" + parameter(entry, "group"));
}

std::string short_service_of(const Entry& entry) {
  std::string name = interface_of(entry);
  for (const char* key : {"version", "group"})
    if (const std::string value = parameter(entry, key); !value.empty()) name.append(":").append(value);
  return "providers:" + escaped_for_nacos(name);
}

bool is_same_name(const std::string& one, const std::string& other) {
  return strcasecmp(one.c_str(), other.c_str()) == 0;
}

Result<std::optional<Entry>> read_provider(const std::string& name, bool short_names) {
  const auto url = form_decoded(name);
  std::string_view query = url;
  auto path = take_until(query, "?");
  const auto protocol = take_until(path, "://");
  auto address = take_until(path, "/");
  address.remove_prefix(address.rfind('@') + 1);  // A user and a password stay behind.
  Entry entry;
  if (!read_address(address, entry)) return Error(ErrorKind::invalid, "the name is not a URL with a host and a port");
  while (!query.empty()) {
    auto value = take_until(query, "&");
    if (const auto key = take_until(value, "="); !key.empty()) entry.metadata[std::string(key)] = value;
  }
  for (const char* key : {"version", "group"})
    if (std::string value = parameter(entry, key); !value.empty()) entry.metadata[key] = std::move(value);
  entry.metadata["protocol"] = protocol;
  entry.metadata["path"] = path;
  entry.metadata["category"] = "providers";
  if (interface_of(entry).empty()) return Error(ErrorKind::invalid, "the URL names no interface");
  const bool is_marked = entry.metadata.erase(short_name_key) > 0;
  entry.service = short_names || is_marked ? short_service_of(entry) : service_of(entry);
  entry.id = address_of(entry);
  entry.up = parameter(entry, "enabled") != "false" && parameter(entry, "disabled") != "true";
  return std::optional(std::move(entry));
}

/// Dubbo's URLs have no escapes of their own. It also trims each parameter, and some versions end the URL at a `#`. So
/// other metadata could add or hide a parameter such as `group`, which says whose provider this is.
bool fits_url(const std::string& key, const std::string& value) {
  return !key.empty() && static_cast<unsigned char>(key.front()) > ' ' &&
         key.find_first_of("&=#") == std::string::npos && value.find_first_of("&#") == std::string::npos;
}

std::string url_of(const Entry& copy) {
  auto url = parameter(copy, "protocol") + "://" + address_of(copy) + "/" + parameter(copy, "path");
  char separator = '?';
  for (const auto& [key, value] : copy.metadata) {
    if (key == "protocol" || key == "path" || key == "category" || key.starts_with("nacos-")) continue;
    if (!fits_url(key, value)) continue;
    url.append(1, separator).append(key).append("=").append(value);
    separator = '&';
  }
  return url;
}

class Dubbo final : public Layout {
 public:
  Dubbo(std::string interfaces, std::string applications, bool old)
      : interfaces_(std::move(interfaces)), applications_(std::move(applications)), old_(old) {}

  std::vector<std::string> roots() const override {
    if (interfaces_ == applications_) return {interfaces_};
    return {interfaces_, applications_};
  }

  std::vector<std::string> services_at(const std::string& key) const override {
    std::vector<std::string> services;
    const auto names = names_below(interfaces_, key);
    if (!names.empty() && names[0] == "mapping") return services;
    if (!names.empty()) services.push_back("providers:" + escaped_for_nacos(form_decoded(names[0])) + ":*");
    if (const auto below = names_below(applications_, key); !below.empty())
      services.push_back(old_ ? "providers:" + escaped_for_nacos(form_decoded(below[0])) : below[0]);
    return services;
  }

  // Dubbo uses the group of its registry for both. The old one knows no groups of Nacos.
  std::string nacos_group() const override {
    return interfaces_ == applications_ && !old_ ? interfaces_.substr(1) : "";
  }

  bool has_weights() const override { return true; }

  bool follows(const std::string& key) const override {
    const auto names = names_below(interfaces_, key);
    if (names.empty()) return names_below(applications_, key).size() <= 2;
    if (names[0] == "config" || names[0] == "metadata") return false;
    if (names.size() == 1) return true;
    if (names[1] == "providers") return names.size() <= 3;
    return names.size() == 2 && (names[0] == "mapping" || is_application(key));
  }

  Result<std::optional<Entry>> read(const std::string& key, const std::string& value) const override {
    if (const auto names = names_below(interfaces_, key); names.size() == 3 && names[1] == "providers") {
      return read_provider(names[2], old_);
    }
    if (!is_application(key)) return std::optional<Entry>();
    const auto names = names_below(applications_, key);
    return read_instance(Framework::dubbo, names[0], names[1], value);
  }

  std::optional<Obstacle> obstacle(const std::string& key, const std::string& value) const override {
    const auto names = names_below(applications_, key);
    return names.size() == 2 && !old_ ? obstacle_of(Framework::dubbo, names[0], names[1], value) : std::nullopt;
  }

  Result<std::vector<Record>> write(const Entry& copy) const override {
    std::vector<Record> records;
    if (copy.service.find("@@") != std::string::npos) return records;  // It is in another namespace or group of Nacos.
    if (is_dubbo_provider(copy)) {
      Entry marked = copy;
      marked.metadata.erase(short_name_key);
      if (!is_same_name(name_of(copy), copy.service)) {
        // Dubbo 3 can register a provider under both names.
        if (!is_same_name(short_service_of(copy), copy.service) || parameter(copy, "release") >= "3") return records;
        marked.metadata[short_name_key] = "true";
      }
      if ((parameter(copy, "protocol") + parameter(copy, "path")).find_first_of("?#") != std::string::npos)
        return Error(ErrorKind::invalid, "its protocol or path has a ? or #, which would change the URL's parameters");
      const auto name = interface_of(copy);
      if (const auto checked = check_node_name(name); !checked) return checked.error();
      const auto folder = interfaces_ + "/" + registry::escaped(name) + "/providers/";
      records.push_back({.key = folder + registry::escaped(url_of(marked)), .value = copy.host});
      if (const auto owner = parameter(copy, "application"); !owner.empty() && owner.find(',') == std::string::npos) {
        records.push_back({.key = interfaces_ + "/mapping/" + name, .value = owner, .shared_list = true});
      }
    } else if (is_dubbo_application(copy) && !old_) {
      auto record = write_instance(Framework::dubbo, applications_, copy);
      if (!record) return record.error();
      records.push_back(std::move(*record));
    }
    return records;
  }

  std::string why_no_records(const Entry& copy) const override {
    if (copy.service.find("@@") != std::string::npos)
      return "it is in another namespace or group of Nacos; see --nacos-group";
    if (is_dubbo_provider(copy)) return "only the name " + name_of(copy) + " of this provider is copied";
    return is_dubbo_application(copy) ? "an application needs --layout dubbo" : "it was not registered by Dubbo";
  }

 private:
  std::string name_of(const Entry& provider) const { return old_ ? short_service_of(provider) : service_of(provider); }

  /// With a group, applications and interfaces have one root. The id of an application's instance has a port.
  bool is_application(const std::string& key) const {
    const auto names = names_below(applications_, key);
    return names.size() == 2 && !old_ && (interfaces_ != applications_ || names[1].find(':') != std::string::npos);
  }

  std::string interfaces_;
  std::string applications_;
  bool old_;
};

}  // namespace

Result<std::unique_ptr<Layout>> make_dubbo(const std::string& path) {
  if (const auto checked = check_node_path(path); !checked) return checked.error();
  const bool usual = path.empty() || path == "/dubbo";
  return std::unique_ptr<Layout>(std::make_unique<Dubbo>(usual ? "/dubbo" : path, usual ? "/services" : path, false));
}

Result<std::unique_ptr<Layout>> make_old_dubbo(const std::string& path) {
  if (const auto checked = check_node_path(path); !checked) return checked.error();
  const std::string root = path.empty() ? "/dubbo" : path;
  return std::unique_ptr<Layout>(std::make_unique<Dubbo>(root, root, true));
}

}  // namespace muster::sync::zookeeper
