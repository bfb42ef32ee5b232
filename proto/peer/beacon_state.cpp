#include "proto/peer/beacon_state.hpp"

#include "proto/peer/cbor_writer.hpp"

namespace muster::peer {
namespace {

constexpr unsigned flag_ready = 1;
constexpr unsigned flag_full = 2;
constexpr unsigned flag_repeat = 4;
constexpr unsigned all_flags = 7;

void put_varint(std::string& out, std::uint64_t value) {
  for (; value >= 0x80; value >>= 7) out.push_back(static_cast<char>(value | 0x80));
  out.push_back(static_cast<char>(value));
}

bool read_varint(std::string_view& rest, std::uint64_t& value) {
  value = 0;
  for (unsigned shift = 0; shift < 64 && !rest.empty(); shift += 7) {
    const auto byte = static_cast<std::uint8_t>(rest.front());
    rest.remove_prefix(1);
    if (shift == 63 && byte > 1) return false;
    value |= std::uint64_t{byte & 0x7fu} << shift;
    if (byte < 0x80) return true;
  }
  return false;
}

bool read_word(std::string_view& rest, std::uint64_t& word) {
  if (rest.size() < 8) return false;
  word = 0;
  for (std::size_t at = 0; at < 8; ++at) word = word << 8 | static_cast<std::uint8_t>(rest[at]);
  rest.remove_prefix(8);
  return true;
}

}  // namespace

std::string pack_state(const Beacon& beacon) {
  std::string out;
  out.reserve(40 + 24 * beacon.relayed.size());
  out.push_back(static_cast<char>((beacon.ready ? flag_ready : 0) | (beacon.full ? flag_full : 0) |
                                  (beacon.repeat ? flag_repeat : 0)));
  put_varint(out, beacon.tick);
  append_word(out, beacon.known_digest);
  append_word(out, beacon.content);
  append_word(out, beacon.leases.sum);
  put_varint(out, beacon.leases.count);
  for (const auto& [origin, tick] : beacon.relayed) {
    append_word(out, origin.node);
    put_varint(out, origin.boot);
    put_varint(out, tick);
  }
  return out;
}

std::string_view unpack_state(std::string_view bytes, Beacon& beacon) {
  if (bytes.empty() || static_cast<std::uint8_t>(bytes.front()) > all_flags) return "flags";
  const unsigned flags = static_cast<std::uint8_t>(bytes.front());
  bytes.remove_prefix(1);
  beacon.ready = (flags & flag_ready) != 0;
  beacon.full = (flags & flag_full) != 0;
  beacon.repeat = (flags & flag_repeat) != 0;
  if (!read_varint(bytes, beacon.tick)) return "tick";
  if (!read_word(bytes, beacon.known_digest)) return "known_digest";
  if (!read_word(bytes, beacon.content)) return "content";
  if (!read_word(bytes, beacon.leases.sum)) return "leases.sum";
  if (!read_varint(bytes, beacon.leases.count)) return "leases.count";
  while (!bytes.empty()) {
    Origin origin;
    std::uint64_t tick = 0;
    if (!read_word(bytes, origin.node) || !read_varint(bytes, origin.boot) || !read_varint(bytes, tick))
      return "relayed";
    beacon.relayed.emplace_back(origin, tick);
  }
  return {};
}

}  // namespace muster::peer
