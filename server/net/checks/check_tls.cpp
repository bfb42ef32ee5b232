#include "server/net/checks/check_tls.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <new>
#include <set>

#include "server/net/checks/dialogue.hpp"
#include "server/net/tls/tls_context.hpp"

namespace muster::net {
namespace {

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
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(verifying_.get()),
                              X509_V_FLAG_PARTIAL_CHAIN);  // CAs need not be roots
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
    if (problem.empty()) out->needed_ = CertificatePath(out->chain_, present_second()).needed();
  }
  ERR_clear_error();
  if (!problem.empty()) return problem;
  return out;
}

/// Those of the file and of the system. Reading the latter takes time and memory, so only a check that needs them does.
X509_STORE* CheckTls::all_authorities() const {
  std::call_once(system_is_read_, [this] {
    all_authorities_ = {X509_STORE_new(), X509_STORE_free};
    if (!all_authorities_) throw std::bad_alloc();
    X509_STORE_set_default_paths(all_authorities_.get());
    for (const Certificate& authority : authorities_) X509_STORE_add_cert(all_authorities_.get(), authority.get());
    ERR_clear_error();  // a system may have no CAs
  });
  return all_authorities_.get();
}

bool CheckTls::can_verify(const model::CheckOptions& options, CertificateTime now) const {
  return authorities_.empty() ? options.trusts_system : has_valid_authority(now);
}

bool CheckTls::has_valid_authority(CertificateTime now) const {
  return std::ranges::any_of(authorities_,
                             [&](const Certificate& one) { return why_outdated(one.get(), now).empty(); });
}

std::string CheckTls::certificate_flaw(CertificateTime now) const {
  const std::string subject = "checks.certificate_file has a certificate that ";
  for (const X509* const one : needed_)
    if (const std::string why = why_outdated(one, now); !why.empty()) return subject + why;
  if (chain_.empty() || X509_check_purpose(chain_.front().get(), X509_PURPOSE_SSL_CLIENT, 0) == 1) return {};
  return subject + "is not for client authentication";
}

std::vector<std::string> CheckTls::warnings(CertificateTime now) const {
  std::vector<std::string> out;
  if (!authorities_.empty() && !has_valid_authority(now))
    out.push_back("checks.ca_file has no valid CA: the first " + why_outdated(authorities_.front().get(), now));
  if (const std::string flaw = certificate_flaw(now); !flaw.empty())
    out.push_back(flaw + ". Checks do not present it, so replace it");
  return out;
}

std::map<std::string, CertificateTime> CheckTls::expiries(CertificateTime now) const {
  std::map<std::string, CertificateTime> out;
  std::set<CertificateTime> own_ends, authority_ends;
  for (const X509* const one : needed_) own_ends.insert(valid_until(one));
  for (const Certificate& one : authorities_) authority_ends.insert(valid_until(one.get()));
  if (!own_ends.empty()) out["checks.certificate_file"] = *own_ends.begin();
  if (const auto next = authority_ends.upper_bound(now); !authority_ends.empty())
    out["checks.ca_file"] = next == authority_ends.end() ? *authority_ends.rbegin() : *next;
  return out;
}

bool CheckTls::has_certificate_for(const SSL* session) const {
  const STACK_OF(X509_NAME)* const named = SSL_get0_peer_CA_list(session);
  const int count = sk_X509_NAME_num(named);
  for (int i = 0; i < count; ++i)
    for (const Certificate& one : chain_)
      if (X509_NAME_cmp(sk_X509_NAME_value(named, i), X509_get_issuer_name(one.get())) == 0) return true;
  return count <= 0 && !chain_.empty();
}

SSL* CheckTls::new_session(const core::CheckTarget& target) const {
  const bool verifies = target.check.options.verifies;
  std::unique_ptr<SSL, void (*)(SSL*)> session(SSL_new((verifies ? verifying_ : lenient_).get()), SSL_free);
  if (!session) throw std::bad_alloc();
  if (target.check.options.trusts_system) SSL_ctrl(session.get(), SSL_CTRL_SET_VERIFY_CERT_STORE, 1, all_authorities());
  if (verifies && !expect_name(session.get(), target)) SSL_set_verify(session.get(), SSL_VERIFY_PEER, refuse_any_name);
  if (std::string name = tls_name_of(target); !name.empty())
    SSL_ctrl(session.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data());
  static constexpr std::array<unsigned char, 3> http2{2, 'h', '2'};
  if (target.check.kind == model::CheckKind::grpc) SSL_set_alpn_protos(session.get(), http2.data(), http2.size());
  return session.release();
}

std::optional<model::CheckResult> verification_failure(const SSL* session) {
  using model::CheckOutcome, model::CheckResult;
  const long error = SSL_get_verify_result(session);
  if (SSL_get_verify_mode(session) == SSL_VERIFY_NONE || error == X509_V_OK) return std::nullopt;
  if (error == X509_V_ERR_HOSTNAME_MISMATCH || error == X509_V_ERR_IP_ADDRESS_MISMATCH)
    return CheckResult{CheckOutcome::bad_response, CheckResult::certificate_of_other_name};
  if (error != X509_V_ERR_CERT_HAS_EXPIRED && error != X509_V_ERR_CERT_NOT_YET_VALID)
    return CheckResult{CheckOutcome::bad_response, CheckResult::untrusted_certificate};
  // The chain ends with a CA that this node trusts.
  const STACK_OF(X509)* const chain = SSL_get0_verified_chain(session);
  if (const int size = sk_X509_num(chain);
      size > 1 && !why_outdated(sk_X509_value(chain, size - 1), present_second()).empty())
    return CheckResult{CheckOutcome::not_allowed, CheckResult::no_authorities};
  return CheckResult{CheckOutcome::bad_response, CheckResult::outdated_certificate};
}

}  // namespace muster::net
