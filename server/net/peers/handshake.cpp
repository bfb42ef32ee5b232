#include "server/net/peers/handshake.hpp"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <cstdlib>
#include <exception>
#include <utility>

namespace muster::net {
namespace {

/// Quotes text from the other side for use in a sentence: shortens it and replaces unprintable characters.
std::string shown(std::string_view text) {
  constexpr std::size_t longest = 32;
  std::string out = "\"";
  for (const char c : text.substr(0, longest)) out += c >= 0x20 && c < 0x7f && c != '"' ? c : '?';
  if (text.size() > longest) out += "...";
  return out + "\"";
}

void append_sized(std::string& to, std::string_view bytes) {
  for (unsigned shift = 0; shift < 32; shift += 8) to += static_cast<char>((bytes.size() >> shift) & 0xff);
  to += bytes;
}

peer::Hello with_secret(peer::Hello hello, bool has_secret) {
  hello.has_secret = has_secret;
  return hello;
}

}  // namespace

peer::Code keyed_digest(std::string_view key, std::string_view text) {
  peer::Code out{};
  unsigned size = 0;
  const auto* made = ::HMAC(::EVP_sha256(), key.data(), static_cast<int>(key.size()),
                            reinterpret_cast<const unsigned char*>(text.data()), text.size(), out.data(), &size);
  if (!made || size != out.size()) std::terminate();  // Most likely out of memory. A proof of zeros would be unsafe.
  return out;
}

Handshake::Handshake(Role role, peer::Hello own, std::string secret, std::vector<std::string> other_secrets)
    : role_(role),
      own_(with_secret(std::move(own), !secret.empty())),
      secret_(std::move(secret)),
      other_secrets_(role == Role::accepted ? std::move(other_secrets) : std::vector<std::string>()),
      own_hello_(peer::write_greeting(own_)) {}

void Handshake::withhold_details() {
  peer::Hello hello = own_;
  peer::swap_details(hello, withheld_.emplace());
  own_hello_ = peer::write_greeting(hello);
}

std::string_view Handshake::reason_to_send() const {
  if (refusal_.cause == RefusalCause::cluster && role_ == Role::accepted) return "its cluster.id differs";
  return refusal_.reason;
}

void Handshake::refuse(RefusalCause cause, std::string reason) {
  refusal_ = {cause, std::move(reason), cause == RefusalCause::secret ? EndCause::secret_refused : EndCause::other};
  state_ = State::refused;
}

std::optional<std::string> Handshake::accept(std::string_view greeting) {
  const auto read = peer::read_greeting(greeting);
  if (const auto* wrong = std::get_if<std::string>(&read)) {
    refuse(RefusalCause::greeting, *wrong);
    return std::nullopt;
  }
  const auto& received = std::get<peer::Greeting>(read);
  if (const auto* hello = std::get_if<peer::Hello>(&received); hello && state_ == State::hello)
    return receive_hello(*hello, greeting);
  if (const auto* proof = std::get_if<peer::Proof>(&received); proof && state_ == State::proof) {
    receive_proof(*proof);
    if (state_ == State::verified && role_ == Role::accepted) return own_proof();
    return std::nullopt;
  }
  const bool welcome = std::holds_alternative<peer::Welcome>(received);
  if (welcome && !welcomed_ && (state_ == State::verified || state_ == State::welcome)) {
    welcomed_ = true;
    if (state_ == State::welcome) state_ = State::done;
    return std::nullopt;
  }
  if (state_ == State::proof)
    refuse(RefusalCause::secret, "the proof that it knows cluster.secret is missing");
  else
    refuse(RefusalCause::greeting, "a greeting came out of order");
  return std::nullopt;
}

std::optional<std::string> Handshake::receive_hello(const peer::Hello& hello, std::string_view bytes) {
  if (hello.protocol != peer::protocol_version) {
    refuse(RefusalCause::protocol, "protocol " + std::to_string(hello.protocol) + " is not supported here, only " +
                                       std::to_string(peer::protocol_version));
    return std::nullopt;
  }
  other_ = hello;
  if (hello.origin == own_.origin) {
    state_ = State::ourselves;
    refusal_.reason = "this node itself";
    return std::nullopt;
  }
  if (hello.cluster != own_.cluster) {
    refuse(RefusalCause::cluster,
           "it belongs to cluster " + shown(hello.cluster) + ", this node to " + shown(own_.cluster));
  } else if (bar_) {
    refuse(bar_->cause, bar_->reason);
  } else if (hello.origin.node == own_.origin.node) {
    refuse(RefusalCause::copy, "it has this node's id: one data_dir is a copy of the other's");
  } else if (hello.has_secret && secret_.empty()) {
    refuse(RefusalCause::secret, "it has a cluster.secret, this node has none");
  } else if (!hello.has_secret && !secret_.empty()) {
    refuse(RefusalCause::secret, "it has no cluster.secret, this node has one");
  } else {
    other_hello_ = bytes;
    state_ = secret_.empty() ? State::verified : State::proof;
    if (state_ == State::proof && role_ == Role::dialed) return own_proof();
  }
  return std::nullopt;
}

void Handshake::receive_proof(const peer::Proof& proof) {
  const auto proves = [&](const std::string& secret) {
    const peer::Code expected = code_of(role_ == Role::dialed ? 'a' : 'd', secret);
    return CRYPTO_memcmp(expected.data(), proof.code.data(), expected.size()) == 0;
  };
  if (const auto other = std::ranges::find_if(other_secrets_, proves); other != other_secrets_.end()) secret_ = *other;
  if (!proves(secret_))
    return refuse(RefusalCause::secret, channel_binding_.empty()
                                            ? "its cluster.secret differs"
                                            : "its cluster.secret differs, or a proxy between the nodes ends TLS");
  if (auto details = proof.details) peer::swap_details(other_, *details);
  state_ = State::verified;
}

std::string Handshake::own_proof() const {
  return peer::write_greeting(peer::Proof{code_of(role_ == Role::dialed ? 'd' : 'a', secret_), withheld_});
}

std::string Handshake::welcome() {
  if (state_ != State::verified) std::terminate();
  state_ = welcomed_ ? State::done : State::welcome;
  return peer::write_greeting(peer::Welcome{});
}

/// `purpose` is 'd' for the proof of the dialing side, 'a' for that of the accepting side, and 'k' for the link's key.
peer::Code Handshake::code_of(char purpose, std::string_view secret) const {
  std::string text = "muster peer 1";
  text += purpose;
  append_sized(text, role_ == Role::dialed ? own_hello_ : other_hello_);
  append_sized(text, role_ == Role::dialed ? other_hello_ : own_hello_);
  text += channel_binding_;
  return keyed_digest(secret, text);
}

}  // namespace muster::net
