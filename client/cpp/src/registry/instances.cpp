#include "client/cpp/src/registry/instances.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>

#include "client/cpp/src/registry/environment.hpp"
#include "muster/list.hpp"

namespace muster::registry {

namespace {

constexpr std::uint32_t weight_standard = 100;
constexpr std::uint32_t weight_max = 10'000;
constexpr std::chrono::seconds lease_standard(90);  // for an instance without lease.duration_s

/// Whether the digits are those of 0 or 0.0.
bool is_zero(std::string_view digits) {
  const std::size_t point = std::min(digits.find('.'), digits.size());
  const auto zeros = [](std::string_view part) {
    return !part.empty() && part.find_first_not_of('0') == std::string_view::npos;
  };
  return zeros(digits.substr(0, point)) && (point == digits.size() || zeros(digits.substr(point + 1)));
}

/// Returns the metadata `weight`, limited to 0 to 10000, or 100 if there is none. Returns nothing if it cannot be read.
std::optional<std::uint32_t> weight_of(const std::map<std::string, std::string>& metadata) {
  const auto found = metadata.find("weight");
  if (found == metadata.end() || found->second.empty()) return weight_standard;
  std::string_view digits = found->second;
  const bool negative = digits.starts_with('-');
  if (negative || digits.starts_with('+')) digits.remove_prefix(1);
  if (is_zero(digits)) return 0;
  if (digits.empty() || digits.find_first_not_of("0123456789") != std::string_view::npos) return std::nullopt;
  if (negative) return 1;
  std::uint32_t number = 0;
  for (const char one : digits) number = std::min(number * 10 + static_cast<std::uint32_t>(one - '0'), weight_max);
  return number;
}

std::uint16_t port_of(const Json& value) {
  const std::int64_t number = number_of(value);
  return number > 0 && number <= 65'535 ? static_cast<std::uint16_t>(number) : std::uint16_t{0};
}

std::map<std::string, std::string> metadata_of(const Json& value) {
  std::map<std::string, std::string> metadata;
  if (!value.is_object()) return metadata;
  for (const auto& [name, one] : value.items()) metadata[name] = one.is_string() ? text_of(one) : compact(one);
  return metadata;
}

/// Returns null if the document has no id or no status.
std::shared_ptr<const Listed> instance_of(const Json& document) {
  auto made = std::make_shared<Listed>();
  Endpoint& endpoint = made->endpoint;
  endpoint.id = text_of(member(document, "id"));
  const std::string status = text_of(member(document, "status"));
  if (endpoint.id.empty() || status.empty()) return nullptr;
  endpoint.status = status_of(status).value_or(Status::unknown);
  endpoint.address = text_of(member(document, "address"));
  endpoint.port = port_of(member(document, "port"));
  endpoint.secure_port = port_of(member(document, "secure_port"));
  endpoint.zone = text_of(member(document, "zone"));
  endpoint.metadata = metadata_of(member(document, "metadata"));
  endpoint.weight = weight_of(endpoint.metadata).value_or(weight_standard);
  endpoint.incarnation = number_of(member(document, "incarnation"));
  const std::int64_t lease = number_of(member(member(document, "lease"), "duration_s"));
  endpoint.lease = std::chrono::milliseconds(milliseconds_of(lease > 0 ? seconds_of(lease) : lease_standard));
  made->document = compact(document);
  made->registered_at = text_of(member(document, "registered_at"));
  return made;
}

}  // namespace

std::string unreadable_weight(const std::vector<Endpoint>& endpoints) {
  for (const Endpoint& one : endpoints) {
    if (weight_of(one.metadata)) continue;
    return "the weight " + compact(Json(one.metadata.at("weight").substr(0, 40))) + " of " + compact(Json(one.id)) +
           " cannot be read, and counts as 100; register a whole number from 0 to 10000";
  }
  return "";
}

Result<Instances> read_instances(const Json& document) {
  const Json& list = member(document, "instances");
  if (!list.is_array()) {
    return Error(ErrorKind::unavailable, "the response is not a list of instances; check that this is a muster node");
  }
  Instances instances;
  for (const Json& one : list) {
    auto instance = instance_of(one);
    if (!instance) {
      return Error(ErrorKind::unavailable, "an instance has no id or no status; check that this is a muster node");
    }
    std::string id = instance->endpoint.id;
    instances[std::move(id)] = std::move(instance);
  }
  return instances;
}

}  // namespace muster::registry
