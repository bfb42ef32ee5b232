#include "tests/sim/cluster/callers/route.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace muster::sim::callers {
namespace {

constexpr std::size_t attempts_max = 3;  ///< of muster's and Eureka's clients
constexpr Time retransmission = 250ms;
constexpr Time quarantine = 1s, quarantine_max = 60s;
constexpr Time proxy_keeps_node = 20s;

}  // namespace

std::string_view to_string(Manner manner) {
  constexpr std::array words{"muster's", "Eureka's", "Nacos's HTTP", "Nacos's gRPC", "proxied"};
  return words.at(static_cast<std::size_t>(manner));
}

Route::Route(Nodes& nodes, Host host, Manner manner, std::vector<std::size_t> order, Random random)
    : nodes_(nodes), host_(host), manner_(manner), order_(std::move(order)), random_(random), known_(nodes.size()) {}

void Route::send(Ask ask, Done done) {
  ++request_;
  ask_ = std::move(ask);
  done_ = std::move(done);
  served_ = false;
  untried_ = candidates();
  try_next();
}

void Route::reset() {
  abandon();
  close_all();
  known_.assign(known_.size(), {});
  current_.reset();
}

void Route::close_all() {
  for (const std::size_t node : order_) close(node);
}

std::uint64_t Route::connection(std::size_t node) {
  if (known_[node].connection != 0) return known_[node].connection;
  known_[node].connection = nodes_.new_connection();
  if (is_direct) keep_alive({node, nodes_.machine(node).origin().boot, known_[node].connection, nodes_.now()});
  return known_[node].connection;
}

/// The node does not learn that a client has closed the connection behind a cut.
void Route::keep_alive(KeptAlive kept) {
  nodes_.schedule().after(500ms, [this, kept]() mutable {
    Machine& machine = nodes_.machine(kept.node);
    const bool is_open = nodes_.path(host_, Nodes::host(kept.node)) == Path::open;
    if (!machine.alive() || machine.origin().boot != kept.boot || nodes_.now() - kept.answered > 60s) return;
    if (is_open && known_[kept.node].connection != kept.connection) return;
    if (is_open && nodes_.now() - kept.answered >= 2s) kept.answered = nodes_.now();
    const bool is_silent = nodes_.now() - kept.answered >= 3400ms;
    if (machine.answers() && std::exchange(kept.is_silent, is_silent) != is_silent)
      machine.deliver(core::HostSilence{host_.address(), is_silent});
    keep_alive(kept);
  });
}

std::vector<std::size_t> Route::candidates() {
  if (manner_ == Manner::eureka) return eureka_candidates();
  if (manner_ == Manner::proxied) {
    if (nodes_.now() >= proxy_picks_at_) {
      last_ = random_.below(order_.size());
      proxy_picks_at_ = nodes_.now() + proxy_keeps_node;
    }
    return {order_[last_]};
  }
  std::vector<std::size_t> out = order_;
  if (manner_ == Manner::muster) {
    std::stable_partition(out.begin(), out.end(), [this](std::size_t node) { return !avoids(node); });
    out.resize(std::min(out.size(), attempts_max));
  } else {
    const std::size_t first = manner_ == Manner::nacos_http ? random_.below(out.size()) : last_;
    std::rotate(out.begin(), out.begin() + static_cast<std::ptrdiff_t>(first), out.end());
  }
  return out;
}

/// Netflix's client skips the nodes that have failed, until about two thirds of them have.
std::vector<std::size_t> Route::eureka_candidates() {
  const auto has_failed = [this](std::size_t node) { return known_[node].failures > 0; };
  if (static_cast<std::size_t>(std::ranges::count_if(order_, has_failed)) >= order_.size() * 66 / 100)
    for (Known& known : known_) known.failures = 0;
  std::vector<std::size_t> out;
  if (current_) out.push_back(*current_);
  for (const std::size_t node : order_)
    if (!has_failed(node) && out.size() < attempts_max) out.push_back(node);
  return out;
}

/// The defaults of the real clients. Eureka's has one limit to read and another to connect.
Time Route::time_limit(std::size_t node) const {
  if (manner_ == Manner::muster) return Time{2s} / static_cast<int>(std::min(order_.size(), attempts_max));
  if (manner_ == Manner::eureka) return current_ == node ? 8s : 5s;
  return 3s;
}

void Route::try_next() {
  if (untried_.empty() || (served_ && avoids(untried_.front()))) return finish();
  const std::size_t node = untried_.front();
  untried_.erase(untried_.begin());
  attempt(node, nodes_.now() + time_limit(node));
}

void Route::attempt(std::size_t node, Time deadline) {
  const Path path = nodes_.path(host_, Nodes::host(node));
  const Machine& machine = nodes_.machine(node);
  if (path == Path::rejected || (path == Path::open && !machine.alive())) return conclude(node, Response::failed);
  const bool late = nodes_.now() >= deadline;
  if (path == Path::open && (machine.answers() || late)) return conclude(node, ask_(node));
  if (late) return conclude(node, Response::failed);
  nodes_.schedule().at(std::min(deadline, nodes_.now() + retransmission), [this, node, deadline, request = request_] {
    if (request == request_) attempt(node, deadline);
  });
}

void Route::conclude(std::size_t node, Response response) {
  Known& known = known_[node];
  if (response == Response::failed) {
    close(node);
    known.avoided_until = nodes_.now() + std::min(quarantine_max, quarantine * (1 << std::min(known.failures, 6u)));
    // Netflix's client does not note the failure of the node that it has kept from an earlier request.
    if (!std::exchange(current_, std::nullopt) || manner_ != Manner::eureka) ++known.failures;
    return try_next();
  }
  served_ = true;
  current_ = node;
  last_ = static_cast<std::size_t>(std::ranges::find(order_, node) - order_.begin());
  known.failures = 0;
  if (response == Response::served) return finish();
  known.avoided_until = nodes_.now() + quarantine;
  try_next();
}

void Route::finish() {
  const Done done = std::move(done_);
  done(served_);
}

void Route::close(std::size_t node) {
  const std::uint64_t connection = std::exchange(known_[node].connection, 0);
  if (connection != 0 && nodes_.path(host_, Nodes::host(node)) == Path::open)
    nodes_.machine(node).deliver(core::ConnectionClosed{connection});
}

}  // namespace muster::sim::callers
