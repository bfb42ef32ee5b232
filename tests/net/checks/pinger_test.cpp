// Goal: a ping tells a host that runs from one that does not answer. Method: pings to addresses of loopback.
#include "server/net/checks/pinger.hpp"

#include <catch2/catch.hpp>

#include <optional>
#include <string>
#include <vector>

#include "tests/net/cluster.hpp"

namespace muster::test {

TEST_CASE("each of many pings at once gets the answer of its host") {
  boost::asio::io_context loop{1};
  net::Pinger pinger(loop);
  std::vector<std::optional<peer::ProbeResult>> results;
  for (int i = 0; i < 1'000; ++i)
    pinger.ping("127.1." + std::to_string(i % 500 / 250) + '.' + std::to_string(i % 250 + 1),
                [&](std::optional<peer::ProbeResult> result) { results.push_back(result); });
  REQUIRE(run_until(loop, [&] { return results.size() == 1'000; }));
  CHECK(std::ranges::count(results, peer::ProbeResult::connected) == 1'000);
}

TEST_CASE("a ping without an answer is lost, and one that cannot be sent has no result") {
  using boost::asio::ip::udp;
  boost::asio::io_context loop{1};
  net::Pinger pinger(loop);
  const udp::socket swallows(loop, udp::endpoint(boost::asio::ip::make_address("127.83.0.1"), net::Pinger::port));
  const auto result_of = [&](const std::string& address) {
    std::optional<std::optional<peer::ProbeResult>> out;
    pinger.ping(address, [&](std::optional<peer::ProbeResult> result) { out.emplace(result); });
    REQUIRE(run_until(loop, [&] { return out.has_value(); }));
    return *out;
  };
  CHECK(result_of("127.83.0.1") == peer::ProbeResult::unknown);
  CHECK_FALSE(result_of("not an address"));
}

}  // namespace muster::test
