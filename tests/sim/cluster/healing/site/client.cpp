#include "tests/sim/cluster/healing/site/client.hpp"

#include <utility>

namespace muster::sim::healing {

void Client::send(Call call, Done done, Time timeout) {
  done_ = std::move(done);
  after(timeout, [this, request = ++requests_] {
    if (request == requests_ && done_) fail();
  });
  if (proxy_ != nullptr) {
    if (proxy_->balances) node_ = site_.any_node();
    if (site_.is_blocked(address_, node_)) return;
    if (proxy_->names_clients) call.headers.emplace_back("X-Forwarded-For", address_);
    socket_ = std::exchange(proxy_->idle[node_], nullptr);
  }
  if (!socket_ || !socket_->is_open()) {
    socket_ = std::make_shared<Socket>(site_, proxy_ != nullptr ? Proxy::address : address_, node_);
    unread_.clear();
  }
  socket_->on_reply = [this](Reply reply) { receive(std::move(reply)); };
  socket_->send(std::move(call));
}

void Client::post(Call call) {
  if (socket_) socket_->send(std::move(call));
}

void Client::after(Time delay, std::function<void()> action) {
  site_.after(delay, [this, cancels = cancels_, due = std::move(action)] {
    if (cancels == cancels_) site_.now() < paused_until_ ? after(paused_until_ - site_.now(), due) : due();
  });
}

void Client::cancel() {
  ++cancels_;
  if (std::exchange(done_, nullptr)) move_to(node_);
}

void Client::move_to(std::size_t node) {
  if (socket_) std::exchange(socket_, nullptr)->close();
  unread_.clear();
  node_ = node;
}

void Client::fail() {
  finish({});
}

void Client::receive(Reply reply) {
  if (site_.now() < deaf_until_) reply = {};
  unread_.push_back(std::move(reply));
  after(0s, [this] {
    while (!unread_.empty()) {
      const Reply next = std::move(unread_.front());
      unread_.pop_front();
      if (done_ || on_stream) next.is_part ? on_stream(next) : finish(next);
    }
  });
}

void Client::finish(const Reply& reply) {
  if (reply.failed()) {
    do move_to((node_ + 1) % site_.cluster().size());
    while (site_.cluster().left(node_));
  } else if (proxy_ != nullptr) {
    socket_->on_reply = nullptr;
    socket_.swap(proxy_->idle[node_]);
    move_to(node_);
  }
  if (const Done done = done_ ? std::exchange(done_, nullptr) : on_stream) done(reply);
}

}  // namespace muster::sim::healing
