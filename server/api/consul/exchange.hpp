#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "proto/consul/service.hpp"
#include "proto/model/ascii.hpp"
#include "proto/model/limits.hpp"
#include "proto/v1/json_writer.hpp"
#include "server/api/access/access.hpp"
#include "server/api/http/content.hpp"
#include "server/api/http/exchange.hpp"
#include "server/api/http/problem.hpp"
#include "server/api/http/uri.hpp"

namespace muster::api::consul {

namespace wire = muster::consul;

struct Settings {
  std::string datacenter = "dc1";  ///< must not change
  std::string address;             ///< HOST:PORT of this API
  std::string host_address;        ///< at which other hosts reach this one
  bool shared_agent = false;
  bool alias_odd_names = true;
  bool may_check_loopback = false;
  std::string version;
  model::InstanceLimits instance;
  std::size_t body_bytes_max = 1 << 20;  ///< after decompression
  int depth_max = 32;

  /// A request that names none is meant for this one.
  bool is_own_datacenter(std::string_view named) const {
    return named.empty() || model::equal_ignoring_case(named, datacenter);
  }
};

/// Consul's errors are plain text. This is also its api::Refuse.
inline Response plain_error(unsigned status, std::string_view detail, std::string_view /*target*/ = {}) {
  Response out;
  out.status = status;
  out.content_type = "text/plain; charset=utf-8";
  out.text = detail;
  return out;
}

/// Calls `write(out)` for the body. Some libraries read the headers of blocking queries from every response.
template <class Write>
Response json_response(Write write, unsigned status = 200) {
  Response response;
  response.status = status;
  response.content_type = json_type;
  response.header_lines = "X-Consul-KnownLeader: true\r\nX-Consul-LastContact: 0\r\nX-Consul-Index: 1\r\n";
  muster::v1::JsonWriter out(response.text);
  write(out);
  return response;
}

/// A client's text, for a message.
inline std::string in_quotes(std::string_view text) {
  return '"' + std::string(text.substr(0, shown_bytes_max)) + '"';
}

inline SettingRefusal datacenter_refusal(std::string_view named) {
  return {"consul.datacenter", "it names the datacenter " + in_quotes(named)};
}

struct Exchange : api::Exchange {
  Target target;
  std::string name;  ///< what the path ends with, decoded: a service, a node, a state or an id
  /// The address that stands for the caller's agent. For a caller over loopback, it is that of this node's host.
  std::string host = {};
  std::string warnings = {};  ///< for the response to a write
  /// For a request with several writes. If it is set, a successful write calls it once, and does not respond.
  std::function<void(const std::shared_ptr<Exchange>&)> next_write = {};
  bool has_unstored_write = false;

  /// See Agents::own_keys().
  bool has_registered(const wire::Service& service) const {
    return service.agent == host || service.agent == request.caller->address;
  }
  void fail(unsigned status, std::string_view detail) const { respond(plain_error(status, detail)); }
  /// Consul has no 401.
  void fail(const Problem& problem) const { fail(problem.status == 401 ? 403 : problem.status, problem.detail); }
  template <class Write>
  void respond_with_json(Write write, unsigned status = 200) const {
    respond(json_response(write, status));
  }
};
using ExchangePtr = std::shared_ptr<Exchange>;

/// Other addresses of loopback are chosen on purpose, so each counts as a host.
inline bool is_localhost(std::string_view address) {
  return address == "127.0.0.1" || address == "::1";
}

inline constexpr std::string_view trust_the_proxy = "If a proxy passes on the requests, add it to http.trusted_proxies";
inline constexpr std::string_view starting = "This node is starting. Try again, or use another node.";

}  // namespace muster::api::consul
