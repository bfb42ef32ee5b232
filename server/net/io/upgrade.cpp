#include "server/net/io/upgrade.hpp"

#include <algorithm>

#include <boost/beast/http/rfc7230.hpp>

#include "proto/model/ascii.hpp"

namespace muster::net {
namespace {

constexpr std::size_t key_size = 24;  // 16 bytes in base64

/// Whether any header of this name lists `token`. Ignores case.
bool has_token(const api::Request& request, std::string_view name, std::string_view token) {
  return std::any_of(request.headers.begin(), request.headers.end(), [&](const api::Header& header) {
    return model::equal_ignoring_case(header.name, name) && boost::beast::http::token_list(header.value).exists(token);
  });
}

bool is_key(std::string_view key) {
  if (key.size() != key_size || !key.ends_with("==")) return false;
  for (const char c : key.substr(0, key_size - 2)) {
    const bool letter = model::lower(c) >= 'a' && model::lower(c) <= 'z';
    if (!letter && !(c >= '0' && c <= '9') && c != '+' && c != '/') return false;
  }
  return true;
}

}  // namespace

UpgradeRefusal check_upgrade(const api::Request& request, bool http_1_0, std::size_t early_bytes) {
  // A web page can open a WebSocket to any host that its browser reaches. Only browsers send this header.
  if (request.has_header("Origin")) return {403, "this is for nodes of the cluster, not for browsers"};
  if (!has_token(request, "Upgrade", "websocket"))
    return {426, "nodes of a cluster connect to each other here, over a WebSocket"};
  if (request.method != api::Method::get || http_1_0) return {400, "a WebSocket begins with GET of HTTP/1.1"};
  if (!has_token(request, "Connection", "upgrade")) return {400, "the Connection header does not list upgrade"};
  if (!request.body.empty() || request.has_header("Transfer-Encoding"))
    return {400, "a request for a WebSocket has no body"};
  if (request.header("Sec-WebSocket-Version") != "13") return {426, "only version 13 of WebSocket is supported"};
  if (!is_key(request.header("Sec-WebSocket-Key"))) return {400, "Sec-WebSocket-Key is not 16 bytes in base64"};
  if (early_bytes > early_bytes_max) return {400, "a WebSocket client waits for the response before it sends"};
  return {};
}

}  // namespace muster::net
