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

/// HMAC-SHA256.
peer::Code keyed_digest(std::string_view key, std::string_view text);

/// The handshake by which two nodes check each other when they connect. Uses no socket, clock or random numbers.
///
///     both: Hello      the dialing side first
///     both: Proof      if both have a secret, after the other's hello; the dialing side first
///     both: Welcome    once the other side is accepted
///
/// A proof is an HMAC-SHA256 of the sender's role and both hellos, with the secret as key. The hellos contain both
/// nonces, both origins and the cluster. So a proof cannot be replayed, sent back to its sender, or used between other
/// nodes. With TLS, the proof also covers the channel binding, so it fails if somebody in between has ended the TLS
/// session. A stranger who dials gets no proof against which to test guesses of the secret.
///
/// The dialing side proves one secret. The other side may accept several, and proves the one that the caller has used.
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
  /// An end that was dialed accepts `other_secrets` too.
  Handshake(Role role, peer::Hello own, std::string secret, std::vector<std::string> other_secrets = {});

  /// Moves the details from this side's hello to its proof, which only a caller with the secret gets. Call it first.
  void withhold_details();

  /// Refuses the other side at its hello, before any proof, unless it turns out to be this process. Call it first.
  void bar(LinkRefusal refusal) { bar_ = std::move(refusal); }

  /// Binds the proofs to a TLS session. Call it before accept().
  void bind(std::string channel_binding) { channel_binding_ = std::move(channel_binding); }
  /// Returns the first greeting. Send it as soon as may_open() is true.
  const std::string& opening() const { return own_hello_; }
  /// A caller gets a hello only after it has named this cluster.
  bool may_open() const { return role_ == Role::dialed || other_.cluster == own_.cluster; }
  /// Processes a greeting from the other side. Returns the greeting to send next, if any. Check state() afterwards.
  std::optional<std::string> accept(std::string_view greeting);
  /// Returns the welcome to send. The state must be `verified`; it becomes `welcome` or `done`.
  std::string welcome();

  State state() const { return state_; }
  Role role() const { return role_; }
  /// The reason is a sentence for operators, in printable ASCII.
  const LinkRefusal& refusal() const { return refusal_; }
  const std::string& reason() const { return refusal_.reason; }
  /// The reason as the other side may read it.
  std::string_view reason_to_send() const;
  /// The secret of this link, from the state `verified` on.
  const std::string& secret() const { return secret_; }
  /// A key that is new for each link, and that only its two ends know if there is a secret. Valid as secret() is.
  peer::Code link_key() const { return code_of('k', secret_); }
  /// This side's hello, with its details.
  const peer::Hello& own() const { return own_; }
  /// The other side's hello, once received. If there is a secret, trust it only from the state `verified` on.
  const peer::Hello& other() const { return other_; }

 private:
  std::optional<std::string> receive_hello(const peer::Hello& hello, std::string_view bytes);
  void receive_proof(const peer::Proof& proof);
  void refuse(RefusalCause cause, std::string reason);
  peer::Code code_of(char purpose, std::string_view secret) const;
  std::string own_proof() const;

  const Role role_;
  const peer::Hello own_;
  std::string secret_;
  const std::vector<std::string> other_secrets_;
  std::optional<peer::Details> withheld_;
  std::optional<LinkRefusal> bar_;
  std::string channel_binding_;
  std::string own_hello_;    ///< as sent
  std::string other_hello_;  ///< as sent
  peer::Hello other_;
  State state_ = State::hello;
  bool welcomed_ = false;  ///< the other side's welcome has arrived, maybe before this side sent its own
  LinkRefusal refusal_;
};

}  // namespace muster::net
