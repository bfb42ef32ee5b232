#include "client/sync/program/port_trials.hpp"

#include <algorithm>
#include <chrono>
#include <exception>
#include <iterator>
#include <span>
#include <string>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "client/sync/log.hpp"

namespace muster::sync {
namespace {

constexpr std::size_t trials_at_once = 500;  // half of the usual limit of file descriptors
constexpr std::chrono::seconds trial_timeout{2};

bool shows_closed_port(const boost::system::error_code& error) {
  namespace errors = boost::asio::error;
  return error == errors::connection_refused || error == errors::timed_out || error == errors::host_unreachable ||
         error == errors::network_unreachable;
}

/// Tries all at once. Adds those that accept to `open`, and returns those that have failed.
std::vector<CopyAddress> with_closed_port(std::span<const CopyAddress> copies, std::vector<CopyAddress>& open) {
  boost::asio::io_context loop(1);
  std::vector<boost::system::error_code> results(copies.size(), boost::asio::error::timed_out);
  std::vector<boost::asio::ip::tcp::socket> sockets;
  sockets.reserve(copies.size());
  for (std::size_t at = 0; at < copies.size(); ++at) {
    boost::system::error_code& result = results[at];
    boost::system::error_code invalid;
    const auto address = boost::asio::ip::make_address(copies[at].ip, invalid);
    if (invalid) {
      result = invalid;
      continue;
    }
    auto& socket = sockets.emplace_back(loop);
    socket.async_connect({address, copies[at].port}, [&result, &socket](const boost::system::error_code& error) {
      result = error;
      boost::system::error_code ignored;
      socket.close(ignored);  // NOLINT(bugprone-unused-return-value): it is the same code
    });
  }
  loop.run_for(trial_timeout);
  std::vector<CopyAddress> failed;
  for (std::size_t at = 0; at < copies.size(); ++at) {
    if (!results[at]) open.push_back(copies[at]);
    if (shows_closed_port(results[at])) failed.push_back(copies[at]);
  }
  return failed;
}

/// Moves all copies but those of one service.
void move_others(std::vector<CopyAddress>& from, std::vector<CopyAddress>& to, const std::string& service) {
  const auto is_other = [&](const CopyAddress& copy) { return copy.service != service; };
  std::ranges::copy_if(from, std::back_inserter(to), is_other);
  std::erase_if(from, is_other);
}

}  // namespace

PortTrials::PortTrials(std::vector<CopyAddress> copies)
    : thread_([this, all = std::move(copies)](const std::stop_token& stop) {
        try {
          run(all, stop);
        } catch (const std::exception& error) {
          log_warning(std::string("cannot try the ports of the copies: ") + error.what());
        }
        has_ended_ = true;
      }) {}

void PortTrials::run(const std::vector<CopyAddress>& copies, const std::stop_token& stop) {
  TriedPorts tried;
  for (std::span rest(copies); !rest.empty() && !stop.stop_requested();) {
    const auto batch = rest.first(std::min(trials_at_once, rest.size()));
    rest = rest.subspan(batch.size());
    const std::vector<CopyAddress> failed_once = with_closed_port(batch, tried.open);
    if (stop.stop_requested()) return;
    std::ranges::move(with_closed_port(failed_once, tried.open), std::back_inserter(tried.failed));
    const std::string unfinished = rest.empty() ? std::string() : rest.front().service;
    const std::lock_guard lock(mutex_);
    move_others(tried.open, results_.open, unfinished);
    move_others(tried.failed, results_.failed, unfinished);
  }
}

TriedPorts PortTrials::take_results() {
  const std::lock_guard lock(mutex_);
  return std::exchange(results_, {});
}

}  // namespace muster::sync
