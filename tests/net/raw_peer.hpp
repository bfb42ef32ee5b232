#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include <boost/asio/io_context.hpp>

#include "server/net/peers/handshake.hpp"
#include "server/net/peers/peers.hpp"

namespace muster::test {

/// The other end of a link, which sends exactly the given bytes. While it waits, it runs the loop of the node under
/// test.
class RawPeer {
 public:
  /// `receive_buffer` sets SO_RCVBUF. A peer that reads little needs a small one. With 0, the kernel chooses.
  RawPeer(boost::asio::io_context& loop, std::uint16_t port, int receive_buffer = 0,
          const std::string& to = "127.0.0.1", const std::string& from = "0.0.0.0");
  ~RawPeer();
  RawPeer(const RawPeer&) = delete;
  RawPeer& operator=(const RawPeer&) = delete;

  void send(std::string_view bytes);
  /// Waits for the head of a response and returns its status. head() returns the rest.
  unsigned status();
  const std::string& head() const { return head_; }
  /// Requests the upgrade and returns the status. `headers` are additional header lines.
  unsigned upgrade(std::string_view headers = {});
  /// Returns the payload of the next frame; opcode() returns its opcode. Returns none if the other end has closed the
  /// connection.
  std::optional<std::string> frame();
  unsigned opcode() const { return opcode_; }
  /// Waits for a close frame and returns its reason, or "" if the connection ended without one. Skips other frames.
  std::string farewell();
  /// Completes the handshake, so that the node has a link.
  void greet(const net::PeerIdentity& identity);
  void greet(net::Handshake handshake);
  /// Reads until the other end closes the connection.
  std::string rest();
  bool is_closed();

 private:
  bool receive();
  bool wait_for(std::size_t bytes);

  boost::asio::io_context& loop_;
  int socket_ = -1;
  std::string in_;
  std::string head_;
  unsigned opcode_ = 0;
  bool ended_ = false;
};

inline constexpr unsigned text_frame = 1;
inline constexpr unsigned binary_frame = 2;

/// A frame as the dialing side sends it. `length` is a false length to write into its header.
std::string frame_of(std::string_view payload, unsigned opcode = binary_frame, std::optional<std::size_t> length = {});
std::string item(std::string_view bytes);
net::Handshake handshake_of(const net::PeerIdentity& identity, net::Handshake::Role role);

}  // namespace muster::test
