#pragma once

#include <chrono>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <openssl/types.h>

#include "server/api/http/certificate_name.hpp"

// Reads certificates: their files, their names, and the chains that they form.
namespace muster::net {

using Certificate = std::unique_ptr<X509, void (*)(X509*)>;
using CertificateTime = std::chrono::sys_seconds;

/// Returns the certificates in PEM text, or none if one of them is damaged.
std::vector<Certificate> read_certificates(std::string_view text);

/// The first second in which the certificate is valid, and the first in which it has expired.
CertificateTime valid_from(const X509* certificate);
CertificateTime valid_until(const X509* certificate);
/// Returns "expired at TIME" or "is not valid before TIME". Empty if the certificate is valid.
std::string why_outdated(const X509* certificate, CertificateTime now);

/// The names of a client, in the order of their rank: DNS names and URIs, the most specific common name, and then
/// e-mail addresses, user principal names and IP addresses.
std::vector<api::CertificateName> names_in(const X509* certificate);

/// Lists the DNS names and IP addresses among the alternative names of `before` that those of `after` do not cover.
std::string hosts_lost(const X509* before, X509* after);

/// Whether the certificate may issue others, or is self-signed.
bool is_authority(X509* certificate);

/// The way that a client takes from the first certificate of a file towards an authority that it trusts.
struct CertificatePath {
  /// `file` must not be empty, and must outlive this object.
  CertificatePath(std::span<const Certificate> file, CertificateTime now);

  /// Returns why clients that accept `in_use` would refuse this path, or an empty text. The node cannot know which
  /// authorities they trust, so it takes `in_use` as the evidence. `others` may show that an issuer is a root.
  std::string problem_after(const CertificatePath& in_use, std::span<const Certificate> others) const;

  /// The first certificate, valid or not, then its issuers as far as they are valid. After them the issuer of the
  /// first, if it is not valid: few clients can do without it.
  std::vector<X509*> needed() const;

 private:
  CertificateTime now_;
  std::vector<X509*> steps_;
  X509* outdated_ = nullptr;  ///< the issuer of the last step, if the file has it, but it is not valid
};

}  // namespace muster::net
