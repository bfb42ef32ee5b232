#include "server/net/peers/link.hpp"

#include <algorithm>
#include <utility>

#include <boost/asio/post.hpp>

#include "proto/model/peer_address.hpp"
#include "server/net/io/endpoint.hpp"

namespace muster::net {
namespace {

// A peer that sends much must not delay the clients.
constexpr std::size_t items_per_turn = 64;
constexpr std::size_t bytes_per_turn = 256 * 1024;

}  // namespace

PeerLink::PeerLink(boost::asio::io_context& loop, const CoarseClock& clock, LinkOptions options, Owner& owner,
                   Handshake handshake)
    : loop_(loop), clock_(clock), options_(options), owner_(owner), handshake_(std::move(handshake)) {}

PeerLink::~PeerLink() {
  // After close(), the socket stays open until it has sent the reason.
  if (socket_ && state_ != State::ended) socket_->cut();
}

void PeerLink::dial(const Destination& to, bool tls) {
  remote_host_ = to.endpoint.address().to_string();
  remote_ = text_of(to.endpoint);
  deadline_ = clock_.deadline(options_.connect_timeout);
  socket_ = WebSocket::dial(loop_, *this, to, tls);
}

void PeerLink::accept(UpgradedConnection connection) {
  remote_ = remote_host_ = connection.caller;
  certificate_expiry_ = connection.certificate_expiry;
  connected_ = true;
  deadline_ = clock_.deadline(std::min(options_.accepted_greet_timeout, options_.greet_timeout));
  socket_ = WebSocket::accept(loop_, *this, std::move(connection));
}

void PeerLink::on_opened() {
  state_ = State::greeting;
  handshake_.bind(socket_->channel_binding());
  socket_->limit(item_head_bytes + peer::greeting_bytes_max);
  send_hello_when_due();
  socket_->read();
}

void PeerLink::send_hello_when_due() {
  if (!handshake_.may_open() || std::exchange(hello_sent_, true)) return;
  out_.add_greeting(handshake_.opening());
  flush();
}

void PeerLink::on_bytes(std::size_t bytes) {
  last_received_ = clock_.now();
  counts_.bytes_in += bytes;
}

void PeerLink::on_message(std::string_view message) {
  counts_.bytes_in += frame_bytes(message.size(), !dialed()) - message.size();
  in_ = ItemReader(message, item_bytes_max);
  deliver();
}

void PeerLink::deliver() {
  const auto self = shared_from_this();
  std::size_t bytes = 0;
  for (std::size_t items = 0; items < items_per_turn && bytes < bytes_per_turn; ++items) {
    if (state_ == State::ended) return;
    if (in_.at_end()) return socket_->read();
    const auto item = in_.next();
    if (!item) {
      const auto kind = up() ? Ending::Kind::lost : Ending::Kind::refused;
      return end({kind, "it sent a malformed message: its lengths are wrong", RefusalCause::greeting}, true);
    }
    bytes += item->size();
    ++counts_.messages_in;
    if (up()) {
      owner_.link_received(*this, *item);
      if (refusal_)
        return end({Ending::Kind::refused, *refusal_, RefusalCause::message, EndCause::message_refused}, true);
    } else {
      greet(*item);
    }
  }
  if (state_ != State::ended) boost::asio::post(loop_, [self] { self->deliver(); });
}

void PeerLink::greet(std::string_view greeting) {
  auto answer = handshake_.accept(greeting);
  send_hello_when_due();
  if (answer) out_.add_greeting(*std::move(answer));
  if (handshake_.state() == Handshake::State::verified) {
    flush();  // With this proof, the other side knows which node it has reached, even if it is refused now.
    if (const auto refusal = owner_.link_verified(*this))
      return end({Ending::Kind::refused, refusal->reason, refusal->cause, refusal->end_cause}, true);
    out_.add_greeting(handshake_.welcome());
  }
  flush();
  check_greeting();
}

void PeerLink::check_greeting() {
  switch (handshake_.state()) {
    case Handshake::State::hello:
    case Handshake::State::proof:
    case Handshake::State::verified:
    case Handshake::State::welcome:
      return;
    case Handshake::State::refused:
      return end(
          {Ending::Kind::refused, handshake_.reason(), handshake_.refusal().cause, handshake_.refusal().end_cause},
          true);
    case Handshake::State::ourselves:
      return end({Ending::Kind::ourselves, handshake_.reason()}, true);
    case Handshake::State::done:
      state_ = State::up;
      since_ = clock_.now();
      socket_->limit(item_head_bytes + item_bytes_max);
      return owner_.link_up(*this);
  }
}

bool PeerLink::fits(std::size_t bytes) {
  if (!up() || finishing_) return false;
  const char* reason = nullptr;
  if (bytes > item_bytes_max) reason = "a message is larger than nodes accept";
  if (out_.bytes() + bytes + item_head_bytes > options_.queue_bytes) reason = "it reads too slowly: its queue is full";
  if (!reason) return true;
  // The owner is calling send() at this moment, so link_ended() is called later.
  state_ = State::ended;
  socket_->cut();
  boost::asio::post(loop_, [self = shared_from_this(), reason] {
    if (!self->abandoned_) self->owner_.link_ended(*self, {Ending::Kind::lost, reason});
  });
  return false;
}

std::optional<std::uint64_t> PeerLink::send(Message message) {
  if (!fits(message->size())) return std::nullopt;
  out_.add(std::move(message));
  flush_later();
  return ++sent_;
}

/// All messages of one turn of the loop are sent in one batch.
void PeerLink::flush_later() {
  if (writing_bytes_ > 0 || std::exchange(flush_due_, true)) return;
  boost::asio::post(loop_, [self = shared_from_this()] {
    self->flush_due_ = false;
    self->flush();
  });
}

void PeerLink::flush() {
  if (writing_bytes_ > 0 || out_.empty() || state_ == State::ended || state_ == State::opening) return;
  const Outgoing::Batch batch = out_.next();
  writing_bytes_ = batch.first.size() + batch.second.size();
  socket_->write(batch.first, batch.second, batch.keep);
}

void PeerLink::on_wrote() {
  const auto self = shared_from_this();
  counts_.bytes_out += frame_bytes(std::exchange(writing_bytes_, 0), dialed());
  const std::size_t messages = out_.flushed();
  flushed_ += messages;
  counts_.messages_out += messages;
  if (finishing_ && out_.empty()) return end(*finishing_, true);
  flush();
  if (messages > 0 && up()) owner_.link_flushed(*this);
}

void PeerLink::on_failed(const std::string& reason, bool reported, EndCause cause) {
  const auto self = shared_from_this();
  auto kind = reported ? Ending::Kind::refused : Ending::Kind::unavailable;
  if (up()) kind = Ending::Kind::lost;
  end({kind, reason, RefusalCause::other_side, cause}, false);
}

void PeerLink::end(const Ending& ending, bool notify) {
  const auto self = shared_from_this();
  if (state_ == State::ended) return;
  state_ = State::ended;
  if (notify) {
    socket_->close(handshake_.state() == Handshake::State::refused ? handshake_.reason_to_send()
                                                                   : std::string_view(ending.reason));
  } else {
    socket_->cut();
  }
  owner_.link_ended(*this, ending);
}

void PeerLink::check() {
  switch (state_) {
    case State::opening:
      if (!connected_ && socket_->connected()) {
        connected_ = true;
        deadline_ = clock_.deadline(options_.greet_timeout);
      }
      [[fallthrough]];
    case State::greeting:
      if (deadline_ >= clock_.now()) return;
      return end({Ending::Kind::unavailable,
                  connected_ ? "it did not complete the handshake in time" : "connecting took too long",
                  RefusalCause::greeting},
                 connected_);
    case State::up:
      if (clock_.wall_time() >= certificate_expiry_)
        return end({Ending::Kind::lost, "the client certificate of this link has expired"}, true);
      if (silent_for() > options_.silence + clock_.period())
        end({Ending::Kind::lost, "nothing has arrived from it for too long"}, true);
      return;
    case State::ended:
      return;
  }
}

void PeerLink::close(std::string_view reason) {
  abandoned_ = true;
  if (std::exchange(state_, State::ended) != State::ended && socket_) socket_->close(reason);
}

void PeerLink::finish(EndCause cause, std::string reason) {
  if (state_ == State::ended) return;
  Ending ending{.reason = std::move(reason), .end_cause = cause};
  if (!up() || (out_.empty() && writing_bytes_ == 0)) return end(ending, true);
  finishing_ = std::move(ending);
}

void PeerLink::refuse(std::string_view reason) {
  refusal_ = std::string(message_refused).append(reason);
}

void PeerLink::cut() {
  abandoned_ = true;
  state_ = State::ended;
  if (socket_) socket_->cut();
}

std::string PeerLink::address() const {
  const std::string& reported = other().address;
  return reported.starts_with(':') ? model::host_in_url(remote_host_) + reported : reported;
}

PeerLinkStatus PeerLink::status() const {
  PeerLinkStatus out;
  const peer::Hello& hello = other();
  out.origin = hello.origin;
  out.dialed = dialed();
  out.remote = remote_;
  out.address = address();
  out.url = hello.url;
  out.version = hello.version;
  out.capabilities = hello.capabilities;
  out.up = up_for();
  out.received_ago = silent_for();
  out.queue_bytes = out_.bytes();
  out.counts = counts_;
  return out;
}

std::uint64_t PeerLink::frame_bytes(std::size_t payload, bool masked) const {
  constexpr std::size_t short_max = 125;
  constexpr std::size_t medium_max = 65'535;
  const std::size_t head = payload <= short_max ? 2 : payload <= medium_max ? 4 : 10;
  return payload + head + (masked ? 4 : 0);
}

}  // namespace muster::net
