#include "tests/sim/cluster/healing/readers/dns.hpp"

namespace muster::sim::healing {
namespace {

using namespace std::string_literals;

std::size_t byte_at(const std::string& message, std::size_t at) {
  return static_cast<unsigned char>(message.at(at));
}

std::size_t word_at(const std::string& message, std::size_t at) {
  return byte_at(message, at) << 8 | byte_at(message, at + 1);
}

std::size_t end_of_name(const std::string& message, std::size_t at) {
  constexpr std::size_t pointer = 0xc0;
  for (; byte_at(message, at) != 0; at += byte_at(message, at) + 1)
    if (byte_at(message, at) >= pointer) return at + 2;
  return at + 1;
}

/// The first label of an SRV target is its address in hex.
std::string address_in_name(const std::string& message, std::size_t at) {
  std::string out;
  for (std::size_t i = 0; i < 4; ++i)
    out += (i > 0 ? "." : "") + std::to_string(std::stoi(message.substr(at + 1 + 2 * i, 2), nullptr, 16));
  return out;
}

}  // namespace

void DnsReader::ask() {
  const std::string header = "\0\1\0\0\0\1\0\0\0\0\0\1"s, srv_in = "\0\x21\0\1"s, edns = "\0\0\x29\x20\0\0\0\0\0\0\0"s;
  const std::string question = static_cast<char>(service.size()) + service + "\7service\6muster\0"s + srv_in;
  client.send({.port = Port::dns, .body = header + question + edns}, [this](const Reply& reply) {
    if (reply.ok()) take(reply.body);
    client.after(interval, [this] { ask(); });
  });
}

void DnsReader::take(const std::string& message) {
  constexpr std::size_t header_bytes = 12, nxdomain = 3;
  if (const std::size_t code = byte_at(message, 3) % 16; code != 0 && code != nxdomain) return client.fail();
  List records;
  std::size_t at = end_of_name(message, header_bytes) + 4;
  for (std::size_t left = word_at(message, 6); left > 0; --left) {
    const std::size_t data = end_of_name(message, at) + 10;  // the priority, the weight, the port and the target
    records.insert({service, address_in_name(message, data + 6) + ':' + std::to_string(word_at(message, data + 4)),
                    static_cast<double>(word_at(message, data + 2))});
    at = data + word_at(message, data - 2);
  }
  keep(std::move(records));
}

}  // namespace muster::sim::healing
