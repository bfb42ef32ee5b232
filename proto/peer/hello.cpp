#include "proto/peer/hello.hpp"

#include <algorithm>
#include <limits>
#include <tuple>
#include <utility>

#include <nlohmann/json.hpp>

#include "proto/model/limits.hpp"

namespace muster::peer {
namespace {

using Json = nlohmann::json;

constexpr std::size_t capabilities_max = 32;
constexpr std::size_t capability_bytes_max = 64;
constexpr std::size_t text_bytes_max = 255;
constexpr std::size_t endpoint_bytes_max = 64;  // "[IPv6%interface]:port"
constexpr std::size_t url_bytes_max = 300;

struct Wrong {
  std::string sentence;
};

/// Refuses deeper nesting than greetings have. The parser recurses for each level, and the sender is not trusted.
class ShallowOnly final : public nlohmann::json_sax<Json> {
 public:
  bool null() override { return true; }
  bool boolean(bool) override { return true; }
  bool number_integer(number_integer_t) override { return true; }
  bool number_unsigned(number_unsigned_t) override { return true; }
  bool number_float(number_float_t, const string_t&) override { return true; }
  bool string(string_t&) override { return true; }
  bool binary(binary_t&) override { return true; }
  bool start_object(std::size_t) override { return ++depth_ <= depth_max; }
  bool key(string_t&) override { return true; }
  bool end_object() override { return --depth_, true; }
  bool start_array(std::size_t) override { return ++depth_ <= depth_max; }
  bool end_array() override { return --depth_, true; }
  bool parse_error(std::size_t, const std::string&, const nlohmann::json::exception&) override { return false; }

 private:
  static constexpr int depth_max = 8;
  int depth_ = 0;
};

const Json& field(const Json& object, const char* name) {
  const auto found = object.find(name);
  if (found == object.end()) throw Wrong{std::string("the greeting has no ") + name};
  return *found;
}

std::uint64_t number(const Json& object, const char* name,
                     std::uint64_t max = std::numeric_limits<std::uint64_t>::max()) {
  const Json& value = field(object, name);
  if (!value.is_number_unsigned()) throw Wrong{std::string(name) + " of the greeting is not a whole number"};
  const auto out = value.get<std::uint64_t>();
  if (out > max) throw Wrong{std::string(name) + " of the greeting is too large"};
  return out;
}

bool flag(const Json& object, const char* name) {
  const Json& value = field(object, name);
  if (!value.is_boolean()) throw Wrong{std::string(name) + " of the greeting is neither true nor false"};
  return value.get<bool>();
}

/// Reads a text. Refuses control characters, because these texts are shown on terminals, and invalid UTF-8, because
/// other nodes would refuse a report with such an address.
std::string checked_text(const Json& value, const char* name, std::size_t bytes_max) {
  if (!value.is_string()) throw Wrong{std::string(name) + " of the greeting is not a string"};
  auto out = value.get<std::string>();
  if (out.size() > bytes_max)
    throw Wrong{std::string(name) + " of the greeting has more than " + std::to_string(bytes_max) + " bytes"};
  const bool control =
      std::any_of(out.begin(), out.end(), [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; });
  if (control) throw Wrong{std::string(name) + " of the greeting has control characters"};
  if (!model::valid_utf8(out)) throw Wrong{std::string(name) + " of the greeting is not valid UTF-8"};
  return out;
}

template <std::size_t Size>
std::array<std::uint8_t, Size> bytes_of(const Json& value, const char* name) {
  if (!value.is_binary() || value.get_binary().size() != Size)
    throw Wrong{std::string(name) + " of the greeting does not have " + std::to_string(Size) + " bytes"};
  std::array<std::uint8_t, Size> out{};
  std::copy(value.get_binary().begin(), value.get_binary().end(), out.begin());
  return out;
}

template <std::size_t Size>
std::array<std::uint8_t, Size> bytes(const Json& object, const char* name) {
  return bytes_of<Size>(field(object, name), name);
}

template <std::size_t Size>
Json binary(const std::array<std::uint8_t, Size>& from) {
  return Json::binary(std::vector<std::uint8_t>(from.begin(), from.end()));
}

const Json& checked_list(const Json& list, const char* name, std::size_t max) {
  if (!list.is_array()) throw Wrong{std::string(name) + " of the greeting is not a list"};
  if (list.size() > max)
    throw Wrong{std::string(name) + " of the greeting has more than " + std::to_string(max) + " entries"};
  return list;
}

std::vector<std::string> read_capabilities(const Json& object) {
  std::vector<std::string> out;
  for (const Json& one : checked_list(field(object, "capabilities"), "capabilities", capabilities_max))
    out.push_back(checked_text(one, "an entry in capabilities", capability_bytes_max));
  return out;
}

Details read_details(const Json& object) {
  Details out;
  out.version = checked_text(field(object, "version"), "version", text_bytes_max);
  out.address = checked_text(field(object, "address"), "address", text_bytes_max);
  if (const auto found = object.find("endpoint"); found != object.end())
    out.endpoint = checked_text(*found, "endpoint", endpoint_bytes_max);
  if (const auto found = object.find("url"); found != object.end())
    out.url = checked_text(*found, "url", url_bytes_max);
  if (const auto found = object.find("neighbours"); found != object.end())
    for (const Json& one : checked_list(*found, "neighbours", neighbours_max))
      out.neighbours.push_back(checked_text(one, "an entry in neighbours", endpoint_bytes_max));
  return out;
}

Hello read_hello(const Json& object) {
  Hello out;
  out.protocol = static_cast<std::uint32_t>(number(object, "protocol", std::numeric_limits<std::uint32_t>::max()));
  // If the protocol version differs, the caller refuses the greeting for that reason, so its fields need no check.
  if (out.protocol != protocol_version) return out;
  out.capabilities = read_capabilities(object);
  out.cluster = checked_text(field(object, "cluster"), "cluster", cluster_bytes_max);
  out.origin.node = number(object, "node");
  out.origin.boot = number(object, "boot");
  Details details = read_details(object);
  swap_details(out, details);
  out.has_secret = flag(object, "secret");
  constexpr auto nonce_bytes = std::tuple_size_v<Nonce>;
  out.nonce = bytes<nonce_bytes>(object, "nonce");
  if (object.contains("token")) out.token = bytes<nonce_bytes>(object, "token");
  if (const auto found = object.find("returned"); found != object.end())
    for (const Json& one : checked_list(*found, "returned", returned_max))
      out.returned.push_back(bytes_of<nonce_bytes>(one, "an entry in returned"));
  return out;
}

Proof read_proof(const Json& object) {
  Proof out{bytes<std::tuple_size_v<Code>>(object, "code")};
  if (const auto found = object.find("details"); found != object.end()) out.details = read_details(*found);
  return out;
}

SettingDigests read_digests(const Json& object) {
  const Json& digests = field(object, "digests");
  if (!digests.is_object()) throw Wrong{"digests of the greeting is not a map"};
  SettingDigests out;
  for (const auto& item : digests.items()) {
    const std::string name = checked_text(Json(item.key()), "a name in digests", text_bytes_max);
    out.digests[name] = number(digests, name.c_str());
  }
  return out;
}

Json to_json(const Details& details) {
  Json out = Json::object();
  out["version"] = details.version;
  out["address"] = details.address;
  if (!details.endpoint.empty()) out["endpoint"] = details.endpoint;
  if (!details.url.empty()) out["url"] = details.url;
  if (!details.neighbours.empty()) out["neighbours"] = details.neighbours;
  return out;
}

Json to_json(Hello hello) {
  Details details;
  swap_details(hello, details);
  Json out = to_json(details);
  out["say"] = "hello";
  out["protocol"] = hello.protocol;
  out["capabilities"] = hello.capabilities;
  out["cluster"] = hello.cluster;
  out["node"] = hello.origin.node;
  out["boot"] = hello.origin.boot;
  out["secret"] = hello.has_secret;
  out["nonce"] = binary(hello.nonce);
  if (hello.token) out["token"] = binary(*hello.token);
  for (const Nonce& one : hello.returned) out["returned"].push_back(binary(one));
  out["reads_details"] = true;  // without it, 0.7.0 would show its details to strangers
  return out;
}

Json to_json(const Proof& proof) {
  Json out = Json::object();
  out["say"] = "proof";
  out["code"] = binary(proof.code);
  if (proof.details) out["details"] = to_json(*proof.details);
  return out;
}

Json to_json(const SettingDigests& settings) {
  Json out = Json::object();
  out["say"] = "settings";
  out["digests"] = settings.digests;
  return out;
}

Json to_json(const Welcome&) {
  Json out = Json::object();
  out["say"] = "welcome";
  return out;
}

Greeting read(const Json& object) {
  if (!object.is_object()) throw Wrong{"the greeting is not a map"};
  const std::string say = checked_text(field(object, "say"), "say", text_bytes_max);
  if (say == "hello") return read_hello(object);
  if (say == "proof") return read_proof(object);
  if (say == "settings") return read_digests(object);
  if (say == "welcome") return Welcome{};
  throw Wrong{"the greeting says neither hello nor proof nor welcome"};
}

}  // namespace

bool has_supported_release(const Hello& hello) {
  return std::ranges::contains(hello.capabilities, "port-notes") ||
         std::ranges::contains(hello.capabilities, facts_capability);
}

void swap_details(Hello& hello, Details& details) {
  hello.version.swap(details.version);
  hello.address.swap(details.address);
  hello.endpoint.swap(details.endpoint);
  hello.url.swap(details.url);
  hello.neighbours.swap(details.neighbours);
}

std::optional<SettingDigests> read_setting_digests(std::string_view text) {
  constexpr int major_type_of_maps = 5;
  if (text.empty() || static_cast<unsigned char>(text.front()) >> 5 != major_type_of_maps) return std::nullopt;
  const auto found = read_greeting(text);
  const auto* digests = std::get_if<SettingDigests>(std::get_if<Greeting>(&found));
  return digests ? std::optional(*digests) : std::nullopt;
}

std::string write_greeting(const Greeting& greeting) {
  const Json object = std::visit([](const auto& one) { return to_json(one); }, greeting);
  std::string out;
  Json::to_cbor(object, out);
  return out;
}

std::variant<Greeting, std::string> read_greeting(std::string_view text) {
  if (text.size() > greeting_bytes_max)
    return "the greeting has more than " + std::to_string(greeting_bytes_max) + " bytes";
  ShallowOnly shallow;
  if (!Json::sax_parse(text.begin(), text.end(), &shallow, Json::input_format_t::cbor))
    return std::string("the greeting is not CBOR");
  const Json object = Json::from_cbor(text.begin(), text.end());
  try {
    return read(object);
  } catch (const Wrong& wrong) {
    return wrong.sentence;
  }
}

}  // namespace muster::peer
