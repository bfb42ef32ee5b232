#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace muster::dns {

inline constexpr std::size_t header_bytes = 12;
/// A longer query counts as malformed. A question has at most 259 bytes, and EDNS pads a query to 128 bytes.
inline constexpr std::size_t query_bytes_max = 1024;
inline constexpr std::size_t plain_udp_bytes_max = 512;
/// What responses offer. It fits into the smallest packet of IPv6.
inline constexpr std::size_t offered_udp_bytes = 1232;
/// For a client that offers as much. HAProxy does not ask again over TCP, so its users raise its offer instead.
inline constexpr std::size_t udp_bytes_max = 16'384;
inline constexpr std::size_t tcp_bytes_max = 65'535;

/// A query may have any other value too.
enum class Type : std::uint16_t {
  a = 1,
  ns = 2,
  cname = 5,
  soa = 6,
  aaaa = 28,
  srv = 33,
  ixfr = 251,
  axfr = 252,
  any = 255
};

enum class Code : std::uint8_t {
  no_error = 0,
  format_error = 1,
  server_failure = 2,
  no_such_name = 3,
  not_implemented = 4,
  refused = 5,
  bad_version = 16,
};

struct Query {
  std::string_view bytes;     ///< the whole message
  std::string_view question;  ///< as it was sent; empty if it cannot be read
  /// In lower case, without the last dot. Each byte of a label for which is_name_letter() is false is a '?', except
  /// for the '=' of tags. So what begins at `name[i]` begins at `header_bytes + i` in the message.
  std::string name;
  Type type = Type::a;
  Code problem = Code::no_error;  ///< why the query has no answer, whatever the server knows
  bool edns = false;
  bool dnssec_ok = false;
  std::size_t udp_bytes = plain_udp_bytes_max;  ///< the longest response that may go over UDP
};

/// In lower case.
constexpr bool is_name_letter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
}

/// Returns false if the message must get no response: it has no header, or is a response itself. Reuses the memory of
/// `out`, which then points into `bytes`.
bool read_query(std::string_view bytes, Query& out);

}  // namespace muster::dns
