#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "proto/consul/service.hpp"
#include "proto/model/limits.hpp"
#include "server/api/http/exchange.hpp"
#include "server/api/http/problem.hpp"
#include "server/api/http/uri.hpp"

namespace muster::api::consul {

namespace wire = muster::consul;

struct Settings {
  std::string datacenter = "dc1";  ///< must not change
  std::string address;             ///< HOST:PORT of this API
  std::string version;
  model::InstanceLimits instance;
  std::size_t body_bytes_max = 1 << 20;  ///< after decompression
  int depth_max = 32;
};

/// Consul's errors are plain text. This is also its api::Refuse.
inline Response plain_error(unsigned status, std::string_view detail, std::string_view /*target*/ = {}) {
  Response out;
  out.status = status;
  out.content_type = "text/plain; charset=utf-8";
  out.text = detail;
  return out;
}

/// A client's text, for a message.
inline std::string in_quotes(std::string_view text) {
  return '"' + std::string(text.substr(0, shown_bytes_max)) + '"';
}

struct Exchange : api::Exchange {
  Target target;
  std::string name;  ///< what the path ends with, decoded: a service, a node, a state or an id

  void fail(unsigned status, std::string_view detail) const { respond(plain_error(status, detail)); }
  /// Consul has no 401.
  void fail(const Problem& problem) const { fail(problem.status == 401 ? 403 : problem.status, problem.detail); }
};
using ExchangePtr = std::shared_ptr<const Exchange>;

inline constexpr std::string_view starting = "This node is starting. Try again, or use another node.";

}  // namespace muster::api::consul
