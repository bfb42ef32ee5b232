#pragma once

#include <map>
#include <span>
#include <string>

#include "proto/model/ip_address.hpp"
#include "server/api/http/http.hpp"

namespace muster::api {

/// Whether the request comes from the address of a trusted proxy, and has no header that names a client.
bool is_from_silent_proxy(const Request& request, std::span<const model::IpNetwork> trusted_proxies);

/// Whether the caller has a loopback address, or no IP address at all, and no header shows a proxy.
bool is_on_own_host(const core::Caller& caller);

/// The first client that `X-Forwarded-For`, `Forwarded` or `X-Real-IP` names, or an empty string. Anyone can send
/// these headers, so the result must grant nothing.
std::string claimed_address(const Request& request);

/// Finds the clients behind proxies. Runs on the loop of the sessions.
class ClientAddresses {
 public:
  /// The client that sent this request. Without a proxy, that is the other end of the connection. Behind a trusted
  /// proxy, its address is the right-most one in `Forwarded` (RFC 7239) or `X-Forwarded-For` that is not a trusted
  /// proxy. If the proxy is not trusted, or these headers do not clearly name a client, the result has the address of
  /// the proxy, and `behind_proxy` is set.
  core::CallerPtr client_of(const Request& request, std::span<const model::IpNetwork> trusted_proxies);

 private:
  /// A proxy sets one of the two headers, and passes on the other as the client sent it. A client cannot keep it from
  /// setting its header. So a request with only one of them shows which it is.
  struct SentAlone {
    bool forwarded = false;
    bool forwarded_for = false;
  };

  std::map<std::string, SentAlone> proxies_;  ///< by their addresses
};

}  // namespace muster::api
