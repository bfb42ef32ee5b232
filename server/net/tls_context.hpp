#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include <openssl/types.h>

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
  using Time = std::chrono::sys_seconds;

  /// For a server: TLS 1.3, and TLS 1.2 with ECDHE and AEAD ciphers. Returns a context, or a message that names the
  /// setting of the wrong file.
  static std::variant<TlsContextPtr, std::string> for_server(const Files& files);
  /// For a node that dials another one: TLS 1.3. It accepts any certificate, so the caller must authenticate the
  /// session: see ByteStream::channel_binding().
  static const TlsContext& for_peers();

  SSL_CTX* native() const { return context_.get(); }
  /// The start and end of the period in which the server's whole certificate chain is valid.
  Time not_before() const { return not_before_; }
  Time not_after() const { return not_after_; }

 private:
  /// Owns `context`.
  TlsContext(SSL_CTX* context, int version_min);

  std::unique_ptr<SSL_CTX, void (*)(SSL_CTX*)> context_;
  Time not_before_ = Time::min();
  Time not_after_ = Time::max();
};

/// Returns the first reason in this thread's queue of OpenSSL errors, and clears the queue. Empty if there is none.
std::string take_tls_error();

}  // namespace muster::net
