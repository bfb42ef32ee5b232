#pragma once

#include <string>
#include <string_view>

#include "server/api/eureka/exchange.hpp"

namespace muster::api::eureka {

/// The format of errors for this Accept header: JSON, or XML for clients that accept only XML.
Format error_format(std::string_view accept);

/// An error with its reason in the body (`{"error": "…"}`), which client libraries print, and in the header
/// X-Muster-Error. Do not use it for 404: Jersey clients parse the body of a 404 as an instance, fail, and never
/// register again.
Response error_response(unsigned status, std::string_view reason, Format format);
void respond_error(Responder& responder, unsigned status, std::string_view reason, Format format);
void respond_error(const Exchange& exchange, unsigned status, std::string_view reason);

/// Sends a client to its next node. The status is 502: after 503, Spring's HTTP library would wait for a second and ask
/// this node again, at each try of the Eureka client.
Response cut_off_response(Format format);

/// The Eureka name of a field: "hostName" for "host_name". "metadata.owner" stays as it is.
std::string eureka_field(std::string_view field);

}  // namespace muster::api::eureka
