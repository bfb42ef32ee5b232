#include "tests/sim/cluster/healing/readers/consul.hpp"

#include "tests/sim/cluster/healing/site/json.hpp"

namespace muster::sim::healing {
namespace {

constexpr Time query_timeout = 11s;

}  // namespace

/// A request that got lost on its way to the proxy must time out first.
std::optional<Time> ConsulReader::healing_time() const {
  return client.has_proxy() ? query_timeout + interval : Reader::healing_time();
}

void ConsulReader::ask() {
  const auto done = [this](const Reply& reply) {
    if (reply.ok()) take(reply);
    client.after(reply.ok() ? 200ms : 1s, [this] { ask(); });
  };
  client.send(
      {Port::consul, "GET", "/v1/health/service/" + service + "?passing&wait=10s&index=" + std::to_string(index_)},
      done, query_timeout);
}

void ConsulReader::take(const Reply& reply) {
  const std::uint64_t index = std::stoull(reply.headers("X-Consul-Index").at(0));
  if (index == index_) return;
  index_ = index;
  const Json entries(reply.body);
  List passing;
  for (const JsonValue* entry : entries.root().items()) {
    const JsonValue& instance = (*entry)["Service"];
    passing.insert(
        {service, instance["Address"].text() + ':' + instance["Port"].text(), instance["Weights"]["Passing"].number()});
  }
  keep(std::move(passing));
}

}  // namespace muster::sim::healing
