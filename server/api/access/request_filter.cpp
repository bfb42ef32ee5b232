#include "server/api/access/request_filter.hpp"

#include <algorithm>
#include <utility>

#include "proto/model/ascii.hpp"
#include "server/api/http/browser_check.hpp"
#include "server/api/http/client_address.hpp"

namespace muster::api {
namespace {

/// Whether the checks might need this header: Origin, Sec-Fetch-Site, or one of a proxy (Forwarded, Via, X-...).
/// Heartbeats have none of these, and searching for each by its name would cost them 2 % of their time.
bool may_matter(const Header& header) {
  const char first = header.name.empty() ? '\0' : model::lower(header.name.front());
  return first == 'o' || first == 's' || first == 'f' || first == 'v' || first == 'x';
}

}  // namespace

void RequestFilter::handle(const Request& request, Responder& responder) {
  if (std::none_of(request.headers.begin(), request.headers.end(), may_matter)) return api_.handle(request, responder);
  Request of_client = request;
  of_client.caller = access_.client_addresses().client_of(request, settings_.trusted_proxies);
  if (const auto problem = refuse_foreign_page(request, settings_.public_origins)) {
    access_.note_refusal(of_client, RefusalReason::foreign_page, *problem);
    return responder.respond(problem_response(*problem));
  }
  api_.handle(of_client, responder);
}

}  // namespace muster::api
