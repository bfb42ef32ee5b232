#include "client/cli/register/claim.hpp"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "client/cpp/src/registry/names.hpp"

namespace muster::cli {

bool Claim::take(const RegisterOptions& options) {
  if (socket_ >= 0) return true;
  const NewInstance& instance = options.instance;
  const std::string name = "muster-register-" + registry::sha256(instance.service + "/" + instance.id + "/" +
                                                                 instance.address + "/" + std::to_string(options.port));
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  name.copy(&address.sun_path[1], sizeof address.sun_path - 1);  // an abstract name: no file, and one for each network
  socket_ = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  // In a sandbox that forbids such sockets, every command registers.
  if (::bind(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 || errno != EADDRINUSE) {
    return true;
  }
  release();
  return false;
}

void Claim::release() {
  if (socket_ >= 0) ::close(std::exchange(socket_, -1));
}

}  // namespace muster::cli
