#include "server/net/dns/udp_port.hpp"

#include <cerrno>
#include <cstring>

#include <boost/asio/post.hpp>
#include <boost/system/system_error.hpp>

#include "server/net/dns/client_address.hpp"

namespace muster::net::dns {
namespace {

/// Holds some thousand queries while the loop does other work. The system may grant less.
constexpr int socket_buffer_bytes = 2 << 20;

template <class Info, class Member>
void clear_member(cmsghdr& control, Member Info::* member) {
  Info info;
  std::memcpy(&info, CMSG_DATA(&control), sizeof info);
  info.*member = 0;
  std::memcpy(CMSG_DATA(&control), &info, sizeof info);
}

/// A response must come from the address that the query went to, but may leave through another interface.
void forget_interface(msghdr& message) {
  cmsghdr* const control = CMSG_FIRSTHDR(&message);
  if (control == nullptr) return;
  if (control->cmsg_level == IPPROTO_IP)
    clear_member(*control, &in_pktinfo::ipi_ifindex);
  else
    clear_member(*control, &in6_pktinfo::ipi6_ifindex);
}

}  // namespace

UdpPort::UdpPort(boost::asio::io_context& loop, api::dns::DnsApi& api, const boost::asio::ip::udp::endpoint& place)
    : socket_(loop, place.protocol()), api_(api), on_every_address_(place.address().is_unspecified()) {
  const bool v4 = place.address().is_v4();
  const int on = 1;
  if (on_every_address_ && ::setsockopt(socket_.native_handle(), v4 ? IPPROTO_IP : IPPROTO_IPV6,
                                        v4 ? IP_PKTINFO : IPV6_RECVPKTINFO, &on, sizeof on) != 0)
    throw boost::system::system_error(errno, boost::system::system_category());
  socket_.set_option(boost::asio::socket_base::receive_buffer_size(socket_buffer_bytes));
  socket_.set_option(boost::asio::socket_base::send_buffer_size(socket_buffer_bytes));
  socket_.bind(place);
  for (unsigned index = 0; index < batch_size; ++index) prepare(index);
}

void UdpPort::prepare(unsigned index) {
  Exchange& exchange = exchanges_[index];
  exchange.query_place = {exchange.query.data(), exchange.query.size()};
  msghdr& message = queries_[index].msg_hdr;
  message.msg_name = &exchange.client;
  message.msg_namelen = sizeof exchange.client;
  message.msg_iov = &exchange.query_place;
  message.msg_iovlen = 1;
  message.msg_control = on_every_address_ ? exchange.own_address.data() : nullptr;
  message.msg_controllen = on_every_address_ ? exchange.own_address.size() : 0;
}

void UdpPort::await() {
  socket_.async_wait(boost::asio::socket_base::wait_read,
                     [weak = weak_from_this()](const boost::system::error_code& error) {
                       if (const auto self = weak.lock(); self && !error) self->serve();
                     });
}

void UdpPort::serve() {
  const int received = ::recvmmsg(socket_.native_handle(), queries_.data(), batch_size, MSG_DONTWAIT, nullptr);
  unsigned count = 0;
  for (unsigned index = 0; static_cast<int>(index) < received; ++index) {
    Exchange& exchange = exchanges_[index];
    const std::size_t size =
        api_.respond({exchange.query.data(), queries_[index].msg_len}, client_address(&exchange.client),
                     api::dns::Transport::udp, exchange.response);
    if (size == api::dns::DnsApi::later) {
      respond_later(index);
    } else if (size != 0) {
      exchange.response_place = {exchange.response.data(), size};
      msghdr& response = responses_[count++].msg_hdr = queries_[index].msg_hdr;
      response.msg_iov = &exchange.response_place;
      forget_interface(response);
    }
    prepare(index);
  }
  send(count);
  if (received < static_cast<int>(batch_size)) return await();  // Fires at once if more have arrived.
  boost::asio::post(socket_.get_executor(), [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->serve();
  });
}

void UdpPort::send(unsigned count) {
  for (unsigned done = 0; done < count;) {
    const int sent = ::sendmmsg(socket_.native_handle(), &responses_[done], count - done, MSG_DONTWAIT);
    done += sent > 0 ? static_cast<unsigned>(sent) : 1;  // One client without a route must not cost the others theirs.
  }
}

void UdpPort::respond_later(unsigned index) {
  if (waiting_ == waiting_max) return;
  ++waiting_;
  const Exchange& exchange = exchanges_[index];
  api_.when_ready([weak = weak_from_this(), client = exchange.client, own_address = exchange.own_address,
                   header = queries_[index].msg_hdr,
                   query = std::string(exchange.query.data(), queries_[index].msg_len)] {
    const auto self = weak.lock();
    if (!self) return;
    --self->waiting_;
    Exchange late{client, own_address, {}, {}, {}, {}};
    late.response_place = {late.response.data(),
                           self->api_.respond(query, client_address(&client), api::dns::Transport::udp, late.response,
                                              /*has_waited=*/true)};
    msghdr response = header;
    response.msg_name = &late.client;
    response.msg_iov = &late.response_place;
    if (self->on_every_address_) response.msg_control = late.own_address.data();
    forget_interface(response);
    ::sendmsg(self->socket_.native_handle(), &response, MSG_DONTWAIT);
  });
}

}  // namespace muster::net::dns
