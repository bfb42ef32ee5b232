#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <openssl/types.h>

#include "server/core/values/check_run.hpp"
#include "server/net/tls/tls_certificates.hpp"

namespace muster::net {

class CheckTls;
using CheckTlsPtr = std::shared_ptr<const CheckTls>;

/// The CAs, the client certificate and the rules for the TLS connections of checks. Immutable, and safe on any thread.
class CheckTls {
 public:
  /// The contents of the files, as PEM.
  struct Files {
    std::optional<std::string_view> authorities;
    std::optional<std::string_view> certificates;  ///< that of the client, then those of intermediate authorities
    std::string_view key;
  };

  /// Without any file.
  CheckTls();
  /// Returns the result, or a message that names the setting of the wrong file.
  static std::variant<CheckTlsPtr, std::string> from(const Files& files);

  /// Whether it has a CA that is valid.
  bool can_verify(CertificateTime now) const;
  bool has_outdated_certificate(CertificateTime now) const;
  /// What has expired, or will soon.
  std::vector<std::string> warnings(CertificateTime now) const;

  /// The caller owns the result. Its handshake fails if the check verifies, and the certificate is wrong.
  SSL* new_session(const core::CheckTarget& target) const;

 private:
  using Context = std::unique_ptr<SSL_CTX, void (*)(SSL_CTX*)>;

  Context lenient_;
  Context verifying_;
  std::vector<Certificate> authorities_;
  std::vector<Certificate> chain_;
};

/// Why the certificate of the target was refused, as CheckResult::status. None if it was not.
std::optional<std::uint16_t> verification_failure(const SSL* session);

}  // namespace muster::net
