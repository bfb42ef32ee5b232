#pragma once

#include <map>
#include <memory>
#include <mutex>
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

  /// False if the check needs `checks.ca_file` and there is none, or if that file has no valid CA.
  bool can_verify(const model::CheckOptions& options, CertificateTime now) const;
  /// Why targets would refuse the client certificate. Empty if they would not, or if there is none.
  std::string certificate_flaw(CertificateTime now) const;
  /// What cannot be used.
  std::vector<std::string> warnings(CertificateTime now) const;
  /// When each file expires, by its setting. For the CAs, it is the next to expire, or the last one that has.
  std::map<std::string, CertificateTime> expiries(CertificateTime now) const;

  /// For a target that asks for a certificate: whether there is one, and the target names its CA, or none at all.
  bool has_certificate_for(const SSL* session) const;
  /// The caller owns the result. Its handshake fails if the check verifies, and the certificate is wrong.
  SSL* new_session(const core::CheckTarget& target) const;

 private:
  using Context = std::unique_ptr<SSL_CTX, void (*)(SSL_CTX*)>;

  bool has_valid_authority(CertificateTime now) const;
  X509_STORE* all_authorities() const;

  Context lenient_;
  Context verifying_;
  std::vector<Certificate> authorities_;
  std::vector<Certificate> chain_;
  std::vector<X509*> needed_;  ///< the part of `chain_` that must be valid
  mutable std::once_flag system_is_read_;
  mutable std::unique_ptr<X509_STORE, void (*)(X509_STORE*)> all_authorities_{nullptr, nullptr};
};

/// Why the certificate of the target was refused. None if it was not.
std::optional<model::CheckResult> verification_failure(const SSL* session);

}  // namespace muster::net
