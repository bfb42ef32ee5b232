#include "server/app/process/listeners.hpp"

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <sys/socket.h>

#include "server/store/file.hpp"

namespace muster::app {

bool has_listener(const std::string& address, std::uint16_t port) {
  struct {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } request{};
  request.header.nlmsg_len = sizeof request;
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST;
  request.body.sdiag_family = address.contains(':') ? AF_INET6 : AF_INET;
  request.body.sdiag_protocol = IPPROTO_TCP;
  // Without a remote address, the kernel looks for the socket that would get a new connection.
  inet_diag_sockid& wanted = request.body.id;
  wanted.idiag_sport = htons(port);
  wanted.idiag_cookie[0] = wanted.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  if (::inet_pton(request.body.sdiag_family, address.c_str(), &wanted.idiag_src) != 1) return false;

  const store::FileDescriptor kernel(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  nlmsghdr response{};
  return ::send(kernel.get(), &request, sizeof request, 0) > 0 &&
         ::recv(kernel.get(), &response, sizeof response, MSG_DONTWAIT) > 0 &&
         response.nlmsg_type == SOCK_DIAG_BY_FAMILY;
}

}  // namespace muster::app
