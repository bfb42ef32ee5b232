#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "server/net/checks/checker.hpp"

namespace muster::parts::consul {

/// Runs single TCP checks that belong to no instance. Call every member on the loop, which must outlive this object.
class PortTrials {
 public:
  using Done = std::function<void(const model::CheckResult&)>;
  /// Each needs a file descriptor. Further ones end at once as `untried`.
  static constexpr std::size_t running_max = 256;

  explicit PortTrials(boost::asio::io_context& loop) : loop_(loop) {}

  void run(const std::string& host, std::uint16_t port, const net::Checker::Networks& allow, Done done);

 private:
  boost::asio::io_context& loop_;
  std::map<std::uint64_t, Done> running_;
  std::uint64_t last_id_ = 0;
  std::optional<net::Checker> checker_;  ///< it has a thread, which most nodes never need
};

}  // namespace muster::parts::consul
