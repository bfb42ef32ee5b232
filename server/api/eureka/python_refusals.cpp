#include "server/api/eureka/python_refusals.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "server/api/common/client_kind.hpp"
#include "server/api/eureka/errors.hpp"

namespace muster::api::eureka {
namespace {

/// A refused list costs the client the one that it has. It opens a connection for each request, so a balancer may give
/// it a ready node if it asks again. Returns false after a few attempts, which the query counts.
bool redirect_to_same_url(const Request& request, Response& refusal) {
  constexpr std::ptrdiff_t attempts_max = 4;
  const std::string_view query = request.target.substr(request.path().size());
  if (std::ranges::count(query, '=') >= attempts_max) return false;
  refusal.status = 307;
  refusal.add_header("Location", std::string(query) + (query.empty() ? "?" : "&") + "again=1");
  return true;
}

}  // namespace

void adapt_refusal_for_python(const Request& request, Response& refusal) {
  const ClientKind kind = client_kind(request);
  const bool reads = request.method == Method::get;
  const bool is_delta = reads && request.path().ends_with("/apps/delta");
  // Scripts use these libraries too, but hardly for a delta in XML. They still see all refusals that will not pass.
  const bool may_be_that_client =
      kind.async_python && is_delta && refusal.status >= 500 && request.header("Accept") == "*/*";
  if (!kind.py_eureka_client && !may_be_that_client) return;
  if (reads && !is_delta && !request.path().ends_with("/apps/")) return;
  // With a wrong path, the client can only gain by trying its next URL.
  if (refusal.status == 404 || refusal.status == 405 || (!reads && request.method != Method::post)) return;
  refusal.add_header("X-Muster-Status", std::to_string(refusal.status)).add_header("Cache-Control", "no-store");
  if (reads && !is_delta && refusal.status == 503 && redirect_to_same_url(request, refusal)) return;
  if (reads) {
    refusal.content_type = media_type(Format::xml);
    refusal.text = error_response(refusal.status, reason_phrase(refusal.status), Format::xml).text;
  }
  refusal.status = reads ? 200 : 202;
}

}  // namespace muster::api::eureka
