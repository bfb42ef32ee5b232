#include "server/api/http/problem.hpp"

#include <algorithm>

#include "proto/v1/json_writer.hpp"
#include "server/api/http/routes.hpp"

namespace muster::api {
namespace {

Response without_body(unsigned status) {
  Response response;
  response.status = status;
  if (status == 401) response.add_header("WWW-Authenticate", basic_challenge);
  if (status == 404) response.add_header("Cache-Control", "no-cache");  // caches may keep a 404 by default
  if (status == 429 || status == 503) response.add_header("Retry-After", "1");
  return response;
}

/// A long value is cut, and ends with "...". If a URL is cut before its host has ended, the rest may be a password.
std::string without_cut_password(std::string text) {
  const std::size_t scheme_end = text.find("://");
  if (scheme_end == std::string::npos) return text;
  const std::size_t user = scheme_end + 3;
  const std::size_t cut = text.find("...", user);
  if (cut == std::string::npos || text.find('@', user) < cut) return text;
  if (text.find('/', user) < std::min(cut, text.find(':', user))) return text;
  return text.replace(user, cut - user, "***");
}

}  // namespace

std::string masked_detail(std::string_view detail) {
  constexpr std::size_t none = std::string_view::npos;
  std::string out;
  for (std::size_t at = detail.find('@'); at != none; at = detail.find('@')) {
    // People often do not encode passwords. So that of a URL may have blanks, and any may have further @ signs.
    const std::string_view before = detail.substr(0, at);
    at = detail.rfind('@', detail.find(' ', at));
    const std::size_t scheme_end = before.rfind("://");
    const std::size_t blank = before.rfind(' ');
    const std::size_t word = blank == none ? 0 : blank + 1;
    const std::size_t user = scheme_end == none ? word : before.find("://", std::min(word, scheme_end)) + 3;
    const std::size_t colon = before.find(':', user);
    if (colon == none && (scheme_end == none || scheme_end < word))
      out.append(detail.substr(0, at + 1));
    else
      out.append(detail.substr(0, colon == none ? user : colon + 1)).append("***@");
    detail.remove_prefix(at + 1);
  }
  return out.append(without_cut_password(std::string(detail)));
}

Response problem_response(const Problem& problem) {
  Response response = without_body(problem.status);
  response.content_type = "application/problem+json";
  muster::v1::JsonWriter out(response.text);
  out.open_object();
  out.text("type", problem.type.empty() ? "about:blank" : std::string("urn:muster:problem:").append(problem.type));
  out.text("title", problem.title).count("status", problem.status);
  // A missing role such as register:shop@@pay would be taken for a user and a password.
  out.text("detail", problem.type == "forbidden" ? problem.detail : masked_detail(problem.detail));
  if (!problem.field.empty()) out.text("field", problem.field);
  if (!problem.in.empty()) out.text("in", problem.in);
  if (!problem.limit.empty()) out.text("limit", problem.limit);
  if (!problem.role.empty()) out.text("role", problem.role);
  if (!problem.replacement.empty()) out.text("replacement", problem.replacement);
  if (problem.next_incarnation != 0) out.count("next_incarnation", problem.next_incarnation);
  out.close_object();
  return response;
}

Response refusal(unsigned status, std::string_view detail, std::string_view target) {
  if (target.empty() || target.starts_with("/eureka")) return without_body(status);
  Problem problem;
  problem.status = status;
  problem.title = reason_phrase(status);
  problem.detail = detail;
  return problem_response(problem);
}

Response no_such_path(std::string_view path) {
  std::string detail = "There is nothing at ";
  detail.append(path.substr(0, shown_bytes_max))
      .append(". GET / lists all paths, GET /openapi.json describes the API.");
  return problem_response({.status = 404,
                           .type = "no-such-path",
                           .title = "No such path",
                           .detail = std::move(detail),
                           .field = {},
                           .in = {},
                           .limit = {}});
}

Response only_allowed(const Request& request, const std::vector<std::string_view>& methods, std::string_view hint) {
  const std::string allowed = allow_header(methods);
  if (request.method == Method::options) {
    Response response;
    response.status = 204;
    response.add_header("Allow", allowed);
    return response;
  }
  std::string detail(request.method_name.substr(0, shown_bytes_max));
  detail.append(" is not allowed here. Use one of ").append(allowed).append(".");
  if (!hint.empty()) detail.append(" ").append(hint);
  Response response = problem_response({.status = 405,
                                        .type = "method-not-allowed",
                                        .title = "Method not allowed",
                                        .detail = std::move(detail),
                                        .field = {},
                                        .in = {},
                                        .limit = {}});
  response.add_header("Allow", allowed);
  return response;
}

}  // namespace muster::api
