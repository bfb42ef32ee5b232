#include "server/api/access/request_filter.hpp"

#include <algorithm>
#include <utility>

#include "proto/model/ascii.hpp"
#include "server/api/http/browser_check.hpp"
#include "server/api/http/client_address.hpp"

namespace muster::api {
namespace {

/// Whether the checks might need this header: one of a browser, or of a proxy (Forwarded, Via, X-...). Heartbeats have
/// none of these, and searching for each by its name would cost them 2 % of their time.
bool may_matter(const Header& header) {
  constexpr std::string_view language = "accept-language";
  const char first = header.name.empty() ? '\0' : model::lower(header.name.front());
  if (first == 'u') return header.value.starts_with('M');  // User-Agent: Mozilla
  if (first == 'a') return header.name.size() == language.size() && model::lower(header.name.back()) == language.back();
  return first == 'o' || first == 's' || first == 'f' || first == 'v' || first == 'x';
}

}  // namespace

void RequestFilter::handle(const Request& request, Responder& responder) {
  if (std::none_of(request.headers.begin(), request.headers.end(), may_matter)) return api_.handle(request, responder);
  Request of_client = request;
  of_client.caller = access_.client_addresses().client_of(request, settings_.trusted_proxies);
  std::optional<Problem> problem = refuse_foreign_page(request, settings_.public_origins);
  if (!problem) problem = refuse_rebinding(of_client);
  if (problem) {
    access_.note_refusal(of_client, RefusalReason::foreign_page, *problem);
    return responder.respond(problem_response(*problem));
  }
  api_.handle(of_client, responder);
}

/// A foreign page has no token. So where tokens exist, it must only be kept from the anonymous roles, and the console
/// must load, to ask for a token.
std::optional<Problem> RequestFilter::refuse_rebinding(const Request& request) {
  if (access_.has_tokens() && !access_.has_anonymous_roles()) return std::nullopt;
  std::optional<Problem> problem = refuse_foreign_name(request, settings_.own_names);
  if (!problem || !access_.has_tokens()) return problem;
  const std::string_view path = request.path();
  if (path == "/" || path == "/ui" || path.starts_with("/ui/") || access_.is_identified(request)) return std::nullopt;
  problem->status = 401;
  problem->detail += " Or send a token.";
  return problem;
}

}  // namespace muster::api
