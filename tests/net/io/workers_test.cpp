// Goal: long steps run beside the loop, and a connection may end at any moment of one. Method: a loop that runs only
// when the test says so, and a server whose clients leave in the middle of large bodies.
#include "server/net/io/workers.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <catch2/catch.hpp>

#include "tests/net/client.hpp"
#include "tests/net/cluster.hpp"
#include "tests/net/toy_server.hpp"

namespace muster::test {

TEST_CASE("workers take a limited number of steps, whose continuations run on the loop") {
  const std::size_t threads = GENERATE(0U, 1U, 3U);
  boost::asio::io_context loop{1};
  net::Workers workers(loop);
  workers.start(threads);
  const std::thread::id of_loop = std::this_thread::get_id();
  std::size_t begun = 0, ended = 0;
  for (; workers.has_room(); ++begun)
    workers.run([&]() -> net::Workers::Continuation {
      return [&, of_step = std::this_thread::get_id()] {
        CHECK(of_step != of_loop);
        CHECK(std::this_thread::get_id() == of_loop);
        ++ended;
      };
    });
  CHECK(begun == threads * net::Workers::steps_per_thread);
  const auto keeps_loop_running = boost::asio::make_work_guard(loop);
  REQUIRE(run_until(loop, [&] { return ended == begun; }));
  CHECK(workers.has_room() == (threads > 0));
}

TEST_CASE("workers that stop release what their steps hold, and run no continuation") {
  boost::asio::io_context loop{1};
  net::Workers workers(loop);
  workers.start(1);
  const auto held = std::make_shared<int>(0);
  workers.run([held]() -> net::Workers::Continuation { return [held] { ++*held; }; });
  workers.stop();
  CHECK(held.use_count() == 1);
  loop.run();
  CHECK(*held == 0);
  CHECK_FALSE(workers.has_room());
}

TEST_CASE("large bodies arrive whole and in order, also when there are more than the workers take") {
  constexpr std::size_t size = 300'000;
  ToyServer server;
  std::vector<Client> clients;
  const std::string large = request("GET", "/big?" + std::to_string(size));
  const std::string three = large + request("GET", "/status?201") + large;
  for (std::size_t i = 0; i < 5 * net::Workers::steps_per_thread; ++i)
    clients.emplace_back(server.port(), i % 2 == 0 ? 0 : 16'384).send(three);
  const std::string expected = big_body(size);
  for (Client& client : clients) {
    CHECK((client.reply().body == expected));
    CHECK(client.reply().status == 201);
    CHECK((client.reply().body == expected));
  }
}

TEST_CASE("bodies that workers write at once do not count as unsent") {
  net::Limits limits;
  limits.unsent_bytes = 1;
  ToyServer server(limits);
  std::vector<Client> clients;
  while (clients.size() < 16) clients.emplace_back(server.port(), 1 << 20);
  for (int round = 0; round < 10; ++round) {
    for (Client& client : clients) client.send(request("GET", "/own?66000"));
    for (Client& client : clients) CHECK(client.reply().body.size() == 66'000);
  }
  CHECK(server.stats().cut_for_space == 0);
}

TEST_CASE("connections that end during large bodies leave nothing behind") {
  enum class End : std::uint8_t { by_clients, by_drain, with_server };
  const End end = GENERATE(End::by_clients, End::by_drain, End::with_server);
  for (int round = 0; round < 10; ++round) {
    ToyServer server;
    std::vector<Client> clients;
    for (int i = 0; i < 20; ++i) clients.emplace_back(server.port()).send(request("GET", "/big?50000000"));
    clients.front().read_some();
    if (end == End::by_clients)
      for (Client& client : clients) client.reset();
    if (end == End::by_drain) server.drain(std::chrono::milliseconds(0)).get();
    if (end == End::with_server) server.destroy_server();
    CHECK(eventually([&] { return server.stats().open == 0 && server.shared_bodies() == 0; }));
    CHECK(server.stats().unsent_bytes == 0);
  }
}

}  // namespace muster::test
