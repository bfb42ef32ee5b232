#include "server/api/consul/service_queries.hpp"

#include <iterator>
#include <utility>

#include "proto/consul/mapping.hpp"
#include "proto/consul/write.hpp"
#include "server/api/consul/blocking_queries.hpp"

namespace muster::api::consul {
namespace {

/// Without what a split adds, since tools change this document and register it again.
wire::Service own_service(const core::Entry& entry) {
  return wire::service_of(entry.key(), *entry.record.registration->payload, entry.record.metadata_overrides.get());
}

}  // namespace

Response ServiceQueries::response_with(const core::Entry& entry) const {
  const wire::Service service = own_service(entry);
  const std::string hash = wire::content_hash_of(service);
  Response out =
      json_response([&](auto& body) { wire::write_agent_service(body, service, settings_.datacenter, hash); });
  out.add_header("X-Consul-ContentHash", hash);
  return out;
}

void ServiceQueries::ask(const Exchange& exchange, const core::Entry& entry) {
  const std::string hash(exchange.target.parameter("hash").value_or(""));
  if (hash.empty() || hash != wire::content_hash_of(own_service(entry))) return exchange.respond(response_with(entry));
  const auto wait = read_wait(exchange);
  if (!wait) return;
  WatchNames names;
  names.services = {*entry.service};
  const std::string& identity = exchange.request.caller->identity;
  if (const char* limit = hub_.refuse_if_full(identity, names)) return refuse_waiting(exchange, limit);
  const core::Monotonic deadline = registry_.monotonic() + *wait;
  Waiting& waiting =
      waiting_.emplace_back(*this, names, identity, Query{exchange.responder, entry.key(), hash, deadline});
  waiting.in_list = std::prev(waiting_.end());
  if (!exchange.responder->wait(waiting)) return waiting_.pop_back();
  hub_.schedule.wake_at(waiting, deadline);
}

ServiceQueries::Waiting::Waiting(ServiceQueries& all, const WatchNames& names, const std::string& identity, Query query)
    : Waiter(all.hub_.schedule, names), all_(all), place_(all.hub_.poll_places, identity), query_(std::move(query)) {}

void ServiceQueries::Waiting::serve() {
  const core::EntryPtr entry = all_.registry_.core().instance(query_.key).entry;
  if (entry && all_.registry_.monotonic() < query_.deadline &&
      wire::content_hash_of(own_service(*entry)) == query_.hash)
    return all_.hub_.schedule.wake_at(*this, query_.deadline);
  // The response may bring the next request of the connection, which needs the place of this one.
  Response response = entry ? all_.response_with(*entry) : plain_error(404, "unknown service ID: it has been removed");
  Responder& responder = *query_.responder;
  all_.waiting_.erase(in_list);
  responder.respond(std::move(response));
}

void ServiceQueries::Waiting::on_drain() {
  query_.deadline = core::Monotonic{0};
  serve();
}

}  // namespace muster::api::consul
