#include "server/net/overload/reserved_callers.hpp"

#include <linux/filter.h>
#include <sys/socket.h>

#include <algorithm>

#include "server/net/io/endpoint.hpp"

namespace muster::net {
namespace {

// An address may open 2 connections a second and 16 at once, or eight times as many for health checks.
constexpr std::chrono::milliseconds connection_price{500};
constexpr std::chrono::milliseconds health_check_refund = connection_price * 7 / 8;
constexpr std::chrono::milliseconds caller_credit = 16 * connection_price;
constexpr std::chrono::minutes caller_left_out{1};
constexpr std::chrono::minutes caller_quiet{2};

constexpr sock_filter instruction(unsigned code, std::uint32_t value = 0, std::uint8_t skip_if_true = 0,
                                  std::uint8_t skip_if_false = 0) {
  return {static_cast<std::uint16_t>(code), skip_if_true, skip_if_false, value};
}

constexpr sock_filter load_from_ip_header(unsigned size, int offset) {
  return instruction(BPF_LD | size | BPF_ABS, static_cast<std::uint32_t>(SKF_NET_OFF + offset));
}

/// Classic BPF that computes the key of a packet's source.
std::vector<sock_filter> load_source_key() {
  constexpr int v4_source = 12;
  constexpr int v6_source = 8;
  std::vector<sock_filter> v6{load_from_ip_header(BPF_W, v6_source)};
  for (const int offset : {4, 8, 12}) {
    v6.push_back(instruction(BPF_MISC | BPF_TAX));
    v6.push_back(load_from_ip_header(BPF_W, v6_source + offset));
    v6.push_back(instruction(BPF_ALU | BPF_XOR | BPF_X));
  }
  std::vector<sock_filter> program{
      load_from_ip_header(BPF_B, 0), instruction(BPF_ALU | BPF_RSH | BPF_K, 4),  // the version
      instruction(BPF_JMP | BPF_JEQ | BPF_K, 4, 0, 2), load_from_ip_header(BPF_W, v4_source),
      instruction(BPF_JMP | BPF_JA, static_cast<std::uint32_t>(v6.size()))};
  for (const sock_filter& step : v6) program.push_back(step);
  return program;
}

}  // namespace

ReservedCallers::Key ReservedCallers::key_of(const boost::asio::ip::address& address) {
  const boost::asio::ip::address host = plain(address);
  if (host.is_v4()) return host.to_v4().to_uint();
  Key key = 0;
  const auto bytes = host.to_v6().to_bytes();
  for (std::size_t i = 0; i < bytes.size(); ++i) key ^= Key{bytes[i]} << (24 - i % 4 * 8);
  return key;
}

void ReservedCallers::note(Key key, Time now) {
  if (callers_.size() >= callers_max && !callers_.contains(key)) {
    const auto quietest = std::ranges::min_element(callers_, {}, [](const auto& one) { return one.second.noted; });
    if (now - quietest->second.noted < caller_quiet) return;
    callers_.erase(quietest);
  }
  Caller& caller = callers_[key];
  caller.noted = now;
  caller.paid_until = std::max(now, caller.paid_until - health_check_refund);
}

bool ReservedCallers::admit(Key key, Time now) {
  const auto found = callers_.find(key);
  if (found == callers_.end() || now < found->second.left_out_until) return false;
  Caller& caller = found->second;
  caller.paid_until = std::max(now, caller.paid_until) + connection_price;
  if (caller.paid_until <= now + caller_credit) return true;
  caller.left_out_until = now + caller_left_out;
  return false;
}

std::vector<ReservedCallers::Key> ReservedCallers::keys(Time now) const {
  std::vector<Key> out;
  for (const auto& [key, caller] : callers_)
    if (now >= caller.left_out_until) out.push_back(key);
  return out;
}

bool steer_connections(int listener, std::span<const ReservedCallers::Key> second,
                       std::span<const ReservedCallers::Key> third) {
  std::vector<sock_filter> program = load_source_key();
  for (const unsigned place : {1U, 2U}) {
    for (const ReservedCallers::Key key : place == 1 ? second : third) {
      program.push_back(instruction(BPF_JMP | BPF_JEQ | BPF_K, key, 0, 1));
      program.push_back(instruction(BPF_RET | BPF_K, place));
    }
  }
  program.push_back(instruction(BPF_RET | BPF_K, 0));
  const sock_fprog option{static_cast<unsigned short>(program.size()), program.data()};
  return ::setsockopt(listener, SOL_SOCKET, SO_ATTACH_REUSEPORT_CBPF, &option, sizeof option) == 0;
}

}  // namespace muster::net
