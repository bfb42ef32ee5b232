#pragma once

#include <chrono>
#include <cstddef>
#include <utility>
#include <vector>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "proto/model/check.hpp"

namespace muster::net {

struct Dialed {
  model::CheckOutcome outcome = model::CheckOutcome::untried;
  std::size_t endpoint = 0;  ///< the index of the one that has this outcome
};

/// Connects `socket` to the first of the endpoints that accepts. Each gets a head start on the next, which ends early
/// if it fails, and is so short that all are tried before the deadline. An attempt goes on while later ones begin.
/// `socket` must outlive the call. Precondition: there is an endpoint.
boost::asio::awaitable<Dialed> dial_any(boost::asio::ip::tcp::socket& socket,
                                        std::vector<boost::asio::ip::tcp::endpoint> endpoints,
                                        std::chrono::steady_clock::time_point deadline);

}  // namespace muster::net
