#include "server/net/checks/dial.hpp"

#include <algorithm>
#include <memory>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "server/net/io/descriptors.hpp"

namespace muster::net {
namespace {

using boost::asio::ip::tcp;
using model::CheckOutcome;

/// TCP repeats a lost SYN after a second. One such loss should not move an instance to another address.
constexpr std::chrono::steady_clock::duration head_start_max = std::chrono::milliseconds(1500);

CheckOutcome outcome_of_connect(const tcp::socket& socket, const tcp::endpoint& to, boost::system::error_code error) {
  if (is_lack_of_this_host(error)) return CheckOutcome::untried;
  if (error) return error == boost::asio::error::connection_refused ? CheckOutcome::refused : CheckOutcome::no_route;
  // If nobody listens on a port of this host, the kernel may pick that port, and connect the socket to itself.
  return socket.local_endpoint(error) == to ? CheckOutcome::refused : CheckOutcome::passed;
}

/// The attempts of one call. Those that are still open end with this object.
struct DialAttempts : std::enable_shared_from_this<DialAttempts> {
  DialAttempts(const tcp::socket::executor_type& executor, std::size_t count) : wake(executor) {
    sockets.reserve(count);  // a socket must not move while it connects
  }

  void begin(const tcp::endpoint& to) {
    tcp::socket& socket = sockets.emplace_back(wake.get_executor());
    boost::system::error_code not_opened;
    socket.open(to.protocol(), not_opened);
    if (not_opened || is_among_last_descriptors(socket.native_handle())) {
      socket.close(not_opened);
      return outcomes.push_back(CheckOutcome::untried);
    }
    socket.async_connect(to, [weak = weak_from_this(), index = outcomes.size(), to](boost::system::error_code error) {
      const auto self = weak.lock();
      if (!self) return;
      self->outcomes[index] = outcome_of_connect(self->sockets[index], to, error);
      self->wake.cancel();
    });
    outcomes.push_back(CheckOutcome::timed_out);
  }

  bool has(CheckOutcome outcome) const { return std::ranges::count(outcomes, outcome) > 0; }

  /// A refusal at another address does not disprove that only a firewall hides the first.
  Dialed best() const {
    if (!has(CheckOutcome::passed) && outcomes.front() == CheckOutcome::timed_out) return {outcomes.front(), 0};
    const auto lowest = std::ranges::min_element(outcomes);
    return {*lowest, static_cast<std::size_t>(lowest - outcomes.begin())};
  }

  boost::asio::steady_timer wake;
  std::vector<tcp::socket> sockets;
  std::vector<CheckOutcome> outcomes;  ///< `timed_out` while the attempt is open
};

}  // namespace

boost::asio::awaitable<Dialed> dial_any(tcp::socket& socket, std::vector<tcp::endpoint> endpoints,
                                        std::chrono::steady_clock::time_point deadline) {
  using std::chrono::steady_clock;
  const auto attempts = std::make_shared<DialAttempts>(socket.get_executor(), endpoints.size());
  const steady_clock::duration share = (deadline - steady_clock::now()) / std::ssize(endpoints);
  for (std::size_t next = 0; next < endpoints.size() && !attempts->has(CheckOutcome::passed); ++next) {
    attempts->begin(endpoints[next]);
    const bool is_last = next + 1 == endpoints.size();
    attempts->wake.expires_at(is_last ? deadline : steady_clock::now() + std::min(share, head_start_max));
    while (!attempts->has(CheckOutcome::passed) &&
           (is_last ? attempts->has(CheckOutcome::timed_out) : attempts->outcomes[next] == CheckOutcome::timed_out)) {
      const auto [woken] = co_await attempts->wake.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
      if (!woken) break;
    }
  }
  const Dialed out = attempts->best();
  if (out.outcome == CheckOutcome::passed) socket = std::move(attempts->sockets[out.endpoint]);
  co_return out;
}

}  // namespace muster::net
