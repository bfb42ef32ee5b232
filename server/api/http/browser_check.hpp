#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "server/api/http/http.hpp"
#include "server/api/http/problem.hpp"

// Keeps web pages of other sites from using the registry through a visitor's browser. Programs are not checked.
namespace muster::api {

/// The origin of a URL as browsers send it in `Origin`: scheme, host and port in lower case, without the default port
/// of the scheme. "https://Registry.example.com:443/eureka/" gives "https://registry.example.com". Returns an empty
/// string if it is not an http or https URL.
std::string origin_of_url(std::string_view url);

/// Returns the reason to refuse a write that a browser sends for a page of another origin. Browsers send `Origin` with
/// every write, and on https and localhost also `Sec-Fetch-Site`. Pages of `public_origins` may write, even if a proxy
/// has changed `Host`. Reads need no such check, since the browser hides their responses from such a page.
std::optional<Problem> refuse_foreign_page(const Request& request, std::span<const std::string> public_origins);

/// Returns the reason to refuse any request in which a browser calls this node by a name that may be another site's.
/// A site can make its own name resolve to the node (DNS rebinding), and the browser then takes both for one origin.
/// `own_names` are in lower case. Addresses, and names that the public DNS cannot have, need not be among them.
std::optional<Problem> refuse_foreign_name(const Request& request, std::span<const std::string> own_names);

}  // namespace muster::api
