// Goal: nodes that all have the same balanced address in their lists form one complete cluster. Method: a small TCP
// balancer runs in front of three or four nodes, on the same event loop.
#include <catch2/catch.hpp>

#include <array>
#include <memory>
#include <vector>

#include <boost/asio/connect.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>

#include "tests/net/cluster.hpp"

namespace muster {

using boost::asio::ip::tcp;
using boost::system::error_code;
using net::PeerState;
using std::chrono::milliseconds;
using test::LinkedNode;
using test::run_until;

namespace {

/// Copies bytes from one socket to the other until one of them ends.
class Pipe : public std::enable_shared_from_this<Pipe> {
 public:
  Pipe(std::shared_ptr<tcp::socket> from, std::shared_ptr<tcp::socket> to)
      : from_(std::move(from)), to_(std::move(to)) {}

  void read() {
    from_->async_read_some(
        boost::asio::buffer(buffer_), [self = shared_from_this()](error_code error, std::size_t size) {
          if (error) return self->end();
          boost::asio::async_write(*self->to_, boost::asio::buffer(self->buffer_, size),
                                   [self](error_code failed, std::size_t) { failed ? self->end() : self->read(); });
        });
  }

 private:
  void end() {
    error_code ignored;
    from_->close(ignored);
    to_->close(ignored);
  }
  std::shared_ptr<tcp::socket> from_;
  std::shared_ptr<tcp::socket> to_;
  std::array<char, 16384> buffer_{};
};

/// Forwards each connection to the backend that `choose` returns.
class Balancer {
 public:
  Balancer(boost::asio::io_context& loop, std::function<std::uint16_t()> choose)
      : loop_(loop), choose_(std::move(choose)), acceptor_(loop, {boost::asio::ip::make_address("127.0.0.1"), 0}) {
    accept();
  }
  std::string url() const { return "http://127.0.0.1:" + std::to_string(acceptor_.local_endpoint().port()); }

 private:
  void accept() {
    auto client = std::make_shared<tcp::socket>(loop_);
    acceptor_.async_accept(*client, [this, client](error_code error) {
      if (error) return;
      auto backend = std::make_shared<tcp::socket>(loop_);
      error_code failed;
      backend->connect({boost::asio::ip::make_address("127.0.0.1"), choose_()}, failed);
      if (!failed) {
        std::make_shared<Pipe>(client, backend)->read();
        std::make_shared<Pipe>(backend, client)->read();
      }
      accept();
    });
  }

  boost::asio::io_context& loop_;
  std::function<std::uint16_t()> choose_;
  tcp::acceptor acceptor_;
};

net::PeerOptions options() {
  net::PeerOptions out = test::quick();
  out.dial.redial_min = milliseconds(50);
  out.dial.ourselves_period = milliseconds(400);
  out.dial.resolve_retry = milliseconds(50);
  return out;
}

using Nodes = std::vector<std::unique_ptr<LinkedNode>>;

Nodes make_nodes(boost::asio::io_context& loop, std::size_t count, const std::string& secret) {
  Nodes nodes;
  for (std::size_t i = 0; i < count; ++i) {
    net::PeerIdentity identity = test::identity(i + 1);
    identity.secret = secret;
    nodes.push_back(std::make_unique<LinkedNode>(loop, identity, options()));
  }
  return nodes;
}

bool is_complete(const Nodes& nodes) {
  for (const auto& node : nodes)
    if (node->up.size() != nodes.size() - 1) return false;
  return true;
}

/// Whether each node has discovered the addresses of all others, and knows its own.
bool is_discovered(const Nodes& nodes) {
  for (const auto& node : nodes)
    if (node->peers().status().discovered.size() != nodes.size() - 1) return false;
  return true;
}

}  // namespace

TEST_CASE("nodes that are given one balanced address are one cluster", "[net]") {
  const std::string secret = GENERATE("", "known to all nodes");
  const std::size_t count = GENERATE(3u, 4u);
  CAPTURE(secret, count);
  boost::asio::io_context loop(1);
  Nodes nodes = make_nodes(loop, count, secret);
  std::size_t dialed = 0;
  Balancer balancer(loop, [&] { return nodes[dialed++ % count]->port(); });
  const auto dial_again = [&] { return run_until(loop, [&, end = dialed + 3 * count] { return dialed >= end; }); };
  for (auto& node : nodes) node->peers().set_addresses({balancer.url()});
  REQUIRE(run_until(loop, [&] { return is_complete(nodes); }));
  // Two nodes that dial each other at the same time may have two links for a moment, and one replaces the other.
  // Further connections through the balancer replace none.
  REQUIRE(dial_again());
  for (auto& node : nodes) node->downs.clear();
  REQUIRE(dial_again());
  CHECK(is_complete(nodes));
  for (auto& node : nodes) {
    CHECK(node->downs.empty());
    CHECK(node->peers().status().links.size() == count - 1);
  }
  CHECK(run_until(loop, [&] { return is_discovered(nodes); }));
}

TEST_CASE("two pairs of nodes behind a balancer join into one cluster", "[net]") {
  boost::asio::io_context loop(1);
  Nodes nodes = make_nodes(loop, 4, "known to all nodes");
  // The balancer first connects nodes 0 and 1 with each other, and nodes 2 and 3.
  std::size_t next = 0;
  Balancer one(loop, [&] { return nodes[next < 2 ? 1 - next++ : next++ % 4]->port(); });
  std::size_t other_next = 0;
  Balancer two(loop, [&] { return nodes[other_next < 2 ? 3 - other_next++ : other_next++ % 4]->port(); });
  for (std::size_t i = 0; i < 4; ++i) nodes[i]->peers().set_addresses({i < 2 ? one.url() : two.url()});
  CHECK(run_until(loop, [&] { return is_complete(nodes); }));
}

TEST_CASE("a balancer that always leads to the same node is enough to find all", "[net]") {
  boost::asio::io_context loop(1);
  Nodes nodes = make_nodes(loop, 4, "known to all nodes");
  Balancer balancer(loop, [&] { return nodes[2]->port(); });
  for (auto& node : nodes) node->peers().set_addresses({balancer.url()});
  CHECK(run_until(loop, [&] { return is_complete(nodes); }));
}

}  // namespace muster
