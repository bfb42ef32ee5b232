#include "server/net/tls/tls_stream.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <exception>
#include <new>
#include <utility>

namespace muster::net {
namespace {

/// Cuts pieces into records of the largest size. Copies only where a record has several pieces.
class TlsRecords {
 public:
  explicit TlsRecords(std::span<const iovec> pieces) : pieces_(pieces) {}

  /// Returns an empty record at the end.
  std::string_view next() {
    std::size_t size = 0;
    while (size < buffer_.size() && !pieces_.empty()) {
      const std::string_view piece(static_cast<const char*>(pieces_[0].iov_base), pieces_[0].iov_len);
      const std::string_view part = piece.substr(offset_, buffer_.size() - size);
      offset_ += part.size();
      if (offset_ == piece.size()) {
        pieces_ = pieces_.subspan(1);
        offset_ = 0;
      }
      if (size == 0 && (part.size() == buffer_.size() || pieces_.empty())) return part;
      size += part.copy(buffer_.data() + size, part.size());
    }
    return {buffer_.data(), size};
  }

 private:
  std::span<const iovec> pieces_;
  std::size_t offset_ = 0;
  std::array<char, SSL3_RT_MAX_PLAIN_LENGTH> buffer_;
};

/// While it exists, the kernel joins writes. Otherwise each record is a packet of its own, and wakes the receiver.
class Cork {
 public:
  explicit Cork(int descriptor) : descriptor_(descriptor) { set(1); }
  ~Cork() { set(0); }
  Cork(const Cork&) = delete;
  Cork& operator=(const Cork&) = delete;

 private:
  void set(int on) const { static_cast<void>(::setsockopt(descriptor_, IPPROTO_TCP, TCP_CORK, &on, sizeof on)); }

  const int descriptor_;
};

constexpr std::size_t corked_bytes_min = std::size_t{2} * SSL3_RT_MAX_PLAIN_LENGTH;

}  // namespace

TlsStream::TlsStream(const TlsContext& context, std::unique_ptr<ByteStream> lower)
    : lower_(std::move(lower)), session_(SSL_new(context.native()), SSL_free) {
  static BIO_METHOD* const method = [] {
    BIO_METHOD* const out = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "ByteStream");
    if (!out) throw std::bad_alloc();
    BIO_meth_set_read(out, read_lower);
    BIO_meth_set_write(out, write_lower);
    BIO_meth_set_ctrl(out, [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
    return out;
  }();
  BIO* const bio = session_ ? BIO_new(method) : nullptr;
  if (!bio) throw std::bad_alloc();
  BIO_set_data(bio, this);
  SSL_set_bio(session_.get(), bio, bio);
  if (SSL_is_server(session_.get()))
    SSL_set_accept_state(session_.get());
  else
    SSL_set_connect_state(session_.get());
}

TlsStream::~TlsStream() {
  send_close_notify();
}

void TlsStream::set_server_name(std::string name) {
  if (name.ends_with('.')) name.pop_back();  // RFC 6066 forbids the dot of the root
  SSL_ctrl(session_.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data());
}

int TlsStream::read_lower(BIO* bio, char* room, int size) {
  auto& self = *static_cast<TlsStream*>(BIO_get_data(bio));
  BIO_clear_retry_flags(bio);
  const Input input = self.lower_->read({room, static_cast<std::size_t>(size)});
  self.last_input_ = input;
  if (input.bytes > 0 || input.ended) return static_cast<int>(input.bytes);
  BIO_set_retry_read(bio);
  return -1;
}

int TlsStream::write_lower(BIO* bio, const char* bytes, int size) {
  const iovec piece{const_cast<char*>(bytes), static_cast<std::size_t>(size)};
  const auto written = static_cast<TlsStream*>(BIO_get_data(bio))->lower_->write({&piece, 1});
  BIO_clear_retry_flags(bio);
  if (written == 0) BIO_set_retry_write(bio);
  return written > 0 ? static_cast<int>(*written) : -1;
}

TlsStream::Step TlsStream::handshake() {
  ERR_clear_error();
  const int error = SSL_get_error(session_.get(), SSL_do_handshake(session_.get()));
  std::string reason = take_tls_error();
  if (error == SSL_ERROR_WANT_READ) return {Progress::wants_input};
  if (error == SSL_ERROR_WANT_WRITE) return {Progress::wants_output};
  open_ = error == SSL_ERROR_NONE;
  if (open_) return {Progress::done};
  if (const long result = SSL_get_verify_result(session_.get()); result != X509_V_OK && SSL_is_server(session_.get()))
    reason.append(": ").append(X509_verify_cert_error_string(result));
  return {Progress::failed, std::move(reason)};
}

/// Call it after a read or write without success. Returns false if the connection has ended.
bool TlsStream::must_wait(int result) {
  const int error = SSL_get_error(session_.get(), result);
  if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) return true;
  ERR_clear_error();  // other connections of this thread would take the error for their own
  if (error != SSL_ERROR_ZERO_RETURN) open_ = false;
  return false;
}

ByteStream::Input TlsStream::read(std::span<char> room) {
  // An earlier read says nothing about the socket: bytes may have arrived since, and the poller reports them only once.
  last_input_.reset();
  std::size_t bytes = 0;
  if (SSL_read_ex(session_.get(), room.data(), room.size(), &bytes) == 1)
    return {.bytes = bytes,
            .more = !last_input_ || last_input_->more || SSL_has_pending(session_.get()) == 1,
            .ended = false};
  if (!must_wait(0)) return {.bytes = 0, .more = false, .ended = true};
  // OpenSSL also returns after a record without data, although more may follow.
  return {
      .bytes = 0, .more = (!last_input_ || last_input_->bytes > 0) && SSL_want_read(session_.get()), .ended = false};
}

bool TlsStream::has_sent_key() const {
  EVP_PKEY* key = nullptr;
  const bool exists = SSL_ctrl(session_.get(), SSL_CTRL_GET_TMP_KEY, 0, &key) == 1;
  EVP_PKEY_free(key);
  return exists;
}

bool TlsStream::at_end() {
  char next = 0;
  const int result = SSL_peek(session_.get(), &next, 1);
  return result <= 0 && !must_wait(result);
}

std::optional<std::size_t> TlsStream::write(std::span<const iovec> pieces) {
  std::size_t offered = 0;
  for (const iovec& piece : pieces) offered += piece.iov_len;
  std::optional<Cork> cork;
  if (offered >= corked_bytes_min) cork.emplace(descriptor());
  TlsRecords records(pieces);
  std::size_t written = 0;
  for (std::string_view record = records.next(); !record.empty(); record = records.next()) {
    const int result = SSL_write(session_.get(), record.data(), static_cast<int>(record.size()));
    if (result <= 0) return must_wait(result) ? std::optional(written) : std::nullopt;
    written += record.size();
  }
  return written;
}

void TlsStream::send_close_notify() {
  if (std::exchange(open_, false) && SSL_shutdown(session_.get()) < 0) ERR_clear_error();
}

void TlsStream::shut_down() {
  send_close_notify();
  lower_->shut_down();
}

void TlsStream::reset_on_close() {
  open_ = false;
  lower_->reset_on_close();
}

std::string TlsStream::channel_binding() const {
  constexpr std::string_view label = "EXPORTER-Channel-Binding";
  std::array<unsigned char, 32> out{};
  if (SSL_export_keying_material(session_.get(), out.data(), out.size(), label.data(), label.size(), nullptr, 0, 0) !=
      1)
    std::terminate();  // Most likely out of memory. A binding of zeros would be unsafe.
  return {out.begin(), out.end()};
}

std::optional<std::vector<api::CertificateName>> TlsStream::client_names() const {
  const X509* const certificate = SSL_get0_peer_certificate(session_.get());
  if (!certificate) return std::nullopt;
  return names_in(certificate);
}

}  // namespace muster::net
