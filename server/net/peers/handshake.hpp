#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "proto/peer/hello.hpp"
#include "server/net/peers/status.hpp"

namespace muster::net {

/// The handshake by which two nodes check each other when they connect. Uses no socket, clock or random numbers.
///
///     both: Hello      without waiting
///     both: Proof      if both have a secret, after the other's hello; the dialing side first
///     both: Welcome    once the other side is accepted
///
/// A proof is an HMAC-SHA256 of the sender's role and both hellos, with the secret as key. The hellos contain both
/// nonces, both origins and the cluster. So a proof cannot be replayed, sent back to its sender, or used between other
/// nodes. With TLS, the proof also covers the channel binding, so it fails if somebody in between has ended the TLS
/// session. A stranger who dials gets no proof against which to test guesses of the secret.
class Handshake {
 public:
  enum class Role : std::uint8_t { dialed, accepted };  ///< what this end did
  enum class State : std::uint8_t {
    hello,     ///< waiting for the other's hello
    proof,     ///< waiting for its proof
    verified,  ///< the other side passed all checks here: call welcome()
    welcome,   ///< waiting for its welcome
    done,
    refused,    ///< see reason()
    ourselves,  ///< the other end is this process itself
  };

  /// `own` is this side's hello, including its nonce. The constructor sets own.has_secret. `secret` may be empty.
  Handshake(Role role, peer::Hello own, std::string secret);

  /// Binds the proofs to a TLS session. Call it before accept().
  void bind(std::string channel_binding) { channel_binding_ = std::move(channel_binding); }
  /// Returns the first greeting. Send it at once, without waiting for the other side.
  const std::string& opening() const { return own_hello_; }
  /// Processes a greeting from the other side. Returns the greeting to send next, if any. Check state() afterwards.
  std::optional<std::string> accept(std::string_view greeting);
  /// Returns the welcome to send. The state must be `verified`; it becomes `welcome` or `done`.
  std::string welcome();

  State state() const { return state_; }
  Role role() const { return role_; }
  /// The reason is a sentence for the other side and for operators, in printable ASCII.
  const LinkRefusal& refusal() const { return refusal_; }
  const std::string& reason() const { return refusal_.reason; }
  /// The other side's hello, once received. If there is a secret, trust it only from the state `verified` on.
  const peer::Hello& other() const { return other_; }

 private:
  std::optional<std::string> receive_hello(const peer::Hello& hello, std::string_view bytes);
  void receive_proof(const peer::Proof& proof);
  void refuse(RefusalCause cause, std::string reason);
  peer::Code code_of(Role sender) const;

  const Role role_;
  const peer::Hello own_;
  const std::string secret_;
  std::string channel_binding_;
  std::string own_hello_;    ///< as sent
  std::string other_hello_;  ///< as sent
  peer::Hello other_;
  State state_ = State::hello;
  bool welcomed_ = false;  ///< the other side's welcome has arrived, maybe before this side sent its own
  LinkRefusal refusal_;
};

}  // namespace muster::net
