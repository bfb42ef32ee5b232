#include "server/net/checks/check_tls.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <new>

#include "proto/v1/json_writer.hpp"
#include "server/net/checks/dialogue.hpp"
#include "server/net/tls/tls_context.hpp"

namespace muster::net {
namespace {

constexpr std::chrono::seconds client_certificate_notice_max = std::chrono::days(30);

/// Returns false if no certificate can have this name.
bool expect_name(SSL* session, const core::CheckTarget& target) {
  std::string name(model::without_brackets(certified_name_of(target)));
  if (name.ends_with('.')) name.pop_back();
  // OpenSSL would accept any name for an empty one, and any subdomain for one that begins with a dot.
  if (name.empty() || name.starts_with('.') || !model::is_request_text(name)) return false;
  X509_VERIFY_PARAM* const rules = SSL_get0_param(session);
  if (const auto address = model::parse_ip_address(name))
    return X509_VERIFY_PARAM_set1_ip_asc(rules, model::to_string(*address).c_str()) == 1;
  X509_VERIFY_PARAM_set_hostflags(rules, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  return X509_VERIFY_PARAM_set1_host(rules, name.data(), name.size()) == 1;
}

int refuse_any_name(int, X509_STORE_CTX* store) {
  X509_STORE_CTX_set_error(store, X509_V_ERR_HOSTNAME_MISMATCH);
  return 0;
}

}  // namespace

/// Both keep the library's groups for the key exchange, which include the post-quantum one where it has that.
CheckTls::CheckTls()
    : lenient_(SSL_CTX_new(TLS_client_method()), SSL_CTX_free),
      verifying_(SSL_CTX_new(TLS_client_method()), SSL_CTX_free) {
  if (!lenient_ || !verifying_) throw std::bad_alloc();
  // Without verification, refusing the protocols, ciphers and keys of old servers would protect nothing.
  SSL_CTX_set_security_level(lenient_.get(), 0);
  SSL_CTX_ctrl(lenient_.get(), SSL_CTRL_SET_MIN_PROTO_VERSION, TLS1_VERSION, nullptr);
  SSL_CTX_set_cipher_list(lenient_.get(), "ALL:!aNULL");
  SSL_CTX_set_security_level(verifying_.get(), 1);  // no MD5 or SHA-1 in certificates
  SSL_CTX_ctrl(verifying_.get(), SSL_CTRL_SET_MIN_PROTO_VERSION, TLS1_2_VERSION, nullptr);
  SSL_CTX_set_verify(verifying_.get(), SSL_VERIFY_PEER, nullptr);
  X509_STORE_set_flags(SSL_CTX_get_cert_store(verifying_.get()), X509_V_FLAG_PARTIAL_CHAIN);  // CAs need not be roots
  for (SSL_CTX* const context : {lenient_.get(), verifying_.get()})
    SSL_CTX_set_options(context, SSL_OP_ALL | SSL_OP_LEGACY_SERVER_CONNECT | SSL_OP_NO_COMPRESSION);
  SSL_CTX_set_options(verifying_.get(), SSL_OP_NO_RENEGOTIATION);
}

std::variant<CheckTlsPtr, std::string> CheckTls::from(const Files& files) {
  auto out = std::make_shared<CheckTls>();
  std::string problem;
  if (files.authorities) {
    out->authorities_ = read_certificates(*files.authorities);
    if (out->authorities_.empty()) problem = "checks.ca_file must have complete certificates in PEM format";
    for (const Certificate& authority : out->authorities_)
      X509_STORE_add_cert(SSL_CTX_get_cert_store(out->verifying_.get()), authority.get());
  }
  if (files.certificates) {
    out->chain_ = read_certificates(*files.certificates);
    for (SSL_CTX* const context : {out->lenient_.get(), out->verifying_.get()})
      if (problem.empty()) problem = use_certificate(context, out->chain_, files.key, "checks");
  }
  ERR_clear_error();
  if (!problem.empty()) return problem;
  return out;
}

bool CheckTls::can_verify(CertificateTime now) const {
  return std::ranges::any_of(authorities_,
                             [&](const Certificate& one) { return why_outdated(one.get(), now).empty(); });
}

bool CheckTls::has_outdated_certificate(CertificateTime now) const {
  return !chain_.empty() && !why_outdated(chain_.front().get(), now).empty();
}

std::vector<std::string> CheckTls::warnings(CertificateTime now) const {
  std::vector<std::string> out;
  if (!authorities_.empty() && !can_verify(now))
    out.push_back("checks.ca_file has no valid CA: the first " + why_outdated(authorities_.front().get(), now));
  if (chain_.empty()) return out;
  const X509* const own = chain_.front().get();
  const CertificateTime end = valid_until(own);
  // Tools renew a certificate after two thirds of its time.
  if (has_outdated_certificate(now))
    out.push_back("checks.certificate_file has a certificate that " + why_outdated(own, now));
  else if (end - now < std::min(client_certificate_notice_max, (end - valid_from(own)) / 5))
    out.push_back("checks.certificate_file has a certificate that expires at " +
                  v1::rfc3339(std::chrono::milliseconds(end.time_since_epoch()).count()) + ". Replace it");
  return out;
}

SSL* CheckTls::new_session(const core::CheckTarget& target) const {
  const bool verifies = target.check.options.verifies();
  std::unique_ptr<SSL, void (*)(SSL*)> session(SSL_new((verifies ? verifying_ : lenient_).get()), SSL_free);
  if (!session) throw std::bad_alloc();
  if (verifies && !expect_name(session.get(), target)) SSL_set_verify(session.get(), SSL_VERIFY_PEER, refuse_any_name);
  if (std::string name = tls_name_of(target); !name.empty())
    SSL_ctrl(session.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data());
  static constexpr std::array<unsigned char, 3> http2{2, 'h', '2'};
  if (target.check.kind == model::CheckKind::grpc) SSL_set_alpn_protos(session.get(), http2.data(), http2.size());
  return session.release();
}

std::optional<std::uint16_t> verification_failure(const SSL* session) {
  using model::CheckResult;
  const long error = SSL_get_verify_result(session);
  if (SSL_get_verify_mode(session) == SSL_VERIFY_NONE || error == X509_V_OK) return std::nullopt;
  if (error == X509_V_ERR_HOSTNAME_MISMATCH || error == X509_V_ERR_IP_ADDRESS_MISMATCH)
    return CheckResult::certificate_of_other_name;
  const bool is_outdated = error == X509_V_ERR_CERT_HAS_EXPIRED || error == X509_V_ERR_CERT_NOT_YET_VALID;
  return is_outdated ? CheckResult::outdated_certificate : CheckResult::untrusted_certificate;
}

}  // namespace muster::net
