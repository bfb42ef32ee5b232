#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <boost/asio/io_context.hpp>

#include "server/api/http/problem.hpp"
#include "server/net/server.hpp"
#include "tests/net/client.hpp"
#include "tests/net/cluster.hpp"

namespace muster::test {

/// A server whose loop runs only in until(). So a test can look at its handler without locks.
struct OneLoop {
  explicit OneLoop(api::Handler& handler, net::Limits limits = {})
      : server(std::make_unique<net::Server>(loop, handler, api::refusal, limits, [](const std::string&) {})) {
    server->listen("127.0.0.1", 0);
  }

  std::uint16_t port() const { return server->port(); }
  std::size_t open() const { return server->stats().open; }
  bool until(const std::function<bool()>& condition) { return run_until(loop, condition); }

  boost::asio::io_context loop{1};
  std::unique_ptr<net::Server> server;
};

}  // namespace muster::test
