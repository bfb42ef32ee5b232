#include "server/net/overload/handshake_turns.hpp"

#include <chrono>
#include <functional>
#include <utility>

#include <boost/asio/post.hpp>

namespace muster::net {
namespace {

constexpr std::chrono::milliseconds handshakes_turn{1};
/// An honest client needs up to three further steps. New handshakes keep a share, since a client that sends byte by
/// byte needs any number.
constexpr unsigned steps_per_new_handshake = 5;
/// Clients wait 2 s, and have spent a part of that in the kernel's queue.
constexpr std::chrono::seconds late_after{1};
constexpr unsigned steps_per_late_handshake = 16;
/// By then, the clients that wait 2 s have left.
constexpr std::chrono::milliseconds patient_after{2'500};
/// Beyond this number of networks, idle ones are forgotten. The limit of connections bounds the others.
constexpr std::size_t remembered_networks_max = 65'536;

template <typename Items>
auto& alternate_end(Items& items, unsigned& steps, unsigned steps_per_oldest) {
  return steps++ % steps_per_oldest == 0 ? items.front() : items.back();
}

}  // namespace

void HandshakeTurns::Queue::add(Waiting& waiting, std::uint64_t network, bool behind) {
  Network& place = networks_[network];
  if (behind && place.newcomer && place.waiting.empty()) place.unlink();
  if (!place.is_linked()) {
    place.id = network;
    newcomers_.push_back(place);
  } else if (std::exchange(place.idle, false)) {  // others keep their place, even if their clients gave up meanwhile
    place.unlink();
    ring_.push_back(place);
  }
  place.waiting.push_back(waiting);
  if (networks_.size() > remembered_networks_max && !idle_.empty()) forget_if_idle(idle_.front().id);
}

HandshakeTurns::Waiting* HandshakeTurns::Queue::take(unsigned steps_per_oldest) {
  while (!newcomers_.empty() || !ring_.empty()) {
    const bool from_ring = newcomers_.empty() || (ring_is_next_ && !ring_.empty());
    Network& network = from_ring ? ring_.front() : alternate_end(newcomers_, newcomer_steps_, steps_per_oldest);
    if (network.waiting.empty()) {  // its clients have left
      forget_if_idle(network.id);
      continue;
    }
    ring_is_next_ = !from_ring;
    Waiting& next = alternate_end(network.waiting, network.steps, steps_per_oldest);
    next.Hook::unlink();
    network.unlink();
    network.newcomer = false;
    network.idle = network.waiting.empty();
    (network.idle ? idle_ : ring_).push_back(network);
    return &next;
  }
  while (!idle_.empty()) forget_if_idle(idle_.front().id);
  return nullptr;
}

void HandshakeTurns::Queue::forget_if_idle(std::uint64_t network) {
  const auto place = networks_.find(network);
  if (place != networks_.end() && place->second.waiting.empty()) networks_.erase(place);
}

/// Loopback addresses count apart here: a local program needs no handshakes to take the processor from the node.
std::uint64_t HandshakeTurns::network_key(std::uint64_t network, std::string_view address) {
  return network != 0 ? network : std::hash<std::string_view>()(address);
}

void HandshakeTurns::note_admitted(std::uint64_t network) {
  new_.forget_if_idle(network);
  begun_.forget_if_idle(network);
  late_.forget_if_idle(network);
}

void HandshakeTurns::add(Waiting& waiting, std::uint64_t network, bool begun) {
  if (waiting.Hook::is_linked()) return;
  waiting.network_key_ = network;
  Queue& usual = begun ? begun_ : new_;
  (waiting.is_patient_ ? patient_ : usual).add(waiting, network, precedence_->behind());
  if (!begun) arrivals_.push_back(waiting);
  if (!std::exchange(running_, true)) post_turn();
}

void HandshakeTurns::post_turn() {
  boost::asio::post(loop_, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->take_turn();
  });
}

void HandshakeTurns::take_turn() {
  if (precedence_->sits_out(Work::handshakes)) return post_turn();
  const auto until = std::chrono::steady_clock::now() + handshakes_turn;
  while (Waiting* const next = take_next()) {
    next->ArrivalHook::unlink();
    next->on_turn();
    if (std::chrono::steady_clock::now() >= until) return post_turn();
  }
  running_ = false;
}

HandshakeTurns::Waiting* HandshakeTurns::take_next() {
  if (precedence_->behind()) find_patient();
  patient_is_next_ = !patient_is_next_;
  Waiting* next = patient_is_next_ ? patient_.take(/*steps_per_oldest=*/1) : nullptr;
  if (!next) next = take_impatient();
  return next ? next : patient_.take(/*steps_per_oldest=*/1);
}

void HandshakeTurns::find_patient() {
  const auto now = std::chrono::steady_clock::now();
  while (!arrivals_.empty() && now - arrivals_.front().connected_ >= patient_after) {
    Waiting& oldest = arrivals_.front();
    arrivals_.pop_front();
    oldest.Hook::unlink();
    oldest.is_patient_ = true;
    patient_.add(oldest, oldest.network_key_, /*behind=*/false);
  }
}

HandshakeTurns::Waiting* HandshakeTurns::take_impatient() {
  steps_ = (steps_ + 1) % steps_per_new_handshake;
  steps_since_late_ = (steps_since_late_ + 1) % steps_per_late_handshake;
  const unsigned steps_per_oldest = precedence_->behind() ? 8 : 2;
  Waiting* next = steps_since_late_ == 0 ? late_.take(steps_per_oldest) : nullptr;
  if (!next) next = take_in_time(steps_per_oldest);
  return next ? next : late_.take(steps_per_oldest);
}

/// Moves the late handshakes that it meets to their own queue.
HandshakeTurns::Waiting* HandshakeTurns::take_in_time(unsigned steps_per_oldest) {
  const auto now = std::chrono::steady_clock::now();
  for (Queue* const queue : {steps_ == 0 ? &new_ : &begun_, steps_ == 0 ? &begun_ : &new_}) {
    while (Waiting* const next = queue->take(steps_per_oldest)) {
      if (!precedence_->behind() || now - next->connected_ < late_after) return next;
      late_.add(*next, next->network_key_, true);
    }
  }
  return nullptr;
}

}  // namespace muster::net
