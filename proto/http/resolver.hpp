#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address.hpp>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "proto/http/stop.hpp"

namespace muster::http {

/// Resolves host names. The functions of the C library cannot be interrupted, and may take many seconds. So each
/// look-up runs on a thread of its own, which nobody waits for at the end. A late result serves the next caller.
class Resolver {
 public:
  explicit Resolver(boost::asio::io_context& loop);
  ~Resolver();
  Resolver(const Resolver&) = delete;
  Resolver& operator=(const Resolver&) = delete;

  /// Returns at most four addresses: the newest result, once the look-up has ended or has run for `limit`. If there is
  /// an earlier result, waits only half as long.
  boost::asio::awaitable<std::vector<boost::asio::ip::address>> resolve(std::string host,
                                                                        std::chrono::nanoseconds limit, Stop& stop);
  /// Whether there is an earlier result.
  bool knows(const std::string& host) const { return known_.contains(host); }

 private:
  using Addresses = std::vector<boost::asio::ip::address>;
  struct Door;
  struct LookUp;
  void arrived(const std::string& host, const std::optional<Addresses>& found);

  boost::asio::io_context& loop_;
  std::shared_ptr<Door> door_;
  std::map<std::string, std::shared_ptr<LookUp>> running_;
  std::map<std::string, Addresses> known_;
};

}  // namespace muster::http
