#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/net/io/byte_stream.hpp"
#include "server/net/tls/tls_context.hpp"

namespace muster::net {

/// TLS over another stream. The context decides whether this end is the server. Use it on one thread at a time.
class TlsStream final : public ByteStream {
 public:
  enum class Progress : std::uint8_t { done, wants_input, wants_output, failed };
  struct Step {
    Progress progress;
    std::string reason = {};  ///< why it has failed; empty if the other side closed the connection
  };

  /// `context` need not outlive the stream. Throws std::bad_alloc.
  TlsStream(const TlsContext& context, std::unique_ptr<ByteStream> lower);
  ~TlsStream() override;
  TlsStream(const TlsStream&) = delete;
  TlsStream& operator=(const TlsStream&) = delete;

  /// Makes a client send this DNS name as SNI. Call it before handshake().
  void set_server_name(std::string name);
  /// Makes a server agree to HTTP/2 if the client asks for it by ALPN. Call it before handshake().
  void offer_http2() { net::offer_http2(session_.get()); }
  /// Call it until it is done, before read() and write().
  Step handshake();
  /// Whether this end has sent its part of the key exchange. A server has then done its costly step.
  bool has_sent_key() const;
  /// The names in the verified certificate of the client. None if it sent no certificate.
  std::optional<std::vector<api::CertificateName>> client_names() const;
  TlsContext::Time certificate_expiry() const { return client_expiry(session_.get()); }
  /// Whether the next read() would report the end.
  bool at_end();

  Input read(std::span<char> room) override;
  std::optional<std::size_t> write(std::span<const iovec> pieces) override;
  std::size_t unacknowledged() const override { return lower_->unacknowledged(); }
  void shut_down() override;
  void reset_on_close() override;
  int descriptor() const override { return lower_->descriptor(); }
  std::string channel_binding() const override;

 private:
  static int read_lower(BIO* bio, char* room, int size);
  static int write_lower(BIO* bio, const char* bytes, int size);
  bool must_wait(int result);
  void send_close_notify();

  std::unique_ptr<ByteStream> lower_;
  std::unique_ptr<SSL, void (*)(SSL*)> session_;
  std::optional<Input> last_input_;  ///< of `lower_`; none if the last read() used only buffered records
  bool open_ = false;                ///< the handshake is done, and nothing has failed or been closed since
};

}  // namespace muster::net
