#include "server/net/io/byte_stream.hpp"

#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>

namespace muster::net {
namespace {

bool would_wait(int error) {
  return error == EAGAIN || error == EWOULDBLOCK;
}

}  // namespace

TcpStream::~TcpStream() {
  ::close(descriptor_);
}

ByteStream::Input TcpStream::read(std::span<char> room) {
  ssize_t count = 0;
  do {
    count = ::recv(descriptor_, room.data(), room.size(), 0);
  } while (count < 0 && errno == EINTR);
  if (count < 0) return {.bytes = 0, .more = false, .ended = !would_wait(errno)};
  const auto bytes = static_cast<std::size_t>(count);
  // If fewer bytes came than there was room for, the socket is empty, and another call would fail.
  return {.bytes = bytes, .more = bytes == room.size(), .ended = bytes == 0};
}

std::optional<std::size_t> TcpStream::write(std::span<const iovec> pieces) {
  msghdr message{};
  message.msg_iov = const_cast<iovec*>(pieces.data());  // The kernel only reads them.
  message.msg_iovlen = pieces.size();
  ssize_t count = 0;
  do {
    count = pieces.size() == 1 ? ::send(descriptor_, pieces[0].iov_base, pieces[0].iov_len, MSG_NOSIGNAL)
                               : ::sendmsg(descriptor_, &message, MSG_NOSIGNAL);
  } while (count < 0 && errno == EINTR);
  if (count >= 0) return static_cast<std::size_t>(count);
  return would_wait(errno) ? std::optional<std::size_t>(0) : std::nullopt;
}

std::size_t TcpStream::unacknowledged() const {
  int bytes = 0;
  if (::ioctl(descriptor_, SIOCOUTQ, &bytes) != 0) return 0;
  return static_cast<std::size_t>(bytes);
}

void TcpStream::shut_down() {
  ::shutdown(descriptor_, SHUT_WR);
}

void TcpStream::reset_on_close() {
  const ::linger at_once{.l_onoff = 1, .l_linger = 0};
  static_cast<void>(::setsockopt(descriptor_, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once));
}

}  // namespace muster::net
