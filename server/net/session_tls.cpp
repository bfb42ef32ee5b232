#include <sys/socket.h>

#include <utility>

#include "server/net/session.hpp"
#include "server/net/tls/tls_stream.hpp"

// How a session of a server with TLS begins.
namespace muster::net {

/// Looks at the first byte. Returns false if it has not arrived, or if the client uses plain HTTP.
bool Session::wants_tls() {
  constexpr char handshake_record = 22;
  char first = 0;
  if (!readable_ || ::recv(stream_->descriptor(), &first, 1, MSG_PEEK) != 1) {
    if (ended_) close();
    return false;
  }
  if (first != handshake_record) {
    enter(Phase::idle);
    return false;
  }
  return true;
}

/// Asks for a turn for the next step of the handshake.
void Session::shake_hands() {
  const bool begun = connection().secure;
  if (!begun) {
    if (!wants_tls()) return;
    if (ended_) return close();  // it can never finish, so its hello is not worth an answer
    // The wait is not the client's fault. The time-out for headers begins again with its first turn.
    deadline_ = no_deadline;
    handshake_network_ = HandshakeTurns::network_key(network_, caller().address);
  }
  if (is_abandoned()) return close();
  // The costly step is done, and would be wasted if the client gave up now.
  const bool nearly_done = begun && server_->precedence->behind() && static_cast<TlsStream&>(*stream_).has_sent_key();
  if (reserved_ || nearly_done) return on_turn();
  if (!HandshakeTurns::Hook::is_linked()) last_active_ = server_->clock.now();
  server_->handshakes->add(*this, handshake_network_, begun);
}

bool Session::handshake_waits_too_long() const {
  return phase_ == Phase::handshake && HandshakeTurns::Hook::is_linked() &&
         has_waited_too_long(server_->clock, last_active_);
}

void Session::on_turn() {
  if (phase_ != Phase::handshake || is_lent()) return;
  const SessionPtr self(this);
  look_for_end();
  if (is_abandoned()) return close();
  if (!connection().secure) {
    if (!server_->tls) return close();
    stream_ = std::make_unique<TlsStream>(*server_->tls, std::move(stream_));
    connection().secure = true;
    enter(Phase::handshake);
  }
  auto& tls = static_cast<TlsStream&>(*stream_);
  if (port_->service) tls.offer_http2();
  if (!server_->workers.has_room()) {
    after_handshake_step(tls.handshake());
    return read_input();
  }
  lend([&tls] { return tls.handshake(); },
       [this](const TlsStream::Step& step) {
         after_handshake_step(step);
         if (phase_ == Phase::idle) ask_for_event();  // the first request may have come with the handshake's end
       });
}

void Session::after_handshake_step(const TlsStream::Step& step) {
  const auto& tls = static_cast<const TlsStream&>(*stream_);
  switch (step.progress) {
    case TlsStream::Progress::wants_input:
    case TlsStream::Progress::wants_output:
      return;
    case TlsStream::Progress::failed:
      if (step.reason.empty()) return close();
      ++server_->stats.tls_failures;
      server_->report_tls("the TLS handshake with " + caller().address + " failed: " + step.reason);
      return close();
    case TlsStream::Progress::done:
      ++server_->stats.tls_handshakes;
      on_trial_ = true;
      connection().certificate_names = tls.client_names();
      certificate_expiry_ = tls.certificate_expiry();
      readable_ = true;
      return enter(Phase::idle);
  }
}

/// The first admitted request shows that the handshake was not part of a flood.
void Session::note_admitted() {
  if (std::exchange(on_trial_, false) && is_open()) server_->handshakes->note_admitted(handshake_network_);
}

/// A client may end TLS, and wait for the server before it closes its socket.
bool Session::has_close_notify() {
  return connection().secure && static_cast<TlsStream&>(*stream_).at_end();
}

/// Responds with 403. After a 400, a client would stop trying to register. After a redirect, it would not notice that
/// it sends its token unencrypted.
void Session::refuse_plain() {
  server_->report_tls("refused plain HTTP from " + caller().address + "; its URL must begin with https://");
  fail(port_->refuse(403, "this port uses TLS: begin the URL with https://", "/"));
}

}  // namespace muster::net
