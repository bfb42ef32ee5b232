#pragma once

#include <cstdint>
#include <string_view>

namespace muster::net {

/// Why a link or an attempt to link has ended, as far as a decision depends on it. The reason beside it is only for
/// operators.
enum class EndCause : std::uint8_t {
  other,
  shutting_down,
  removed_from_list,  ///< one node no longer has the other in its list of peers
  linked_already,     ///< the two nodes have another link
  caller_not_listed,  ///< there is no secret, and the list of the called node lacks the caller
  secret_refused,
  release_refused,  ///< the other node is too old
  message_refused,
  connection_refused,  ///< the host answers, but no process listens at the port
  connection_closed,   ///< by the other side, without a reason
};

/// Whether the link was ended on purpose, so that the silence of the other node is no sign of a partition.
inline bool has_left(EndCause cause) {
  return cause == EndCause::shutting_down || cause == EndCause::removed_from_list;
}

// A node tells the other side the cause only through the text of its close frame. Earlier releases send and recognise
// these words, so they are part of the peer protocol and must not change.
inline constexpr const char* shutting_down = "the node is shutting down";
inline constexpr const char* removed_from_list = "the node was removed from the list of peers";
inline constexpr const char* linked_already = "both nodes have a link already";
inline constexpr std::string_view not_in_peers = " is not in cluster.peers of the called node";  ///< after an address
inline constexpr std::string_view message_refused = "refused: ";                                 ///< before the details

/// Reads the text of a close frame. No other code examines the words of a reason.
inline EndCause cause_in_close_frame(std::string_view text) {
  const auto has = [text](std::string_view words) { return text.find(words) != std::string_view::npos; };
  if (text.starts_with(message_refused)) return EndCause::message_refused;
  if (text == shutting_down) return EndCause::shutting_down;
  if (text == removed_from_list) return EndCause::removed_from_list;
  if (text == linked_already) return EndCause::linked_already;
  if (has(not_in_peers)) return EndCause::caller_not_listed;
  // Every release names this setting when it refuses a secret.
  return has("cluster.secret") ? EndCause::secret_refused : EndCause::other;
}

}  // namespace muster::net
