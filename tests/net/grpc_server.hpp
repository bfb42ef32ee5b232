#pragma once

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "server/api/http/problem.hpp"
#include "tests/net/toy_server.hpp"
#include "tests/net/toy_service.hpp"

namespace muster::test {

/// A ToyServer with a further pair of ports, of which the upper one has a ToyService.
struct GrpcServer {
  explicit GrpcServer(net::Limits limits = {}) : toy(std::move(limits)) {
    toy.on_loop([this](net::Server& server) {
      server.on_closed([this](std::uint64_t, bool by_client) { closed_by_client.push_back(by_client); });
      ports = server.listen(wanted(0));
    });
  }
  ~GrpcServer() {
    toy.on_loop([this](net::Server&) { ports.reset(); });
  }

  net::PortPair::Wanted wanted(std::uint16_t first) { return {"127.0.0.1", first, 1000, toy, api::refusal, &service}; }
  std::uint16_t port() const { return ports->grpc_port(); }
  /// Returns a copy of what belongs to the loop.
  template <typename Value>
  Value read(const Value& value) {
    Value out{};
    toy.on_loop([&](net::Server&) { out = value; });
    return out;
  }
  /// Waits until a connection has ended, and returns what crash detection was told about it.
  bool ended_by_client() {
    if (!eventually([this] { return !read(closed_by_client).empty(); })) throw std::runtime_error("none has ended");
    return read(closed_by_client).at(0);
  }

  ToyService service;
  std::vector<bool> closed_by_client;  ///< what crash detection is told
  std::unique_ptr<net::PortPair> ports;
  ToyServer toy;
};

}  // namespace muster::test
