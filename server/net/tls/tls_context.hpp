#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <openssl/types.h>

#include "server/net/tls/tls_certificates.hpp"

namespace muster::net {

class TlsContext;
using TlsContextPtr = std::shared_ptr<const TlsContext>;

/// Certificate, key and rules for TLS connections. Immutable: new files make a new context. Open connections keep the
/// old one.
class TlsContext {
 public:
  /// The contents of the files, as PEM.
  struct Files {
    std::string_view certificates;  ///< that of the server, then those of intermediate authorities
    std::string_view key;
    std::optional<std::string_view> client_authorities;  ///< without them, clients are not asked for certificates
  };
  using Time = CertificateTime;

  /// For a server: TLS 1.3, and TLS 1.2 with ECDHE and AEAD ciphers. Returns a context, or a message that names the
  /// setting of the wrong file.
  static std::variant<TlsContextPtr, std::string> for_server(const Files& files);
  /// For a node that dials another one: TLS 1.3. It accepts any certificate, so the caller must authenticate the
  /// session: see ByteStream::channel_binding().
  static const TlsContext& for_peers();

  SSL_CTX* native() const { return context_.get(); }

  // The following functions are for servers only.

  /// The period in which all certificates are valid that clients needed when the files were read.
  Time not_before() const { return not_before_; }
  Time not_after() const { return not_after_; }
  /// What makes all handshakes fail, or all with client certificates, apart from the period. Empty if they work.
  std::vector<std::string> flaws(Time now) const;
  /// Returns why this context must not replace `in_use`: handshakes would fail that succeed now. Otherwise an empty
  /// text.
  std::string problem_after(const TlsContext& in_use, Time now) const;
  /// Lists the DNS names and IP addresses for which only `in_use` is valid. Empty if there are none.
  std::string names_lost_after(const TlsContext& in_use) const;
  /// The next time at which a certificate becomes valid or expires, and so the results above may change.
  Time next_change(Time now) const;

 private:
  /// Owns `context`.
  TlsContext(SSL_CTX* context, int version_min);
  std::string authorities_problem(Time now) const;

  std::unique_ptr<SSL_CTX, void (*)(SSL_CTX*)> context_;
  std::vector<Certificate> chain_;
  std::vector<Certificate> authorities_;
  std::string handshake_problem_;
  Time not_before_ = Time::min();
  Time not_after_ = Time::max();
};

inline TlsContext::Time present_second() {
  return std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
}

/// Makes `context` present this chain. Returns an empty text, or what is wrong with the settings `certificate_file` and
/// `key_file` of `section`.
std::string use_certificate(SSL_CTX* context, const std::vector<Certificate>& chain, std::string_view key_text,
                            const std::string& section);

/// When the certificate of the client expires, or one of the authorities above it. Time::max() without a certificate.
TlsContext::Time client_expiry(SSL* session);

/// Returns the first reason in this thread's queue of OpenSSL errors, and clears the queue. Empty if there is none.
std::string take_tls_error();

/// Makes the server's end of this session agree to "h2" by ALPN. Other sessions agree to nothing.
void offer_http2(SSL* session);

}  // namespace muster::net
