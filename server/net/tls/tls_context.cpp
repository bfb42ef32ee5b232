#include "server/net/tls/tls_context.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cstring>
#include <new>
#include <vector>

namespace muster::net {
namespace {

constexpr int security_level = 2;  // at least 112 bits: no RSA below 2048 bits, no SHA-1
constexpr long certificate_chain_bytes_max = 32 * 1024;
/// A request for a client certificate names the authorities. Java refuses one above 32 KiB, and TLS one above 64 KiB.
constexpr int authority_names_bytes_max = 30 * 1024;

std::unique_ptr<BIO, int (*)(BIO*)> reader_of(std::string_view text) {
  return {BIO_new_mem_buf(text.empty() ? "" : text.data(), static_cast<int>(text.size())), BIO_free};
}

/// Without this function, OpenSSL would ask on the terminal.
int no_password(char*, int, int, void*) {
  return -1;
}

void use_authorities(SSL_CTX* context, const std::vector<Certificate>& authorities) {
  int name_bytes = 0;
  for (const Certificate& authority : authorities) {
    X509_STORE_add_cert(SSL_CTX_get_cert_store(context), authority.get());
    name_bytes += 2 + i2d_X509_NAME(X509_get_subject_name(authority.get()), nullptr);
  }
  if (name_bytes <= authority_names_bytes_max)  // without names, clients send whichever certificate they have
    for (const Certificate& authority : authorities) SSL_CTX_add_client_CA(context, authority.get());
  X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_PARTIAL_CHAIN);  // they need not be roots
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
}

/// Tries a handshake in memory. Returns why it fails, or why clients would refuse the certificate, or an empty text.
std::string try_handshake(SSL_CTX* context, X509* certificate) {
  if (X509_check_purpose(certificate, X509_PURPOSE_SSL_SERVER, 0) != 1)
    return "tls.certificate_file has a certificate that is not for servers. Get one with the usage serverAuth";
  using Handle = std::unique_ptr<SSL, void (*)(SSL*)>;
  const Handle server(SSL_new(context), SSL_free), client(SSL_new(TlsContext::for_peers().native()), SSL_free);
  BIO *server_end = nullptr, *client_end = nullptr;
  if (!server || !client || BIO_new_bio_pair(&server_end, 0, &client_end, 0) != 1) throw std::bad_alloc();
  SSL_set_bio(server.get(), server_end, server_end);
  SSL_set_bio(client.get(), client_end, client_end);
  ERR_clear_error();
  constexpr int rounds_max = 100;  // each carries 17 KiB, and a client accepts a chain of 100 KiB
  for (int round = 0; round < rounds_max && ERR_peek_error() == 0; ++round) {
    const bool connected = SSL_connect(client.get()) == 1;
    if (ERR_peek_error() == 0 && SSL_accept(server.get()) == 1 && connected) return {};
  }
  return "tls.certificate_file has a certificate with which no TLS 1.3 handshake succeeds (" + take_tls_error() +
         "). Its key must be RSA, Ed25519, or ECDSA with P-256, P-384 or P-521";
}

/// The slot of a session's extra data that OpenSSL reserves for the program. It is not null after offer_http2().
constexpr int http2_slot = 0;

/// Without an agreement, the handshake goes on. So a client of HTTP/1.1 can be told what is wrong.
int choose_protocol(SSL* session, const unsigned char** chosen, unsigned char* size, const unsigned char* list,
                    unsigned list_size, void*) {
  if (!SSL_get_ex_data(session, http2_slot)) return SSL_TLSEXT_ERR_NOACK;
  for (unsigned at = 0; at + 2 < list_size; at += 1U + list[at]) {  // each name follows its length
    if (std::memcmp(list + at, "\2h2", 3) != 0) continue;
    *chosen = list + at + 1;
    *size = 2;
    return SSL_TLSEXT_ERR_OK;
  }
  return SSL_TLSEXT_ERR_NOACK;
}

std::optional<TlsContext::Time> expiry_in_ticket(SSL_SESSION* session) {
  void* bytes = nullptr;
  std::size_t size = 0;
  TlsContext::Time::rep seconds = 0;
  if (SSL_SESSION_get0_ticket_appdata(session, &bytes, &size) != 1 || size != sizeof seconds) return std::nullopt;
  std::memcpy(&seconds, bytes, size);
  return TlsContext::Time(std::chrono::seconds(seconds));
}

/// A resumed session does not have the chain of the client, so the ticket says when that expires.
int note_expiry(SSL* session, void*) {
  const TlsContext::Time::rep seconds = client_expiry(session).time_since_epoch().count();
  return SSL_SESSION_set1_ticket_appdata(SSL_get_session(session), &seconds, sizeof seconds);
}

/// Ignores a session ticket if its client certificate has expired, which forces a full handshake. OpenSSL does not
/// check the certificate when it resumes a session.
SSL_TICKET_RETURN check_ticket(SSL*, SSL_SESSION* session, const unsigned char*, std::size_t, SSL_TICKET_STATUS status,
                               void*) {
  if (status != SSL_TICKET_SUCCESS && status != SSL_TICKET_SUCCESS_RENEW) return SSL_TICKET_RETURN_IGNORE_RENEW;
  if (expiry_in_ticket(session) <= present_second()) return SSL_TICKET_RETURN_IGNORE_RENEW;
  return status == SSL_TICKET_SUCCESS ? SSL_TICKET_RETURN_USE : SSL_TICKET_RETURN_USE_RENEW;
}

/// Lists of groups for the key exchange. None has a finite-field group: a stranger could choose one that blocks the
/// loop for a tenth of a second. In TLS 1.2, a list also names the curves that client certificates may have.
struct Groups {
  const char* all;
  const char* cheap;
  bool has_hybrid;
};

/// Asks the library that is loaded, which may be newer than the headers. A client sends a key for each group with a
/// star, so a server without the hybrid group needs no second round trip.
const Groups& groups_of_library() {
  static constexpr Groups classical{"X25519:P-256:P-384:P-521", "X25519:P-256", false};
  static constexpr Groups hybrid{"*X25519MLKEM768:*X25519:P-256:P-384:P-521", "X25519MLKEM768:X25519:P-256", true};
  static const bool has_hybrid = [] {
    const std::unique_ptr<SSL_CTX, void (*)(SSL_CTX*)> trial(SSL_CTX_new(TLS_method()), SSL_CTX_free);
    const bool accepts =
        trial && SSL_CTX_ctrl(trial.get(), SSL_CTRL_SET_GROUPS_LIST, 0, std::string(hybrid.all).data()) == 1;
    ERR_clear_error();
    return accepts;
  }();
  return has_hybrid ? hybrid : classical;
}

/// Returns the first 16-bit number in an extension of the client's hello that is among `wanted`, or 0. The extension
/// begins with the length of its list, in `length_bytes`.
unsigned first_in_hello(SSL* session, unsigned extension, std::size_t length_bytes,
                        std::initializer_list<unsigned> wanted) {
  const unsigned char* bytes = nullptr;
  std::size_t size = 0;
  if (SSL_client_hello_get0_ext(session, extension, &bytes, &size) != 1) return 0;
  for (std::size_t at = length_bytes; at + 1 < size; at += 2)
    for (const unsigned number : wanted)
      if (bytes[at] * 256U + bytes[at + 1] == number) return number;
  return 0;
}

/// OpenSSL takes the group that the client prefers, although P-384 and P-521 make a handshake several times as costly.
/// So a client that also offers a cheap group gets that one. In TLS 1.3, this costs it a round trip.
int prefer_cheap_groups(SSL* session, int*, void*) {
  constexpr unsigned x25519 = 29, p_256 = 23, p_384 = 24, p_521 = 25;  // RFC 8446, 4.2.7
  constexpr unsigned x25519_mlkem768 = 0x11ec;
  const unsigned cheap = first_in_hello(session, TLSEXT_TYPE_supported_groups, 2, {x25519, p_256});
  if (first_in_hello(session, TLSEXT_TYPE_supported_versions, 1, {TLS1_3_VERSION}) == 0) {
    // The list of groups must stay, for the curves of client certificates. The server's preference applies to the
    // ciphers too, so it is only for clients that would get a costly group.
    if (cheap != 0 && first_in_hello(session, TLSEXT_TYPE_supported_groups, 2, {cheap, p_384, p_521}) != cheap)
      SSL_set_options(session, SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA);
    return SSL_CLIENT_HELLO_SUCCESS;
  }
  const Groups& groups = groups_of_library();
  if (cheap != 0 ||
      (groups.has_hybrid && first_in_hello(session, TLSEXT_TYPE_supported_groups, 2, {x25519_mlkem768}) != 0))
    SSL_ctrl(session, SSL_CTRL_SET_GROUPS_LIST, 0, std::string(groups.cheap).data());
  return SSL_CLIENT_HELLO_SUCCESS;
}

}  // namespace

TlsContext::TlsContext(SSL_CTX* context, int version_min) : context_(context, SSL_CTX_free) {
  if (!context) throw std::bad_alloc();
  SSL_CTX_set_min_proto_version(context, version_min);
  SSL_CTX_set_security_level(context, security_level);
  // The order counts only after prefer_cheap_groups(), which must move no client to a costlier cipher.
  SSL_CTX_set_cipher_list(context, "ECDHE+AESGCM+AES128:ECDHE+AESGCM:ECDHE+CHACHA20");
  SSL_CTX_ctrl(context, SSL_CTRL_SET_GROUPS_LIST, 0, std::string(groups_of_library().all).data());
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_mode(context, SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  // Otherwise a flood of records without data could keep one read from returning.
  SSL_CTX_clear_mode(context, SSL_MODE_AUTO_RETRY);
  SSL_CTX_set_read_ahead(context, 1);
  // Clients resume with tickets, which cost no memory here. Early data stays off, since it can be replayed.
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 1);
  SSL_CTX_set_session_ticket_cb(context, note_expiry, check_ticket, nullptr);
  constexpr unsigned char name[] = "muster";
  SSL_CTX_set_session_id_context(context, name, sizeof name);
}

std::variant<TlsContextPtr, std::string> TlsContext::for_server(const Files& files) {
  TlsContext context(SSL_CTX_new(TLS_server_method()), TLS1_2_VERSION);
  SSL_CTX_set_alpn_select_cb(context.native(), choose_protocol, nullptr);
  SSL_CTX_set_max_cert_list(context.native(), certificate_chain_bytes_max);
  SSL_CTX_set_client_hello_cb(context.native(), prefer_cheap_groups, nullptr);
  context.chain_ = read_certificates(files.certificates);
  const std::string problem = use_certificate(context.native(), context.chain_, files.key, "tls");
  ERR_clear_error();
  if (!problem.empty()) return problem;
  if (files.client_authorities) {
    context.authorities_ = read_certificates(*files.client_authorities);
    if (context.authorities_.empty()) return "tls.client_ca_file must have complete certificates in PEM format";
    use_authorities(context.native(), context.authorities_);
  }
  for (const X509* const one : CertificatePath(context.chain_, present_second()).needed()) {
    context.not_before_ = std::max(context.not_before_, valid_from(one));
    context.not_after_ = std::min(context.not_after_, valid_until(one));
  }
  context.handshake_problem_ = try_handshake(context.native(), context.chain_.front().get());
  ERR_clear_error();
  return std::make_shared<const TlsContext>(std::move(context));
}

std::string TlsContext::authorities_problem(Time now) const {
  const auto is_valid = [&](const Certificate& one) { return why_outdated(one.get(), now).empty(); };
  if (authorities_.empty() || std::any_of(authorities_.begin(), authorities_.end(), is_valid)) return {};
  return "tls.client_ca_file has no valid CA: the first " + why_outdated(authorities_.front().get(), now);
}

std::vector<std::string> TlsContext::flaws(Time now) const {
  std::vector<std::string> out{handshake_problem_, authorities_problem(now)};
  std::erase(out, "");
  return out;
}

std::string TlsContext::problem_after(const TlsContext& in_use, Time now) const {
  if (std::string problem = authorities_problem(now); !problem.empty() && in_use.authorities_problem(now).empty())
    return problem;
  const auto may_issue = [&](const Certificate& one) {
    return is_authority(one.get()) && why_outdated(one.get(), now).empty();
  };
  if (std::ranges::none_of(authorities_, may_issue) && std::ranges::any_of(in_use.authorities_, may_issue))
    return "tls.client_ca_file has no valid CA, only certificates of clients or servers; add their issuer";
  if (!in_use.handshake_problem_.empty() || !why_outdated(in_use.chain_.front().get(), now).empty()) return {};
  const std::string problem =
      CertificatePath(chain_, now).problem_after(CertificatePath(in_use.chain_, now), authorities_);
  return problem.empty() ? handshake_problem_ : "tls.certificate_file " + problem;
}

std::string TlsContext::names_lost_after(const TlsContext& in_use) const {
  return hosts_lost(in_use.chain_.front().get(), chain_.front().get());
}

TlsContext::Time TlsContext::next_change(Time now) const {
  Time out = Time::max();
  for (const auto* file : {&chain_, &authorities_})
    for (const Certificate& one : *file)
      for (const Time time : {valid_from(one.get()), valid_until(one.get())})
        if (time > now) out = std::min(out, time);
  return out;
}

const TlsContext& TlsContext::for_peers() {
  static const TlsContext context(SSL_CTX_new(TLS_client_method()), TLS1_3_VERSION);
  return context;
}

std::string use_certificate(SSL_CTX* context, const std::vector<Certificate>& chain, std::string_view key_text,
                            const std::string& section) {
  const std::string certificate_file = section + ".certificate_file", key_file = section + ".key_file";
  if (chain.empty()) return certificate_file + " must have complete certificates in PEM format";
  bool usable = SSL_CTX_use_certificate(context, chain.front().get()) == 1;
  for (std::size_t i = 1; usable && i < chain.size(); ++i)
    usable = SSL_CTX_ctrl(context, SSL_CTRL_CHAIN_CERT, /*share it*/ 1, chain[i].get()) == 1;
  if (!usable) return certificate_file + " cannot be used: " + take_tls_error() + ". Get a new certificate";

  const std::unique_ptr<EVP_PKEY, void (*)(EVP_PKEY*)> key(
      PEM_read_bio_PrivateKey(reader_of(key_text).get(), nullptr, no_password, nullptr), EVP_PKEY_free);
  if (!key) return key_file + " must have a private key in PEM format, without a password";
  if (SSL_CTX_use_PrivateKey(context, key.get()) != 1 || SSL_CTX_check_private_key(context) != 1)
    return key_file + " must have the key of the first certificate in " + certificate_file;
  return {};
}

TlsContext::Time client_expiry(SSL* session) {
  TlsContext::Time out = TlsContext::Time::max();
  if (SSL_session_reused(session)) return expiry_in_ticket(SSL_get_session(session)).value_or(TlsContext::Time::min());
  const STACK_OF(X509)* const chain = SSL_get0_verified_chain(session);
  for (int i = 0; i < sk_X509_num(chain); ++i) out = std::min(out, valid_until(sk_X509_value(chain, i)));
  return out;
}

void offer_http2(SSL* session) {
  SSL_set_ex_data(session, http2_slot, session);
}

std::string take_tls_error() {
  const unsigned long error = ERR_peek_error();
  const char* const reason = error == 0 ? nullptr : ERR_reason_error_string(error);
  ERR_clear_error();
  return reason ? reason : "";
}

}  // namespace muster::net
