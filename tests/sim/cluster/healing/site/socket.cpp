#include "tests/sim/cluster/healing/site/socket.hpp"

#include <utility>

namespace muster::sim::healing {

void Socket::send(Call call) {
  requests_.push_back(std::move(call));
  carry_after(1ms);
}

void Socket::close() {
  is_open_ = false;
  requests_.clear();
  if (number_ != 0) carry_after(1ms);
}

void Socket::queue(Reply reply) {
  if (!is_open_) return;
  replies_.push_back(std::move(reply));
  carry_after(1ms);
}

void Socket::carry_after(Time delay) {
  if (!std::exchange(is_carrying_, true)) site_.after(delay, [self = shared_from_this()] { self->carry(); });
}

void Socket::carry() {
  is_carrying_ = false;
  if (!is_open_ && daemon_.expired()) return;
  const Machine& machine = site_.cluster().machine(node_);
  if (site_.is_blocked(address_, node_) || (machine.alive() && !machine.answers())) return carry_after(300ms);
  if (replies_.empty()) return carry_requests();
  for (; !replies_.empty(); replies_.pop_front()) {
    if (!is_open_) continue;
    is_open_ = !replies_.front().closes;
    if (const auto receive = on_reply) receive(std::move(replies_.front()));
  }
  if (!requests_.empty() || !is_open_) carry_after(1ms);
}

void Socket::carry_requests() {
  if (number_ == 0 && site_.daemon(node_)) {
    daemon_ = site_.daemon(node_);
    number_ = site_.daemon(node_)->accept(address_, std::bind_front(&Socket::queue, shared_from_this()));
  }
  const auto daemon = daemon_.lock();
  if (!daemon) return queue({.closes = true});
  if (!is_open_) return daemon->close(number_);
  for (; !requests_.empty(); requests_.pop_front()) daemon->receive(number_, requests_.front());
}

}  // namespace muster::sim::healing
