#include "tests/net/cluster.hpp"

#include "server/api/http/problem.hpp"
#include "tests/net/client.hpp"

namespace muster::test {

using std::chrono::milliseconds;

net::PeerOptions quick() {
  net::PeerOptions out;
  out.link.silence = milliseconds(20'000);  // Most tests send no beacons.
  out.alive = milliseconds(100);
  out.dial.delay_min = milliseconds(20);
  out.dial.delay_max = milliseconds(200);
  return out;
}

net::PeerIdentity identity(std::uint64_t node, std::uint64_t boot) {
  net::PeerIdentity out;
  out.origin = {node, boot};
  out.version = "1.2.3";
  out.secret = "known to all nodes";
  return out;
}

net::PeerIdentity open_identity(std::uint64_t node) {
  net::PeerIdentity out = identity(node);
  out.secret.clear();
  return out;
}

LinkedNode::LinkedNode(boost::asio::io_context& loop, net::PeerIdentity own, net::PeerOptions options,
                       std::uint16_t port, const std::string& address)
    : identity_(std::move(own)) {
  server_ = std::make_unique<net::Server>(loop, *this, api::refusal, net::Limits{}, [](const std::string&) {});
  server_->listen(address, port);
  if (identity_.address.empty())
    identity_.address = (address == "0.0.0.0" ? "" : address) + ":" + std::to_string(server_->port());
  peers_ = std::make_unique<net::Peers>(loop, identity_, options, *this);
  server_->set_upgrades(peers_.get());
}

LinkedNode::~LinkedNode() {
  server_->set_upgrades(nullptr);
  peers_.reset();
}

void LinkedNode::peer_up(const net::PeerInfo& peer) {
  up[peer.origin] = peer;
}

void LinkedNode::peer_down(model::Origin origin, net::EndCause cause, const std::string& reason) {
  up.erase(origin);
  last_end_cause = cause;
  downs.emplace_back(origin, reason);
}

void LinkedNode::on_message(model::Origin origin, std::string_view message) {
  received_bytes += message.size();
  if (keep_messages) messages[origin].emplace_back(message);
  if (received) received(origin, message);
}

void LinkedNode::on_flushed(model::Origin) {
  ++deliveries;
}

void LinkedNode::peer_refused(const std::string&, const std::string& reason) {
  refusals.push_back(reason);
}

void LinkedNode::handle(const api::Request&, api::Responder& responder) {
  responder.respond({});
}

bool run_until(boost::asio::io_context& loop, const std::function<bool()>& condition) {
  const auto end = std::chrono::steady_clock::now() + Client::patience;
  loop.restart();
  while (!condition()) {
    if (std::chrono::steady_clock::now() > end) return false;
    loop.run_one_for(milliseconds(100));
  }
  return true;
}

void run_for(boost::asio::io_context& loop, milliseconds span) {
  loop.restart();
  loop.run_for(span);
}

net::Message message(std::string text) {
  return std::make_shared<const std::string>(std::move(text));
}

}  // namespace muster::test
