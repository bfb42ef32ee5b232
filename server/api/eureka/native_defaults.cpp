#include "server/api/eureka/native_defaults.hpp"

#include <algorithm>
#include <utility>

#include "proto/eureka/text.hpp"
#include "proto/model/endpoint.hpp"
#include "proto/model/ip_address.hpp"

namespace muster::api::eureka {
namespace {

// What Spring Cloud's client registers for a port that it does not use. Armeria refuses port 0, even if it is disabled.
constexpr model::Port unused_port{80, false};
constexpr model::Port unused_secure_port{443, false};

// The limits of DNS.
constexpr std::size_t host_label_bytes_max = 63;
constexpr std::size_t host_name_bytes_max = 253;

constexpr std::int64_t plausible_since_ms = 1'000'000'000'000;  // in 2001; times in seconds and counters are below it
constexpr std::int64_t clock_ahead_max_ms = 86'400'000;         // a day, for a client whose time zone is wrong

bool is_host_letter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

bool is_host_label(std::string_view label) {
  const auto allowed = [](char c) { return is_host_letter(c) || (c >= '0' && c <= '9') || c == '-'; };
  return !label.empty() && label.size() <= host_label_bytes_max && label.front() != '-' && label.back() != '-' &&
         std::all_of(label.begin(), label.end(), allowed);
}

/// Whether Java's readers take the text for a host: an IP address, or a DNS name whose last label begins with a letter.
bool is_usable_host(std::string_view host) {
  if (host.starts_with('[') && host.ends_with(']') && host.find(':') != std::string_view::npos)
    return model::parse_ip_address(host.substr(1, host.size() - 2)).has_value();
  if (model::parse_ip_address(host)) return true;
  if (host.ends_with('.')) host.remove_suffix(1);
  if (host.size() > host_name_bytes_max) return false;
  for (auto dot = host.find('.'); dot != std::string_view::npos; dot = host.find('.')) {
    if (!is_host_label(host.substr(0, dot))) return false;
    host.remove_prefix(dot + 1);
  }
  return is_host_label(host) && is_host_letter(host.front());
}

/// Whether Java's readers take the text for a URL with a scheme, or for a path. They refuse blanks and some signs.
bool is_usable_url(std::string_view url) {
  if (url.find_first_of(" \"<>\\^`{|}") != std::string_view::npos) return false;
  const auto scheme_end = url.find("://");
  return url.starts_with('/') || (scheme_end != std::string_view::npos && scheme_end + 3 < url.size() &&
                                  is_host_label(url.substr(0, scheme_end)) && is_host_letter(url.front()));
}

/// Writes a URL of the instance to `buffer`, and returns it.
std::string_view instance_url(std::string& buffer, const model::PayloadView& instance, bool secure,
                              std::string_view path) {
  const std::string_view host = instance.host_name;
  buffer.assign(secure ? "https://" : "http://");
  if (host.find(':') != std::string_view::npos && !host.starts_with('['))
    buffer.append("[").append(host).append("]");
  else
    buffer.append(host);
  buffer.push_back(':');
  muster::eureka::append_number(buffer, (secure ? instance.secure_port : instance.port).number);
  return buffer.append(path);
}

/// Java's readers identify an instance in Amazon's data center by `instance-id`. The Rust crates need all these keys.
void add_amazon_metadata(model::PayloadView& instance, std::string_view id, std::string_view zone) {
  const std::pair<std::string_view, std::string_view> needed[] = {
      {"instance-id", id},
      {"availability-zone", zone},
      {"hostname", instance.host_name},
      {"local-hostname", instance.host_name},
      {"local-ipv4", instance.address.find(':') == std::string_view::npos ? instance.address : ""},
      {"public-hostname", ""},
      {"public-ipv4", ""},
      {"instance-type", ""},
      {"ami-id", ""},
      {"ami-launch-index", ""},
      {"ami-manifest-path", ""},
  };
  auto& entries = instance.data_center_metadata;
  for (const auto& entry : needed)
    if (std::none_of(entries.begin(), entries.end(), [&](const auto& given) { return given.first == entry.first; }))
      entries.push_back(entry);
}

}  // namespace

void NativeDefaults::apply(model::PayloadView& instance, std::string_view id, std::string_view zone) {
  if (instance.host_name != instance.address && !is_usable_host(instance.host_name))
    instance.host_name = instance.address;
  if (instance.port.number == 0) instance.port = unused_port;
  if (instance.secure_port.number == 0) instance.secure_port = unused_secure_port;
  add_urls(instance);
  if (muster::eureka::shown_data_center(instance.data_center) == "Amazon")
    add_amazon_metadata(instance, id, zone);
  else
    instance.data_center = "MyOwn";  // the Rust crates do not know Java's third name, "Netflix"
}

/// The paths are those of Spring Cloud's client.
void NativeDefaults::add_urls(model::PayloadView& instance) {
  constexpr std::string_view health_path = "/actuator/health";
  const bool secure = model::needs_tls(instance.port, instance.secure_port);
  const auto complete = [&](std::string_view& url, std::string& buffer, bool with_tls, std::string_view usual_path) {
    if (!is_usable_url(url)) url = usual_path;
    if (url.starts_with('/')) url = instance_url(buffer, instance, with_tls, url);
  };
  // Spring Boot Admin prefers the secure URL, so a derived one would hide a health check that was registered.
  const bool has_secure_check =
      !instance.secure_health_check_url.empty() || (instance.secure_port.enabled && instance.health_check_url.empty());
  complete(instance.home_page_url, home_page_, secure, "/");
  complete(instance.status_page_url, status_page_, secure, "/actuator/info");
  complete(instance.health_check_url, health_check_, secure, health_path);
  if (has_secure_check) complete(instance.secure_health_check_url, secure_health_check_, true, health_path);
}

std::int64_t native_dirty_ms(std::int64_t incarnation, const muster::eureka::InstanceOut& shown) {
  const bool plausible = incarnation >= plausible_since_ms && incarnation - clock_ahead_max_ms <= shown.updated_ms;
  return plausible ? incarnation : shown.registered_ms;
}

}  // namespace muster::api::eureka
