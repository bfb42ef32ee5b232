#pragma once

#include <sys/socket.h>
#include <sys/un.h>

#include <string_view>

#include "server/app/process/log.hpp"

namespace muster::app {

/// Sends the datagrams of sd_notify(3). Its manual page invites programs to do that themselves, and libsystemd would
/// add its libraries for compression and cryptography to the archive.
class NotifySocket {
 public:
  /// `address` is a path, or `@` and the name of an abstract socket. If it is empty or unusable, the socket stays
  /// closed. Otherwise it stays open, so that a node without free file descriptors can still send.
  NotifySocket(std::string_view address, Log& log);
  ~NotifySocket();
  NotifySocket(const NotifySocket&) = delete;
  NotifySocket& operator=(const NotifySocket&) = delete;

  bool is_open() const { return descriptor_ >= 0; }
  /// Never waits. Returns false if the message was not sent, and logs the first such failure.
  bool send(std::string_view message);

 private:
  void warn_once(int error);

  Log& log_;
  sockaddr_un address_{};
  socklen_t address_size_ = 0;
  int descriptor_ = -1;
  bool has_warned_ = false;
};

}  // namespace muster::app
