#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>

#include "proto/model/ip_address.hpp"

namespace muster::net {

/// Resolves the host names of checks, of which there may be thousands. The C library can take many seconds for one, and
/// cannot be interrupted. So a look-up waits in a queue for a thread of its own, and goes on when its caller gives up.
/// Its answer then serves the next caller. Belongs to `loop`, which must have stopped when this object is destroyed.
class HostNames {
 public:
  using Clock = std::chrono::steady_clock;
  using Addresses = std::vector<model::IpAddress>;
  static constexpr std::size_t addresses_max = 64;  ///< of one name

  explicit HostNames(boost::asio::io_context& loop);
  ~HostNames();
  HostNames(const HostNames&) = delete;
  HostNames& operator=(const HostNames&) = delete;

  /// Begins a look-up, or joins the one that is under way, and waits until that has ended or is as old as `patience`.
  /// An urgent one goes to the front of the queue. Returns false if the name service has not even been asked by then.
  boost::asio::awaitable<bool> refresh(std::string name, Clock::duration patience, bool is_urgent = false);
  /// The last answer, unless it arrived before `since`. A name service that does not respond changes no answer.
  Addresses addresses(const std::string& name, Clock::time_point since = Clock::time_point::min()) const;

 private:
  struct Mailbox;
  struct LookUp;
  struct Answer {
    Addresses addresses;
    Clock::time_point arrived;
  };

  void start_threads();
  void finish(const std::string& name, const std::optional<Addresses>& found);
  void forget_older_answers();

  boost::asio::io_context& loop_;
  std::shared_ptr<Mailbox> mailbox_;
  std::map<std::string, std::shared_ptr<LookUp>> under_way_;
  std::deque<std::string> queue_;  ///< those of `under_way_` that have no thread yet
  std::map<std::string, Answer> answers_;
};

}  // namespace muster::net
