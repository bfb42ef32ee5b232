#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <boost/asio/io_context.hpp>

#include "proto/peer/message.hpp"

namespace muster::net {

/// Connects to ports, to learn whether anybody listens there. It sends nothing. Call every member on the loop.
class Prober {
 public:
  using Done = std::function<void(std::optional<peer::ProbeResult>)>;

  /// `loop` must outlive this object.
  explicit Prober(boost::asio::io_context& loop);
  ~Prober();
  Prober(const Prober&) = delete;
  Prober& operator=(const Prober&) = delete;

  /// Calls `done` later with the result, unless this object is destroyed before. If this host itself lacks something,
  /// such as file descriptors, there is no result. A connection that is closed at once gives `if_closed`.
  void probe(const std::string& address, std::uint16_t port, Done done,
             peer::ProbeResult if_closed = peer::ProbeResult::unknown);

 private:
  class Attempt;
  struct Shared;

  boost::asio::io_context& loop_;
  std::shared_ptr<Shared> shared_;
};

}  // namespace muster::net
