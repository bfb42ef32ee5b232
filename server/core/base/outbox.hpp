#pragma once

#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "proto/peer/message.hpp"

namespace muster::core {

/// The limit for the size of all records in one message. A single record may be larger, since links accept messages of
/// some megabytes.
inline constexpr std::size_t message_bytes_max = 512 * 1024;

/// Splits pairs of a key and a value into parts that fit into one message each.
template <class Pairs>
auto in_parts(const Pairs& pairs) {
  std::vector<std::vector<std::pair<model::Key, typename Pairs::value_type::second_type>>> parts;
  std::size_t bytes = message_bytes_max;
  for (const auto& [key, value] : pairs) {
    if (bytes >= message_bytes_max) {
      parts.emplace_back();
      bytes = 0;
    }
    parts.back().emplace_back(key, value);
    bytes += key.service.size() + key.id.size() + 16;
  }
  return parts;
}

/// A message to one peer, or to all linked peers.
struct Outgoing {
  std::optional<model::Origin> to;  ///< the receiver; empty if the message is for all linked peers
  peer::Message message;
};

/// Messages that wait to be sent to peers, in order. The node empties it after every event.
class Outbox {
 public:
  void send(const model::Origin& to, peer::Message message) { messages_.push_back({to, std::move(message)}); }
  void send_all(peer::Message message) { messages_.push_back({std::nullopt, std::move(message)}); }
  std::vector<Outgoing> take() { return std::exchange(messages_, {}); }

 private:
  std::vector<Outgoing> messages_;
};

}  // namespace muster::core
