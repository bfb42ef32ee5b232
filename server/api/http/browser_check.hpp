#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "server/api/http/http.hpp"
#include "server/api/http/problem.hpp"

// Stops web pages of other sites from writing to the registry through a visitor's browser. Browsers send `Origin` with
// every write, and on https and localhost also `Sec-Fetch-Site`. Other clients send neither, and are not checked. Reads
// change nothing, and are not checked either.
namespace muster::api {

/// The origin of a URL as browsers send it in `Origin`: scheme, host and port in lower case, without the default port
/// of the scheme. "https://Registry.example.com:443/eureka/" gives "https://registry.example.com". Returns an empty
/// string if it is not an http or https URL.
std::string origin_of_url(std::string_view url);

/// Returns the reason to refuse a request, or none if it is allowed. Only writes are checked.
/// * Pages of `public_origins` may write, even if a proxy has changed `Host`.
/// * Other pages may write only if they come from this node's own address.
/// * On loopback, `Host` must also be a name of loopback. Otherwise a site could make its own name resolve to 127.0.0.1
///   (DNS rebinding), and the browser would treat its pages and this node as the same site.
std::optional<Problem> refuse_foreign_page(const Request& request, std::span<const std::string> public_origins);

}  // namespace muster::api
