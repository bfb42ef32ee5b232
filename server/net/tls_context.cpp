#include "server/net/tls_context.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <ctime>
#include <new>
#include <vector>

namespace muster::net {
namespace {

using Certificate = std::unique_ptr<X509, void (*)(X509*)>;

constexpr int security_level = 2;  // at least 112 bits: no RSA below 2048 bits, no SHA-1
constexpr long certificate_chain_bytes_max = 32 * 1024;

std::unique_ptr<BIO, int (*)(BIO*)> reader_of(std::string_view text) {
  return {BIO_new_mem_buf(text.empty() ? "" : text.data(), static_cast<int>(text.size())), BIO_free};
}

/// Without this function, OpenSSL would ask on the terminal.
int no_password(char*, int, int, void*) {
  return -1;
}

/// Returns none if one of them is damaged.
std::vector<Certificate> read_certificates(std::string_view text) {
  const auto reader = reader_of(text);
  std::vector<Certificate> out;
  while (X509* next = PEM_read_bio_X509(reader.get(), nullptr, no_password, nullptr)) out.emplace_back(next, X509_free);
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) out.clear();
  ERR_clear_error();
  return out;
}

/// Returns what is wrong, or an empty text.
std::string use_files(SSL_CTX* context, const std::vector<Certificate>& chain, const TlsContext::Files& files) {
  if (chain.empty()) return "tls.certificate_file must have complete certificates in PEM format";
  bool usable = SSL_CTX_use_certificate(context, chain.front().get()) == 1;
  for (std::size_t i = 1; usable && i < chain.size(); ++i)
    usable = SSL_CTX_ctrl(context, SSL_CTRL_CHAIN_CERT, /*share it*/ 1, chain[i].get()) == 1;
  if (!usable) return "tls.certificate_file cannot be used: " + take_tls_error() + ". Get a new certificate";

  const std::unique_ptr<EVP_PKEY, void (*)(EVP_PKEY*)> key(
      PEM_read_bio_PrivateKey(reader_of(files.key).get(), nullptr, no_password, nullptr), EVP_PKEY_free);
  if (!key) return "tls.key_file must have a private key in PEM format, without a password";
  if (SSL_CTX_use_PrivateKey(context, key.get()) != 1 || SSL_CTX_check_private_key(context) != 1)
    return "tls.key_file must have the key of the first certificate in tls.certificate_file";

  if (!files.client_authorities) return {};
  const auto authorities = read_certificates(*files.client_authorities);
  if (authorities.empty()) return "tls.client_ca_file must have complete certificates in PEM format";
  for (const Certificate& authority : authorities) {
    X509_STORE_add_cert(SSL_CTX_get_cert_store(context), authority.get());
    SSL_CTX_add_client_CA(context, authority.get());
  }
  X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_PARTIAL_CHAIN);  // they need not be roots
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  return {};
}

TlsContext::Time time_of(const ASN1_TIME* time) {
  std::tm parts{};
  ASN1_TIME_to_tm(time, &parts);
  return TlsContext::Time(std::chrono::seconds(::timegm(&parts)));
}

/// Ignores a session ticket if its client certificate has expired, which forces a full handshake. OpenSSL does not
/// check the certificate when it resumes a session.
SSL_TICKET_RETURN check_ticket(SSL*, SSL_SESSION* session, const unsigned char*, std::size_t, SSL_TICKET_STATUS status,
                               void*) {
  if (status != SSL_TICKET_SUCCESS && status != SSL_TICKET_SUCCESS_RENEW) return SSL_TICKET_RETURN_IGNORE_RENEW;
  const X509* const client = SSL_SESSION_get0_peer(session);
  if (client && X509_cmp_current_time(X509_get0_notAfter(client)) <= 0) return SSL_TICKET_RETURN_IGNORE_RENEW;
  return status == SSL_TICKET_SUCCESS ? SSL_TICKET_RETURN_USE : SSL_TICKET_RETURN_USE_RENEW;
}

}  // namespace

TlsContext::TlsContext(SSL_CTX* context, int version_min) : context_(context, SSL_CTX_free) {
  if (!context) throw std::bad_alloc();
  SSL_CTX_set_min_proto_version(context, version_min);
  SSL_CTX_set_security_level(context, security_level);
  SSL_CTX_set_cipher_list(context, "ECDHE+AESGCM:ECDHE+CHACHA20");
  // Without finite-field groups: a stranger could choose one that blocks the loop for a tenth of a second.
  char groups[] = "X25519:P-256:P-384";
  SSL_CTX_ctrl(context, SSL_CTRL_SET_GROUPS_LIST, 0, groups);
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_mode(context, SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  // Otherwise a flood of records without data could keep one read from returning.
  SSL_CTX_clear_mode(context, SSL_MODE_AUTO_RETRY);
  SSL_CTX_set_read_ahead(context, 1);
  SSL_CTX_set_max_cert_list(context, certificate_chain_bytes_max);
  // Clients resume with tickets, which cost no memory here. Early data stays off, since it can be replayed.
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 1);
  SSL_CTX_set_session_ticket_cb(context, nullptr, check_ticket, nullptr);
  constexpr unsigned char name[] = "muster";
  SSL_CTX_set_session_id_context(context, name, sizeof name);
}

std::variant<TlsContextPtr, std::string> TlsContext::for_server(const Files& files) {
  TlsContext context(SSL_CTX_new(TLS_server_method()), TLS1_2_VERSION);
  const auto chain = read_certificates(files.certificates);
  std::string problem = use_files(context.native(), chain, files);
  ERR_clear_error();
  if (!problem.empty()) return problem;
  for (const Certificate& certificate : chain) {
    context.not_before_ = std::max(context.not_before_, time_of(X509_get0_notBefore(certificate.get())));
    context.not_after_ = std::min(context.not_after_, time_of(X509_get0_notAfter(certificate.get())));
  }
  return std::make_shared<const TlsContext>(std::move(context));
}

const TlsContext& TlsContext::for_peers() {
  static const TlsContext context(SSL_CTX_new(TLS_client_method()), TLS1_3_VERSION);
  return context;
}

std::string take_tls_error() {
  const unsigned long error = ERR_peek_error();
  const char* const reason = error == 0 ? nullptr : ERR_reason_error_string(error);
  ERR_clear_error();
  return reason ? reason : "";
}

}  // namespace muster::net
