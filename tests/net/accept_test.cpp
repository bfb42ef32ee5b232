// Goal: a server without free file descriptors continues to respond, and does not use a whole CPU. Method: the test
// uses up all descriptors of the process.
#include <catch2/catch.hpp>

#include <fcntl.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include <memory>
#include <string>
#include <vector>

#include "server/api/http/problem.hpp"
#include "server/net/listener.hpp"
#include "tests/net/client.hpp"
#include "tests/net/cluster.hpp"
#include "tests/net/toy_server.hpp"

namespace muster {

using test::Client;
using test::Reply;
using test::request;
using test::ToyServer;

namespace {

/// Uses up the file descriptors of this process until it is destroyed.
class NoDescriptors {
 public:
  /// Leaves `free` descriptors.
  explicit NoDescriptors(int free) {
    ::getrlimit(RLIMIT_NOFILE, &before_);
    rlimit lowered = before_;
    lowered.rlim_cur = 256;
    ::setrlimit(RLIMIT_NOFILE, &lowered);
    for (int descriptor = 0; (descriptor = ::open("/dev/null", O_RDONLY | O_CLOEXEC)) >= 0;)
      held_.push_back(descriptor);
    for (; free > 0; --free) release_one();
  }
  ~NoDescriptors() {
    while (!held_.empty()) release_one();
    ::setrlimit(RLIMIT_NOFILE, &before_);
  }
  NoDescriptors(const NoDescriptors&) = delete;
  NoDescriptors& operator=(const NoDescriptors&) = delete;

  void release_one() {
    ::close(held_.back());
    held_.pop_back();
  }

 private:
  rlimit before_{};
  std::vector<int> held_;
};

double processor_seconds() {
  timespec used{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
  return static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) / 1e9;
}

}  // namespace

TEST_CASE("without free file descriptors clients get a 503 at once, and are served when some are free again", "[net]") {
  ToyServer server;
  Client open(server.port());
  CHECK(open.get("/echo").status == 200);
  Reply refusal;
  Reply served;
  net::Stats stats;
  {
    // Leaves one descriptor, for the client's end of the connection. There are no checks in this block: see
    // CMakeLists.txt.
    NoDescriptors none(1);
    Client refused(server.port());
    refused.send(request("GET", "/echo"));
    refusal = refused.reply();
    stats = server.stats();
    served = open.get("/echo");
  }
  CHECK(refusal.status == 503);
  CHECK(refusal.header("Retry-After") == "1");
  CHECK(stats.accept_errors >= 1);
  CHECK(stats.refused_full == 1);
  CHECK(served.status == 200);
  REQUIRE(server.reports().size() == 1);
  CHECK(server.reports()[0].find("open files") != std::string::npos);
  CHECK(Client(server.port()).get("/echo").status == 200);
  CHECK(open.get("/echo").status == 200);
}

TEST_CASE("while file descriptors are missing, the server uses no CPU time and reports it once a second", "[net]") {
  ToyServer server;
  constexpr std::chrono::milliseconds long_enough{600};
  int clients = 0;
  int refused = 0;
  const auto begin = std::chrono::steady_clock::now();
  const double used_before = processor_seconds();
  {
    NoDescriptors none(1);
    // One client after the other connects and waits for its 503. The server's pauses determine the pace.
    for (; std::chrono::steady_clock::now() - begin < long_enough; ++clients)
      refused += Client(server.port()).reply().status == 503;
  }
  const double used = processor_seconds() - used_before;
  const std::chrono::duration<double> elapsed = std::chrono::steady_clock::now() - begin;
  CHECK(refused == clients);
  CHECK(used < elapsed.count() / 2);
  CHECK(server.stats().accept_errors <= 2 + static_cast<std::uint64_t>(elapsed.count() / 0.1));
  CHECK(server.reports().size() <= 1 + static_cast<std::size_t>(elapsed.count()));
}

TEST_CASE("a listener that had no descriptor to spare reserves one when some are free again", "[net]") {
  struct Owner final : net::Listener::Owner {
    unsigned accepted_count = 0;
    unsigned failures = 0;
    unsigned turned_away_count = 0;
    void accepted(std::unique_ptr<net::ByteStream>, const boost::asio::ip::tcp::endpoint&) override {
      ++accepted_count;
    }
    void accept_failed(const std::string&, unsigned turned_away) override {
      ++failures;
      turned_away_count += turned_away;
    }
  } owner;
  boost::asio::io_context loop{1};
  const auto listener = std::make_shared<net::Listener>(loop, owner, api::refusal, std::make_shared<net::Precedence>());
  {
    NoDescriptors none(1);  // for the listening socket
    listener->open({boost::asio::ip::address_v4::loopback(), 0});
  }
  const Client first(listener->port());
  const bool served = test::run_until(loop, [&] { return owner.accepted_count == 1; });
  bool failed = false;
  {
    NoDescriptors none(1);  // for the client's end of the connection
    const Client second(listener->port());
    failed = test::run_until(loop, [&] { return owner.failures > 0; });
  }
  listener->close();
  CHECK(served);
  CHECK(failed);
  CHECK(owner.turned_away_count == 1);
}

TEST_CASE("a port that is in use is reported as such", "[net]") {
  ToyServer server;
  server.on_loop([&](net::Server& running) {
    CHECK_THROWS_WITH(running.listen("127.0.0.1", server.port()), Catch::Contains("in use"));
    CHECK_THROWS(running.listen("not an address", 0));
  });
  CHECK(Client(server.port()).get("/echo").status == 200);
}

}  // namespace muster
