#include "server/app/process/notify_socket.hpp"

#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <system_error>
#include <utility>

#include "config/value.hpp"

namespace muster::app {

NotifySocket::NotifySocket(std::string_view address, Log& log) : log_(log) {
  if (address.empty()) return;
  const bool is_abstract = address.starts_with('@');
  if ((!is_abstract && !address.starts_with('/')) || address.size() >= sizeof address_.sun_path) {
    log_->warn("NOTIFY_SOCKET is ignored: {} must begin with / or @, and have fewer than {} bytes",
               config::quoted(address), sizeof address_.sun_path);
    return;
  }
  address_.sun_family = AF_UNIX;
  address.copy(address_.sun_path, address.size());
  if (is_abstract) address_.sun_path[0] = '\0';
  address_size_ = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + address.size());
  descriptor_ = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (!is_open()) warn_once(errno);
}

NotifySocket::~NotifySocket() {
  if (is_open()) ::close(descriptor_);
}

bool NotifySocket::send(std::string_view message) {
  const auto* to = reinterpret_cast<const sockaddr*>(&address_);
  if (::sendto(descriptor_, message.data(), message.size(), MSG_NOSIGNAL, to, address_size_) >= 0) return true;
  warn_once(errno);
  return false;
}

void NotifySocket::warn_once(int error) {
  if (std::exchange(has_warned_, true)) return;
  log_->warn("cannot notify the service manager at NOTIFY_SOCKET: {}; this is logged once",
             std::generic_category().message(error));
}

}  // namespace muster::app
