#include "server/api/http/client_address.hpp"

#include <algorithm>
#include <functional>
#include <iterator>
#include <optional>
#include <string>

#include "proto/model/ascii.hpp"
#include "server/api/http/content.hpp"

namespace muster::api {
namespace {

using model::IpAddress;

constexpr std::string_view forwarded = "Forwarded";
constexpr std::string_view forwarded_for = "X-Forwarded-For";
/// Headers with these prefixes show that there is a proxy. Their addresses are not used: most proxies forward these
/// headers as the client sent them.
constexpr std::string_view signs_of_proxy[] = {"X-Forwarded-", "X-Real-IP", "X-Envoy-"};
/// A trusted network can have many addresses. Above this number, what is known about proxies is learned anew.
constexpr std::size_t known_proxies_max = 4096;

bool shows_proxy(const Header& header) {
  if (model::equal_ignoring_case(header.name, forwarded) || model::equal_ignoring_case(header.name, "Via")) return true;
  return std::any_of(std::begin(signs_of_proxy), std::end(signs_of_proxy), [&](std::string_view sign) {
    return model::equal_ignoring_case(header.name.substr(0, sign.size()), sign);
  });
}

/// Removes the last part of a list, and returns it. Proxies append to what the client sent. So the list is read from
/// the right, where nothing of the client, such as an open quote, can change its meaning.
std::string_view take_last(std::string_view& list, char separator) {
  std::size_t begin = list.size();
  for (bool quoted = false; begin > 0 && (quoted || list[begin - 1] != separator); --begin) {
    const bool escaped = quoted && begin > 1 && list[begin - 2] == '\\';
    if (list[begin - 1] == '"' && !escaped) quoted = !quoted;
  }
  const std::string_view last = trimmed(list.substr(begin));
  list = list.substr(0, begin == 0 ? 0 : begin - 1);
  return last;
}

/// Parses "192.0.2.1", "192.0.2.1:4711", "2001:db8::1" or "[2001:db8::1]:4711". Returns none for any other text, such
/// as "unknown" or "_hidden".
std::optional<IpAddress> address_of_node(std::string_view node) {
  if (node.starts_with('['))
    node = node.substr(1, node.find(']') - 1);
  else if (std::count(node.begin(), node.end(), ':') == 1)
    node = node.substr(0, node.find(':'));
  return model::parse_ip_address(node);
}

/// Returns the value of `for` in an element of `Forwarded`, such as `for="[2001:db8::1]:4711";proto=https`. Returns an
/// empty string if there is no `for`.
std::string_view for_of_element(std::string_view element) {
  while (!element.empty()) {
    const std::string_view pair = take_last(element, ';');
    if (pair.size() > 4 && model::equal_ignoring_case(pair.substr(0, 4), "for=")) return trimmed(pair.substr(4), "\"");
  }
  return {};
}

/// Returns the client according to the headers with this name: the right-most address that is not a trusted proxy.
/// Returns none if the headers have no address, are malformed, or hide the client.
std::optional<IpAddress> client_by(std::string_view name, const Request& request,
                                   const std::function<bool(const IpAddress&)>& is_trusted) {
  std::optional<IpAddress> client;
  for (auto header = request.headers.rbegin(); header != request.headers.rend(); ++header) {
    if (!model::equal_ignoring_case(header->name, name)) continue;
    for (std::string_view list = header->value; !list.empty();) {
      const std::string_view element = take_last(list, ',');
      if (element.empty()) continue;
      client = address_of_node(name == forwarded ? for_of_element(element) : element);
      if (!client || !is_trusted(*client)) return client;
    }
  }
  return client;
}

}  // namespace

bool is_on_own_host(const core::Caller& caller) {
  const auto address = model::parse_ip_address(caller.address);
  return !caller.through_proxy && (!address || model::is_loopback(*address));
}

std::string claimed_address(const Request& request) {
  for (const std::string_view name : {forwarded_for, forwarded, std::string_view("X-Real-IP")})
    if (const auto client = client_by(name, request, [](const IpAddress&) { return true; }))
      return model::to_string(*client);
  return {};
}

bool is_from_silent_proxy(const Request& request, std::span<const model::IpNetwork> trusted_proxies) {
  if (request.has_header(forwarded) || request.has_header(forwarded_for)) return false;
  const auto address = model::parse_ip_address(request.caller->address);
  return address && std::any_of(trusted_proxies.begin(), trusted_proxies.end(),
                                [&](const model::IpNetwork& network) { return network.contains(*address); });
}

core::CallerPtr ClientAddresses::client_of(const Request& request, std::span<const model::IpNetwork> trusted_proxies) {
  if (!request.caller || std::none_of(request.headers.begin(), request.headers.end(), shows_proxy))
    return request.caller;
  const auto is_trusted = [&](const IpAddress& address) {
    return std::any_of(trusted_proxies.begin(), trusted_proxies.end(),
                       [&](const model::IpNetwork& network) { return network.contains(address); });
  };
  auto client = std::make_shared<core::Caller>(*request.caller);
  client->behind_proxy = client->through_proxy = true;
  client->connection = 0;  // it belongs to the proxy
  const auto proxy = model::parse_ip_address(client->address);
  if (!proxy || !is_trusted(*proxy)) return client;
  if (proxies_.size() >= known_proxies_max) proxies_.clear();
  SentAlone& alone = proxies_[client->address];
  const bool has_standard = request.has_header(forwarded), has_custom = request.has_header(forwarded_for);
  alone.forwarded |= has_standard && !has_custom;
  alone.forwarded_for |= has_custom && !has_standard;
  const bool by_standard = has_standard && has_custom ? alone.forwarded : has_standard;
  const auto named = client_by(by_standard ? forwarded : forwarded_for, request, is_trusted);
  const bool in_doubt = has_standard && has_custom && alone.forwarded == alone.forwarded_for;
  if (!named || (in_doubt && client_by(by_standard ? forwarded_for : forwarded, request, is_trusted) != named))
    return client;
  client->address = model::to_string(*named);
  client->behind_proxy = false;
  return client;
}

}  // namespace muster::api
