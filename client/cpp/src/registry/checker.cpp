#include "client/cpp/src/registry/checker.hpp"

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <iterator>
#include <list>
#include <utility>

#include "client/cpp/src/registry/transport.hpp"
#include "proto/http/client.hpp"

namespace muster::registry {

namespace {

using boost::asio::ip::tcp;

constexpr std::chrono::seconds period(1);
constexpr std::size_t checks_max = 100;  // at the same time
constexpr std::size_t names_max = 5;     // in one line of the log

std::set<std::string> without(const std::set<std::string>& all, const std::set<std::string>& some) {
  std::set<std::string> left;
  std::set_difference(all.begin(), all.end(), some.begin(), some.end(), std::inserter(left, left.end()));
  return left;
}

std::string names_of(const std::set<std::string>& ids) {
  std::string names;
  std::size_t shown = 0;
  for (const std::string& id : ids) {
    if (shown == names_max) return names + " and " + std::to_string(ids.size() - shown) + " more";
    names += (shown++ == 0 ? "" : ", ") + id;
  }
  return names;
}

}  // namespace

/// Connections that begin together.
struct Checker::Attempts {
  explicit Attempts(boost::asio::io_context& loop) : done(loop) {}
  Pause done;
  std::list<tcp::socket> sockets;
  std::size_t left = 0;
  std::set<std::string> silent;  ///< The ids of the endpoints that have not accepted a connection.
};

Checker::Checker(Engine& engine, std::function<Fronts()> fronts, std::function<void()> tick)
    : Task(engine.loop, engine.environment), engine_(engine), fronts_(std::move(fronts)), tick_(std::move(tick)) {}

boost::asio::awaitable<std::optional<Duration>> Checker::step() {
  if (tick_) tick_();
  for (const auto& front : fronts_()) {
    std::set<std::string> ejected;
    for (const auto& selection : front->selections()) {
      if (engine_.settings.check_ejected) co_await check(selection->balancer);
      for (std::string& id : selection->balancer.ejected(Time(environment_.now()))) ejected.insert(std::move(id));
    }
    compare(front->service, std::move(ejected));
  }
  co_return period;
}

boost::asio::awaitable<void> Checker::check(Balancer& balancer) {
  const auto attempts = connect(due(balancer));
  if (attempts->left == 0) co_return;
  const Stop::Waiting ends(stop_, [attempts] { attempts->done.wake(); });
  co_await attempts->done.wait(engine_.settings.connect_timeout);
  attempts->sockets.clear();
  if (!stop_.requested()) prolong(balancer, attempts->silent);
}

/// Returns the endpoints whose ejection ends before the next check would be complete.
std::vector<Endpoint> Checker::due(Balancer& balancer) const {
  std::vector<Endpoint> found;
  const auto keep = [&](const Endpoint& endpoint) {
    if (found.size() < checks_max) found.push_back(endpoint);
    return true;
  };
  balancer.check_ejected(keep, ahead(), Time(environment_.now()));
  return found;
}

void Checker::prolong(Balancer& balancer, const std::set<std::string>& silent) const {
  const auto works = [&](const Endpoint& endpoint) { return !silent.contains(endpoint.id); };
  balancer.check_ejected(works, ahead(), Time(environment_.now()));
}

std::chrono::milliseconds Checker::ahead() const {
  return period + 2 * engine_.settings.connect_timeout;
}

/// Begins to connect to all endpoints but those with a host name.
std::shared_ptr<Checker::Attempts> Checker::connect(const std::vector<Endpoint>& endpoints) {
  auto attempts = std::make_shared<Attempts>(loop_);
  for (const Endpoint& endpoint : endpoints) {
    boost::system::error_code error;
    const auto address = boost::asio::ip::make_address(endpoint.address, error);
    if (error) continue;
    const tcp::endpoint where(address, endpoint.port != 0 ? endpoint.port : endpoint.secure_port);
    tcp::socket& socket = attempts->sockets.emplace_back(loop_);
    if (http::open_socket(socket, where.protocol())) break;  // the program has too many open files
    ++attempts->left;
    attempts->silent.insert(endpoint.id);
    socket.async_connect(where, [attempts, id = endpoint.id](boost::system::error_code failed) {
      if (!failed) attempts->silent.erase(id);
      if (--attempts->left == 0) attempts->done.wake();
    });
  }
  return attempts;
}

/// Counts and logs what has changed. Lines that would be too many come later, together.
void Checker::compare(const std::string& service, std::set<std::string> ejected) {
  ejections_ += without(ejected, ejected_[service]).size();
  std::set<std::string>& reported = reported_[service];
  const std::set<std::string> added = without(ejected, reported);
  if (!added.empty() && lines_.allows(environment_.now())) {
    environment_.log("ejected from " + service + ", since calls failed: " + names_of(added));
    reported.insert(added.begin(), added.end());
  }
  const std::set<std::string> returned = without(reported, ejected);
  if (!returned.empty() && lines_.allows(environment_.now())) {
    environment_.log("no longer ejected from " + service + ": " + names_of(returned));
    reported = without(reported, returned);
  }
  ejected_[service] = std::move(ejected);
}

}  // namespace muster::registry
