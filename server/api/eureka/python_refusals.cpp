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

PythonRefusals::Address* PythonRefusals::remember(const Request& request, core::Monotonic now) {
  constexpr std::chrono::minutes memory{10};  // longer than any usual interval between heartbeats
  if (now >= next_sweep_) {
    std::erase_if(by_address_, [&](const auto& item) { return now - item.second.seen > memory; });
    next_sweep_ = now + std::chrono::minutes(1);
  }
  if (!request.caller || (by_address_.size() >= addresses_max && !by_address_.contains(request.caller->address)))
    return nullptr;
  Address& address = by_address_[request.caller->address];
  address.seen = now;
  return &address;
}

/// Keeps the exception short, since a client that only reads may share the address.
void PythonRefusals::note_registration_while_not_ready(const Request& request, core::Monotonic now) {
  Address* const address = client_kind(request).py_eureka_client ? remember(request, now) : nullptr;
  if (address == nullptr) return;
  address->lists_may_fail_until = now + std::chrono::seconds(3);
  address->lists_that_may_fail = 2;  // It asks its last server, and then begins with the first of its list.
}

bool PythonRefusals::may_keep_status(const Request& request, core::Monotonic now) {
  Address* const address = remember(request, now);
  if (address == nullptr) return false;
  // Each registration but the first follows a refused heartbeat or registration.
  if (request.method != Method::get) return !std::exchange(address->had_write_refused, true);
  if (now >= address->lists_may_fail_until || address->lists_that_may_fail == 0) return false;
  --address->lists_that_may_fail;
  return true;
}

void PythonRefusals::adapt(const Request& request, Response& refusal, core::Monotonic now) {
  const ClientKind kind = client_kind(request);
  const bool reads = request.method == Method::get;
  const bool is_delta = reads && request.path().ends_with("/apps/delta");
  // Scripts use these libraries too, but hardly for a delta in XML. They still see all refusals that will not pass.
  const bool may_be_that_client =
      kind.async_python && is_delta && refusal.status >= 500 && request.header("Accept") == "*/*";
  if (!kind.py_eureka_client && !may_be_that_client) return;
  if (reads && !is_delta && !request.path().ends_with("/apps/")) return;
  if (!is_delta && !kind.proxied && may_keep_status(request, now)) return;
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
