#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "tests/sim/cluster/callers/nodes.hpp"

namespace muster::sim::callers {

/// How a client chooses the node for a request.
enum class Manner : std::uint8_t {
  muster,      ///< the first node that has not failed lately and is not isolated
  eureka,      ///< the last node that worked; after a failure, it begins again at the top of its list
  nacos_http,  ///< a random node, then the following ones
  nacos_grpc,  ///< the node of its connection, then the following ones
  proxied,     ///< a proxy picks a random node now and then; it does not retry, and does not notice a lost node
};

/// The word that stands before "client".
std::string_view to_string(Manner manner);

enum class Response : std::uint8_t { served, served_isolated, failed };

/// Takes the requests of one client to the nodes, one at a time, with the retries and time limits of its manner.
class Route {
 public:
  /// Executes the request at a node. If that is paused, the client has already given up.
  using Ask = std::function<Response(std::size_t node)>;
  using Done = std::function<void(bool served)>;

  /// `order` has the nodes that the client knows.
  Route(Nodes& nodes, Host host, Manner manner, std::vector<std::size_t> order, Random random);

  void send(Ask ask, Done done);
  /// Forgets the request that is under way.
  void abandon() { ++request_; }
  /// Closes all connections, and forgets which nodes have failed.
  void reset();
  /// Closes all connections, as a pool does with idle ones.
  void close_all();

  /// The number of the connection to a node. It changes after each failure.
  std::uint64_t connection(std::size_t node);
  std::optional<std::size_t> current() const { return current_; }

  /// Whether the nodes see the host's own address. They then watch its connections with TCP's keep-alive.
  bool is_direct = false;

 private:
  struct KeptAlive {
    std::size_t node = 0;
    std::uint64_t boot = 0, connection = 0;
    Time answered{0};
    bool is_silent = false;
  };
  void keep_alive(KeptAlive kept);

  struct Known {
    std::uint64_t connection = 0;
    unsigned failures = 0;  ///< in a row
    Time avoided_until{0};
  };

  std::vector<std::size_t> candidates();
  std::vector<std::size_t> eureka_candidates();
  Time time_limit(std::size_t node) const;
  bool avoids(std::size_t node) const { return known_[node].avoided_until > nodes_.now(); }
  void try_next();
  void attempt(std::size_t node, Time deadline);
  void conclude(std::size_t node, Response response);
  void finish();
  void close(std::size_t node);

  Nodes& nodes_;
  Host host_;
  Manner manner_;
  std::vector<std::size_t> order_;
  Random random_;
  std::vector<Known> known_;
  std::optional<std::size_t> current_;  ///< the node that served last, unless one has failed since
  std::size_t last_ = 0;                ///< the place in `order_` of the node that served last
  Time proxy_picks_at_{0};

  std::uint64_t request_ = 0;
  Ask ask_;
  Done done_;
  std::vector<std::size_t> untried_;
  bool served_ = false;
};

}  // namespace muster::sim::callers
