#pragma once

#include <functional>
#include <string>

#include "tests/sim/cluster/healing/site/client.hpp"
#include "tests/sim/cluster/healing/site/json.hpp"

namespace muster::sim::healing {

/// Keeps a gRPC connection as Nacos's clients do: a server check, the setup, and then a health check every 5 s. After
/// any failure it connects to the next node, and repeats its request there.
class NacosConnection {
 public:
  static constexpr Time health_period = 5s;

  NacosConnection(Client& client, std::string version) : client_(client), version_(std::move(version)) {}

  /// `done` is called whenever a node has accepted the request.
  void open(Call request, Client::Done done);

  /// Returns whether to confirm the push.
  std::function<bool(const JsonValue& service_info)> on_push;

 private:
  void connect();
  void reconnect();
  void call(Call request, const Client::Done& succeeded);
  void check_health();
  void receive(const Reply& message);

  Client& client_;
  std::string version_;
  Call request_;
  Client::Done done_;
};

}  // namespace muster::sim::healing
