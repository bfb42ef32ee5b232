#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "server/api/http/http.hpp"

namespace muster::api {

/// Responses repeat at most this much of a client's text.
inline constexpr std::size_t shown_bytes_max = 200;

/// Why a request failed, as RFC 9457 describes it. `detail` says what to do next.
struct Problem {
  unsigned status = 400;
  /// Of static lifetime, without the prefix "urn:muster:problem:". Empty if the status alone names the problem.
  std::string_view type;
  std::string_view title;  ///< of static lifetime
  std::string detail;
  std::string field;    ///< the wrong field, as a path ("lease.interval_s"); empty if it is not a single field
  std::string_view in;  ///< where the field is: "body", "query", "path" or "header"; of static lifetime
  std::string limit;    ///< the configuration key of the limit that was reached
  std::string_view replacement = {};   ///< what has become of the process that took the id; of static lifetime
  std::uint64_t next_incarnation = 0;  ///< with which the replaced process may return, or 0
  std::string role = {};               ///< the one role that the caller lacks
};

/// The value of WWW-Authenticate in each 401. It makes a browser ask for the token, as a password.
inline constexpr std::string_view basic_challenge = "Basic realm=\"muster\"";

/// Hides the password in each `[SCHEME://]USER:PASSWORD@HOST` of a message, or the user if a URL has no password.
std::string masked_detail(std::string_view detail);

/// `application/problem+json`.
Response problem_response(const Problem& problem);

/// The response to a request that the server refuses before it reaches an API: see Refuse. It has no body if the target
/// is under /eureka or not known, since Eureka clients try to decode any body.
Response refusal(unsigned status, std::string_view detail, std::string_view target);

/// 404 for a path that does not exist.
Response no_such_path(std::string_view path);

/// The response to a method without a route: 204 to OPTIONS, else 405. Both have the header `Allow`. `hint` is a
/// sentence for the 405.
Response only_allowed(const Request& request, const std::vector<std::string_view>& methods, std::string_view hint = {});

}  // namespace muster::api
