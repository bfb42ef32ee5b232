#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <optional>
#include <span>
#include <string>

namespace muster::net {

/// The bytes of one connection, in both directions. No function waits. The destructor closes the connection.
///
/// A TlsStream may have to read before it can write, and may keep bytes that
/// the poller does not know of. The rules for `more` and write() allow for that.
class ByteStream {
 public:
  struct Input {
    std::size_t bytes = 0;
    bool more = false;   ///< call read() again now, since the poller may not report the remaining bytes
    bool ended = false;  ///< the other side has closed its direction, or the connection is broken
  };

  virtual ~ByteStream() = default;

  virtual Input read(std::span<char> room) = 0;
  /// Returns how many bytes were accepted, or none if the connection is broken. If not all were accepted, write the
  /// rest when the poller reports that the socket is writable or readable. The next call must begin with that rest.
  virtual std::optional<std::size_t> write(std::span<const iovec> pieces) = 0;
  /// How many of the written bytes the other side has not acknowledged yet.
  virtual std::size_t unacknowledged() const = 0;

  /// Tells the other side that no more bytes follow. It can still send.
  virtual void shut_down() = 0;
  /// Makes the destructor drop unsent bytes and reset the connection.
  virtual void reset_on_close() = 0;

  /// The socket, for the poller.
  virtual int descriptor() const = 0;
  /// Bytes that only the two ends of this TLS session know (RFC 9266). Empty without TLS.
  virtual std::string channel_binding() const = 0;
};

class TcpStream final : public ByteStream {
 public:
  /// Owns `descriptor`, a connected and non-blocking socket.
  explicit TcpStream(int descriptor) : descriptor_(descriptor) {}
  ~TcpStream() override;
  TcpStream(const TcpStream&) = delete;
  TcpStream& operator=(const TcpStream&) = delete;

  Input read(std::span<char> room) override;
  std::optional<std::size_t> write(std::span<const iovec> pieces) override;
  std::size_t unacknowledged() const override;
  void shut_down() override;
  void reset_on_close() override;
  int descriptor() const override { return descriptor_; }
  std::string channel_binding() const override { return {}; }

 private:
  const int descriptor_;
};

}  // namespace muster::net
