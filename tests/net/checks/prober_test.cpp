// Goal: the result of a probe tells apart a listening server, a closed port, and everything that proves nothing.
// Method: probes to real sockets on loopback.
#include "server/net/checks/prober.hpp"

#include <sys/resource.h>

#include <catch2/catch.hpp>

#include <optional>

#include <boost/asio/ip/tcp.hpp>

#include "tests/net/cluster.hpp"

namespace muster::test {
namespace {

using boost::asio::ip::tcp;
using peer::ProbeResult;

struct World {
  boost::asio::io_context loop{1};
  net::Prober prober{loop};
  tcp::acceptor acceptor{loop, tcp::endpoint(boost::asio::ip::address_v4::loopback(), 0)};
  std::uint16_t port = acceptor.local_endpoint().port();

  ProbeResult result(ProbeResult if_closed = ProbeResult::unknown) {
    std::optional<ProbeResult> out;
    prober.probe("127.0.0.1", port, [&](std::optional<ProbeResult> result) { out = result; }, if_closed);
    REQUIRE(run_until(loop, [&] { return out.has_value(); }));
    return *out;
  }
};

}  // namespace

TEST_CASE("a probe connects to a server, also to one that is stopped or sends the first bytes") {
  World stopped;
  CHECK(stopped.result() == ProbeResult::connected);  // nobody accepts the connection, but the kernel does
  World world;
  world.acceptor.async_accept([](const boost::system::error_code&, tcp::socket socket) {
    socket.send(boost::asio::buffer("hello", 5));
    socket.shutdown(tcp::socket::shutdown_send);
  });
  CHECK(world.result() == ProbeResult::connected);
}

TEST_CASE("a closed port refuses a probe") {
  World world;
  world.acceptor.close();
  CHECK(world.result() == ProbeResult::refused);
}

TEST_CASE("a proxy that accepts and closes at once proves nothing") {
  World world;
  world.acceptor.async_accept([](const boost::system::error_code&, tcp::socket) {});
  CHECK(world.result() == ProbeResult::unknown);
}

TEST_CASE("a server that accepts and closes at once shows that its host runs") {
  World world;
  world.acceptor.async_accept([](const boost::system::error_code&, tcp::socket) {});
  CHECK(world.result(ProbeResult::connected) == ProbeResult::connected);
}

TEST_CASE("a host that has no free file descriptor cannot tell whether a port is closed") {
  World world;
  world.acceptor.close();
  rlimit before{};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &before) == 0);
  const rlimit none{0, before.rlim_max};
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &none) == 0);
  std::optional<std::optional<ProbeResult>> result;
  world.prober.probe("127.0.0.1", world.port, [&](std::optional<ProbeResult> got) { result.emplace(got); });
  const bool ended = run_until(world.loop, [&] { return result.has_value(); });
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &before) == 0);
  REQUIRE(ended);
  CHECK_FALSE(result->has_value());
}

TEST_CASE("a prober that is destroyed calls nobody") {
  World world;
  bool called = false;
  {
    net::Prober prober(world.loop);
    prober.probe("127.0.0.1", world.port, [&](std::optional<ProbeResult>) { called = true; });
    prober.probe("not an address", world.port, [&](std::optional<ProbeResult>) { called = true; });
  }
  CHECK(world.result() == ProbeResult::connected);
  CHECK_FALSE(called);
}

}  // namespace muster::test
