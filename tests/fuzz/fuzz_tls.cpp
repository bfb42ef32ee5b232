// Sends data through two TLS streams. The input decides how the data is cut into pieces, and how much the network
// accepts at a time. All data must arrive unchanged, although the reader reads only when a poller would wake it.
#include <openssl/pem.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <vector>

#include "server/net/tls/tls_stream.hpp"

namespace {

using namespace muster::net;

/// One direction of a connection.
struct Pipe {
  std::string bytes;
  std::size_t room = SIZE_MAX;
};

struct PipeStream final : ByteStream {
  PipeStream(Pipe& input, Pipe& output) : in(input), out(output) {}
  Input read(std::span<char> room) override {
    const std::size_t size = in.bytes.copy(room.data(), room.size());
    in.bytes.erase(0, size);
    return {.bytes = size, .more = size == room.size(), .ended = false};
  }
  std::optional<std::size_t> write(std::span<const iovec> pieces) override {
    const std::size_t size = std::min(out.room, pieces[0].iov_len);
    out.bytes.append(static_cast<const char*>(pieces[0].iov_base), size);
    out.room -= size;
    return size;
  }
  std::size_t unacknowledged() const override { return out.bytes.size(); }
  void shut_down() override {}
  void reset_on_close() override {}
  int descriptor() const override { return -1; }
  std::string channel_binding() const override { return {}; }

  Pipe &in, &out;
};

TlsContextPtr self_signed() {
  EVP_PKEY* const key = EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256");
  X509* const certificate = X509_new();
  X509_gmtime_adj(X509_getm_notBefore(certificate), 0);
  X509_gmtime_adj(X509_getm_notAfter(certificate), 3600);
  X509_set_pubkey(certificate, key);
  X509_sign(certificate, key, EVP_sha256());
  BIO* const file = BIO_new(BIO_s_mem());
  PEM_write_bio_X509(file, certificate);
  PEM_write_bio_PrivateKey(file, key, nullptr, nullptr, 0, nullptr, nullptr);
  std::string pem(BIO_ctrl_pending(file), '\0');
  BIO_read(file, pem.data(), static_cast<int>(pem.size()));
  BIO_free(file);
  X509_free(certificate);
  EVP_PKEY_free(key);
  return std::get<TlsContextPtr>(TlsContext::for_server({pem, pem, std::nullopt}));
}

/// Returns false if the stream has ended.
bool read_available(TlsStream& stream, std::size_t at_a_time, std::string& received) {
  std::string room(at_a_time, '\0');
  for (;;) {
    const ByteStream::Input input = stream.read(room);
    received.append(room, 0, input.bytes);
    if (!input.more) return !input.ended;
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const TlsContextPtr context = self_signed();
  Pipe up, down;
  TlsStream server(*context, std::make_unique<PipeStream>(up, down));
  TlsStream client(TlsContext::for_peers(), std::make_unique<PipeStream>(down, up));
  std::string sent, received;
  for (int flight = 0; flight < 2; ++flight)
    for (TlsStream* end : {&client, &server}) end->handshake();
  if (server.channel_binding() != client.channel_binding()) std::abort();

  std::size_t used = 0;
  const auto number = [&] { return used < size ? 1 + std::size_t{data[used++]} * 128 : 20'000; };
  for (std::size_t i = number(); i > 0; --i) sent += std::to_string(i);
  for (std::size_t written = 0; written < sent.size();) {
    std::vector<iovec> pieces;
    for (std::size_t at = written; at < sent.size(); at += pieces.back().iov_len)
      pieces.push_back({sent.data() + at, std::min(number() - 1, sent.size() - at)});
    down.room = number();
    written += server.write(pieces).value();
    if (!read_available(client, number(), received)) std::abort();
  }
  if (received != sent) std::abort();

  // Bytes that somebody inserts into the connection never arrive as data.
  up.bytes.append(reinterpret_cast<const char*>(data), size);
  read_available(server, 4096, received);
  if (received != sent) std::abort();
  return 0;
}
