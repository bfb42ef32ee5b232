#include <algorithm>
#include <array>
#include <cmath>
#include <limits>

#include <boost/unordered/unordered_flat_set.hpp>

#include "proto/model/ascii.hpp"
#include "proto/model/ip_address.hpp"
#include "proto/model/number.hpp"
#include "proto/model/service_name.hpp"
#include "proto/model/split.hpp"
#include "proto/model/weight.hpp"
#include "proto/v1/parse.hpp"
#include "proto/v1/read.hpp"
#include "proto/v1/read_check.hpp"
#include "proto/v1/read_parts.hpp"

namespace muster::v1 {

namespace {

constexpr std::uint64_t lease_max_s = std::numeric_limits<std::int32_t>::max();  // the node has its own limit

/// Returns the port at the end of an id such as "10.0.0.7:8080" or "[2001:db8::7]:8080".
std::optional<std::uint16_t> port_of_id(std::string_view id) {
  const auto colon = id.rfind(':');
  if (colon == std::string_view::npos || model::parse_ip_address(id)) return std::nullopt;
  const auto port = model::parse_number<std::uint16_t>(id.substr(colon + 1));
  return port && *port != 0 ? port : std::nullopt;
}

/// Whether the value is a text, or an array or object of texts and nulls, as in the fields that only responses have.
/// An object may also have flags.
bool made_of_texts(Element value) {
  const auto is_text = [](Element part) { return part.is_string() || part.is_null(); };
  simdjson::dom::array items;
  if (value.get_array().get(items) == simdjson::SUCCESS) return std::all_of(items.begin(), items.end(), is_text);
  simdjson::dom::object members;
  if (value.get_object().get(members) == simdjson::SUCCESS)
    return std::all_of(members.begin(), members.end(),
                       [&](const auto& member) { return is_text(member.value) || member.value.is_bool(); });
  return is_text(value);
}

/// Whether the value is an array or object of such objects.
bool made_of_objects(Element value) {
  const auto is_object = [](Element part) { return part.is_object() && made_of_texts(part); };
  simdjson::dom::array items;
  if (value.get_array().get(items) == simdjson::SUCCESS) return std::all_of(items.begin(), items.end(), is_object);
  simdjson::dom::object members;
  return value.get_object().get(members) == simdjson::SUCCESS &&
         std::all_of(members.begin(), members.end(), [&](const auto& member) { return is_object(member.value); });
}

class Reader {
 public:
  explicit Reader(const RegistrationContext& context) : context_(context) {
    out_.instance.native = true;
    out_.instance.port = {};
    out_.instance.secure_port = {};
  }

  Read<Registration> read(Element root);

  // One function for each field; `name` is the name of the field.
  bool service(Element value, std::string_view name) { return same(value, name, context_.service); }
  bool id(Element value, std::string_view name) {
    return context_.id ? same(value, name, *context_.id) : refuse_id(name);
  }
  bool port(Element value, std::string_view name) { return read_port(value, name, out_.instance.port); }
  bool disabled_port(Element value, std::string_view name) { return read_disabled(value, name, out_.instance.port); }
  bool secure_port(Element value, std::string_view name) { return read_port(value, name, out_.instance.secure_port); }
  bool disabled_secure_port(Element value, std::string_view name) {
    return read_disabled(value, name, out_.instance.secure_port);
  }
  bool metadata(Element value, std::string_view) { return read_metadata(value, "metadata.", out_.instance.metadata); }
  bool incarnation(Element value, std::string_view) { return read_incarnation(value, out_.incarnation, faults_); }
  bool address(Element value, std::string_view name);
  bool status(Element value, std::string_view name);
  bool reported_status(Element value, std::string_view name);
  bool lease(Element value, std::string_view name);
  bool check(Element value, std::string_view) { return read_check(value, check_.emplace(), faults_); }
  bool share(Element value, std::string_view name);
  bool country_id(Element value, std::string_view name);
  bool data_center(Element value, std::string_view name);
  /// Ignores a field that only responses have, so that clients can send a document back unchanged.
  bool ignored(Element value, std::string_view name) {
    return made_of_texts(value) || faults_.wrong(std::string(name), "as in a response, or left out", value);
  }
  bool ignored_flag(Element value, std::string_view name) {
    return value.is_bool() || faults_.wrong(std::string(name), "as in a response, or left out", value);
  }
  bool ignored_objects(Element value, std::string_view name) {
    return made_of_objects(value) || faults_.wrong(std::string(name), "as in a response, or left out", value);
  }
  bool ignored_override(Element value, std::string_view name) {
    simdjson::dom::object members;
    if (value.get_object().get(members) != simdjson::SUCCESS || members["drains"].error() != simdjson::SUCCESS)
      return ignored(value, name);
    for (const auto [key, member] : members)
      if (!(key == "drains" ? ignored_objects(member, name) : member.is_bool() || ignored(member, name))) return false;
    return true;
  }
  template <std::string model::Instance::* member>
  bool text(Element value, std::string_view name) {
    return read_text(value, name, out_.instance.*member, faults_);
  }

 private:
  void undo_split();
  bool same(Element value, std::string_view name, std::string_view of_path);
  bool refuse_id(std::string_view name);
  bool read_port(Element value, std::string_view name, model::Port& out);
  bool read_port_object(Element value, const std::string& path, model::Port& out);
  bool read_disabled(Element value, std::string_view name, model::Port& out);
  bool both_ports(std::string_view name);
  bool read_metadata(Element value, const std::string& path, model::Metadata& out);
  void fill_in();
  bool use_check(bool host_name_given);

  const RegistrationContext& context_;
  Registration out_;
  Faults faults_;
  std::optional<RequestedCheck> check_;
  std::optional<std::uint64_t> own_weight_;
  bool port_given_ = false;
  bool reported_given_ = false;
};

struct Field {
  std::string_view name;
  bool (Reader::*read)(Element value, std::string_view name);
};

using model::Instance;
constexpr std::array fields{
    Field{"service", &Reader::service},
    Field{"id", &Reader::id},
    Field{"address", &Reader::address},
    Field{"host_name", &Reader::text<&Instance::host_name>},
    Field{"port", &Reader::port},
    Field{"disabled_port", &Reader::disabled_port},
    Field{"secure_port", &Reader::secure_port},
    Field{"disabled_secure_port", &Reader::disabled_secure_port},
    Field{"zone", &Reader::text<&Instance::zone>},
    Field{"status", &Reader::status},
    Field{"reported_status", &Reader::reported_status},
    Field{"metadata", &Reader::metadata},
    Field{"lease", &Reader::lease},
    Field{"vip_address", &Reader::text<&Instance::vip_address>},
    Field{"secure_vip_address", &Reader::text<&Instance::secure_vip_address>},
    Field{"home_page_url", &Reader::text<&Instance::home_page_url>},
    Field{"status_page_url", &Reader::text<&Instance::status_page_url>},
    Field{"health_check_url", &Reader::text<&Instance::health_check_url>},
    Field{"secure_health_check_url", &Reader::text<&Instance::secure_health_check_url>},
    Field{"app_group", &Reader::text<&Instance::app_group>},
    Field{"asg_name", &Reader::text<&Instance::asg_name>},
    Field{"sid", &Reader::text<&Instance::sid>},
    Field{"country_id", &Reader::country_id},
    Field{"data_center", &Reader::data_center},
    Field{"incarnation", &Reader::incarnation},
    Field{"check", &Reader::check},
    Field{"override", &Reader::ignored_override},
    Field{"unreachable", &Reader::ignored},
    Field{"not_probed", &Reader::ignored},
    Field{"fails_open", &Reader::ignored_flag},
    Field{"share", &Reader::share},
    Field{"version", &Reader::ignored},
    Field{"registered_at", &Reader::ignored},
    Field{"updated_at", &Reader::ignored},
    Field{"up_since", &Reader::ignored},
    Field{"warnings", &Reader::ignored},
    Field{"metadata_overrides", &Reader::ignored_objects},
    Field{"health", &Reader::ignored},
    Field{"api", &Reader::ignored},
    Field{"home_node", &Reader::ignored},
    Field{"renews_at", &Reader::ignored},
    Field{"why", &Reader::ignored_objects},
    Field{"exact", &Reader::ignored_flag},
};

constexpr auto names = [] {
  std::array<std::string_view, fields.size()> out;
  for (std::size_t i = 0; i < out.size(); ++i) out[i] = fields[i].name;
  return out;
}();

/// An instance shows its host name as its address until that is resolved, and clients may send such a document back.
bool has_unresolved_name_as_address(Element root) {
  std::string_view address, host_name;
  bool resolves = false;
  return root["check"]["resolve"].get(resolves) == simdjson::SUCCESS && resolves &&
         root["address"].get(address) == simdjson::SUCCESS && root["host_name"].get(host_name) == simdjson::SUCCESS &&
         address == host_name && !model::parse_ip_address(address);
}

Read<Registration> Reader::read(Element root) {
  const bool read = read_object(root, "", names, faults_, [&](std::size_t index, Element value) {
    const Field& field = fields[index];
    // Null usually means that a field is not given. For a port it means no port, even if the id ends in one.
    if (field.name == "port" || (field.name == "disabled_port" && !value.is_null())) port_given_ = true;
    if (field.name == "address" && has_unresolved_name_as_address(root)) return true;
    return value.is_null() || (this->*field.read)(value, field.name);
  });
  if (!read) return faults_.take();
  if (own_weight_) undo_split();
  const bool host_name_given = !out_.instance.host_name.empty();
  fill_in();
  if (check_ && !use_check(host_name_given)) return faults_.take();
  if (auto error = model::check_instance(out_.instance, context_.limits)) return std::move(*error);
  return std::move(out_);
}

/// Checks a name that the body repeats from the path. It must be the same there.
bool Reader::same(Element value, std::string_view name, std::string_view of_path) {
  std::string text;
  if (!read_text(value, name, text, faults_)) return false;
  const bool equal = name == "service" ? model::service_key(text) == of_path : text == of_path;
  return equal || faults_.add(std::string(name), "is \"" + shown(text) + "\", but the path says \"" + shown(of_path) +
                                                     "\"; leave it out of the body, or make them equal");
}

bool Reader::refuse_id(std::string_view name) {
  return faults_.add(std::string(name),
                     "is picked by the server for a POST; to give one, PUT /v1/services/{service}/instances/{id}");
}

bool Reader::address(Element value, std::string_view name) {
  std::string_view text;
  const auto address = value.get_string().get(text) == simdjson::SUCCESS ? model::parse_ip_address(text) : std::nullopt;
  if (address && model::is_unspecified(*address))
    return faults_.add(std::string(name),
                       "is " + model::to_string(*address) +
                           ", which no client can connect to; send the address of this instance, or leave it "
                           "out to register the one that the request comes from");
  if (address) {
    out_.instance.address = model::to_string(*address);
    out_.address_given = true;
    return true;
  }
  return faults_.wrong(std::string(name), "an IPv4 or IPv6 address (names go in host_name)", value);
}

bool Reader::status(Element value, std::string_view name) {
  model::Status read = model::Status::up;
  if (!read_status_name(value, name, read, faults_)) return false;
  if (!reported_given_) out_.status = read;
  return true;
}

bool Reader::share(Element value, std::string_view name) {
  return value["own_weight"].get(own_weight_.emplace()) == simdjson::SUCCESS ||
         faults_.wrong(std::string(name), "as in a response, or left out", value);
}

/// A document that was read during a split has metadata that is not the instance's own.
void Reader::undo_split() {
  model::Metadata& metadata = out_.instance.metadata;
  if (std::erase_if(metadata, [](const auto& entry) { return entry.first == model::share_key; }) == 0) return;
  std::erase_if(metadata, [](const auto& entry) { return entry.first == "weight"; });
  if (own_weight_ != model::usual_weight) metadata.emplace_back("weight", std::to_string(*own_weight_));
}

bool Reader::reported_status(Element value, std::string_view name) {
  reported_given_ = true;
  return read_status_name(value, name, out_.status, faults_);
}

bool Reader::read_port(Element value, std::string_view name, model::Port& out) {
  std::uint64_t number = 0;
  if (value.is_object()) return read_port_object(value, std::string(name).append("."), out);
  if (!value.is_number() && !value.is_string())
    return faults_.wrong(std::string(name), "a whole number from 1 to 65535, or null", value);
  if (!read_integer(value, name, 1, 65535, number, faults_)) return false;
  if (out.number != 0) return both_ports(name);
  out = {static_cast<std::uint16_t>(number), true};
  return true;
}

bool Reader::read_port_object(Element value, const std::string& path, model::Port& out) {
  static constexpr std::array<std::string_view, 2> parts{"number", "enabled"};
  if (out.number != 0) return both_ports(std::string_view(path).substr(0, path.size() - 1));
  std::optional<bool> enabled;
  const bool read = read_object(value, path, parts, faults_, [&](std::size_t index, Element part) {
    if (part.is_null()) return true;
    if (index == 0) {
      std::uint64_t number = 0;
      if (!read_integer(part, path + "number", 0, 65535, number, faults_)) return false;
      out.number = static_cast<std::uint16_t>(number);
      return true;
    }
    return read_boolean(part, path + "enabled", enabled.emplace(), faults_);
  });
  out.enabled = enabled.value_or(out.number != 0);
  return read;
}

bool Reader::read_disabled(Element value, std::string_view name, model::Port& out) {
  std::uint64_t number = 0;
  if (!read_integer(value, name, 1, 65535, number, faults_)) return false;
  if (out.number != 0) return both_ports(name);
  out = {static_cast<std::uint16_t>(number), false};
  return true;
}

bool Reader::both_ports(std::string_view name) {
  return faults_.add(std::string(name),
                     "cannot be sent together with its other form: a port is either enabled or disabled");
}

bool Reader::read_metadata(Element value, const std::string& path, model::Metadata& out) {
  const std::string name = path.substr(0, path.size() - 1);
  simdjson::dom::object members;
  if (value.is_array() && model::is_nothing(value)) return true;
  if (value.get_object().get(members) != simdjson::SUCCESS)
    return faults_.wrong(name, "a JSON object of keys and values", value);
  if (members.size() > context_.limits.metadata_entries)
    return faults_.add(name,
                       "has more than " + std::to_string(context_.limits.metadata_entries) + " entries; leave some out",
                       /*too_large=*/true, "instance.metadata_entries");
  boost::unordered_flat_set<std::string_view> keys;
  out.reserve(members.size());
  for (const auto [key, item] : members) {
    if (!keys.insert(key).second) return faults_.add(metadata_field(path, key), "is given twice; give it once");
    std::string_view text;
    const bool is_text = item.get(text) == simdjson::SUCCESS;
    auto& entry = out.emplace_back(key, text);
    if (!is_text && !read_metadata_value(item, metadata_field(path, key), entry.second, faults_)) return false;
  }
  return true;
}

bool Reader::lease(Element value, std::string_view) {
  static constexpr std::array<std::string_view, 9> parts{"interval_s", "duration_s", "state",
                                                         "renewed_at", "expires_at", "expires_in_ms",
                                                         "evidence",   "reason",     "successor"};
  return read_object(value, "lease.", parts, faults_, [&](std::size_t index, Element part) {
    if (part.is_null()) return true;
    const std::string field = "lease." + std::string(parts[index]);
    double left = 0;
    if (index == 5 && part.get_double().get(left) == simdjson::SUCCESS && std::abs(left) < 0x1p53) return true;
    if (index > 1) return ignored(part, field);
    std::uint64_t seconds = 0;
    if (!read_integer(part, field, 1, lease_max_s, seconds, faults_)) return false;
    (index == 0 ? out_.lease.interval_s : out_.lease.duration_s) = static_cast<std::uint32_t>(seconds);
    return true;
  });
}

bool Reader::country_id(Element value, std::string_view name) {
  std::uint64_t number = 0;
  if (!read_integer(value, name, 0, std::numeric_limits<std::int32_t>::max(), number, faults_)) return false;
  out_.instance.country_id = static_cast<std::int32_t>(number);
  return true;
}

bool Reader::data_center(Element value, std::string_view) {
  static constexpr std::array<std::string_view, 2> parts{"name", "metadata"};
  Instance& instance = out_.instance;
  const bool read = read_object(value, "data_center.", parts, faults_, [&](std::size_t index, Element part) {
    if (part.is_null()) return true;
    if (index == 1) return read_metadata(part, "data_center.metadata.", instance.data_center_metadata);
    std::string name;
    if (!read_text(part, "data_center.name", name, faults_)) return false;
    if (name.empty()) return faults_.wrong("data_center.name", "a name such as MyOwn or Amazon", part);
    instance.data_center = std::move(name);
    for (const std::string_view keyword : {"MyOwn", "Amazon", "Netflix"})
      if (model::equal_ignoring_case(trimmed_text(part).value_or(""), keyword)) instance.data_center = keyword;
    return true;
  });
  if (read && instance.data_center != "Amazon" && !instance.data_center_metadata.empty())
    return faults_.add("data_center.metadata", "is allowed only with the name Amazon; put it in metadata");
  return read;
}

void Reader::fill_in() {
  Instance& instance = out_.instance;
  if (instance.address.empty()) instance.address = context_.caller_address;
  if (instance.host_name.empty()) instance.host_name = instance.address;
  if (instance.vip_address.empty()) instance.vip_address = context_.service;
  if (instance.secure_vip_address.empty()) instance.secure_vip_address = context_.service;
  if (!port_given_ && context_.id)
    if (const auto number = port_of_id(*context_.id)) instance.port = {*number, true};
  instance.app_group = model::upper_name(instance.app_group);
}

bool Reader::use_check(bool host_name_given) {
  const model::LeaseRequest as_in_a_response{model::endless_lease.interval_s, model::endless_lease.duration_s};
  if (out_.lease != model::LeaseRequest{} && out_.lease != as_in_a_response)
    return faults_.add("lease", "cannot be sent together with check: an instance has either a lease or a check");
  out_.lease = {};
  if (!add_check(*check_, out_.address_given, host_name_given, out_.instance, faults_)) return false;
  out_.address_given = out_.address_given || std::ranges::any_of(out_.instance.checks, &model::Check::resolve);
  return true;
}

}  // namespace

Read<Registration> read_registration(std::string_view body, const RegistrationContext& context) {
  Document document;
  if (auto error = document.parse(body, context.depth_max)) return *error;
  return Reader(context).read(document.root());
}

}  // namespace muster::v1
