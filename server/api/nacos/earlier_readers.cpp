#include "server/api/nacos/earlier_readers.hpp"

#include <chrono>
#include <functional>
#include <string>

#include "proto/model/ip_address.hpp"
#include "server/api/common/doubt.hpp"

namespace muster::api::nacos {
namespace {

/// Within this time after a node has begun to serve, Java's clients have connected, registered and subscribed again,
/// and instances have sent their heartbeats over HTTP.
constexpr std::chrono::seconds time_of_returns{15};
constexpr std::chrono::milliseconds backdating = std::chrono::years(10);
constexpr std::string_view java_client = "Nacos-Java-Client", go_client = "Nacos-Go-Client";

bool calls_from_own_host(const core::Caller& caller) {
  const auto address = model::parse_ip_address(caller.address);
  return !address || model::is_loopback(*address);
}

}  // namespace

/// Scripts and tests there look like earlier clients.
bool EarlierReaders::is_on_host_of_single_node(const core::Caller& caller) const {
  return registry_.core().refill().single && calls_from_own_host(caller);
}

bool EarlierReaders::is_early(core::Monotonic time) const {
  return time < began_ + time_of_returns;
}

bool EarlierReaders::waits_without_a_sign(const core::Caller& caller, std::string_view client) const {
  return client.starts_with(java_client) && is_early(registry_.monotonic()) && !calls_from_own_host(caller);
}

void EarlierReaders::note_data_loss(const core::Caller& caller) {
  if (may_lack() && !is_on_host_of_single_node(caller)) registry_.notice(core::Reader::of_earlier_life);
}

std::int64_t EarlierReaders::backdating_ms(std::string_view client) const {
  const bool drops_older = client.starts_with(go_client) || client.starts_with("Nacos-Python-Client");
  return drops_older && may_lack() ? backdating.count() : 0;
}

bool EarlierReaders::holds_first_push(const core::Caller& caller, std::string_view client, core::Monotonic since,
                                      bool empty) const {
  if (!may_lack() || !is_early(since) || !client.starts_with(java_client) || is_on_host_of_single_node(caller))
    return false;
  return empty || is_refilling(registry_) || waits_without_a_sign(caller, client);
}

bool EarlierReaders::refuses_poll(const core::Caller& caller, std::string_view client, std::string_view push_port,
                                  bool empty) {
  if (!may_lack()) return early_pollers_.clear(), false;
  if (is_on_host_of_single_node(caller)) return false;
  // Go's client ignores an empty list. If its first request fails, it never asks again.
  if (empty && client.starts_with(go_client)) return false;
  const bool early = !push_port.empty() && is_early(registry_.monotonic());
  const std::size_t poller = std::hash<std::string>{}(caller.address + ' ' + std::string(push_port));
  if (early && early_pollers_.size() < pollers_max) early_pollers_.insert(poller);
  if (is_refilling(registry_)) return empty || early || early_pollers_.contains(poller);
  return early && (empty || waits_without_a_sign(caller, client));
}

}  // namespace muster::api::nacos
