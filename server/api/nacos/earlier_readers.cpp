#include "server/api/nacos/earlier_readers.hpp"

#include <chrono>
#include <functional>
#include <string>

#include "server/api/http/client_address.hpp"

namespace muster::api::nacos {
namespace {

/// Within this time after a node has begun to serve, Java's clients have connected, registered and subscribed again,
/// and instances have sent their heartbeats over HTTP.
constexpr std::chrono::seconds time_of_returns{15};
constexpr std::chrono::milliseconds backdating = std::chrono::years(10);

}  // namespace

/// Scripts and tests there look like earlier clients.
bool EarlierReaders::is_on_host_of_single_node(const core::Caller& caller) const {
  return registry_.core().refill().single && is_on_own_host(caller);
}

bool EarlierReaders::is_early(core::Monotonic time) const {
  return time < began_ + time_of_returns;
}

bool EarlierReaders::waits_without_a_sign(const core::Caller& caller, ClientKind client) const {
  return client.nacos_java && is_early(registry_.monotonic()) && !is_on_own_host(caller);
}

void EarlierReaders::note_data_loss(const core::Caller& caller) {
  if (may_lack() && !is_on_host_of_single_node(caller)) registry_.notice(core::Reader::of_earlier_life);
}

std::int64_t EarlierReaders::backdating_ms(ClientKind client) const {
  const bool drops_older = client.nacos_go || client.nacos_python;
  return drops_older && may_lack() ? backdating.count() : 0;
}

bool EarlierReaders::holds_first_push(const core::Caller& caller, ClientKind client, core::Monotonic since,
                                      bool empty) const {
  if (!may_lack() || !is_early(since) || !client.nacos_java || is_on_host_of_single_node(caller)) return false;
  return empty || !may_claim(Claim::no_others_exist, registry_) || waits_without_a_sign(caller, client);
}

bool EarlierReaders::refuses_poll(const core::Caller& caller, ClientKind client, std::string_view push_port,
                                  bool empty) {
  if (!may_lack()) return early_pollers_.clear(), false;
  if (is_on_host_of_single_node(caller)) return false;
  // Go's client ignores an empty list. If its first request fails, it never asks again.
  if (empty && client.nacos_go) return false;
  const bool early = !push_port.empty() && is_early(registry_.monotonic());
  const std::size_t poller = std::hash<std::string>{}(caller.address + ' ' + std::string(push_port));
  constexpr std::size_t poller_bytes = 48;
  if (early && early_pollers_.size() < registry_.memory().shares.table_rows(pollers_max, poller_bytes))
    early_pollers_.insert(poller);
  if (!may_claim(Claim::no_others_exist, registry_)) return empty || early || early_pollers_.contains(poller);
  return early && (empty || waits_without_a_sign(caller, client));
}

}  // namespace muster::api::nacos
