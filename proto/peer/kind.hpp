#pragma once

#include <cstdint>

namespace muster::peer {

/// The kind of a message, which is its first element. Never reuse a number.
enum class Kind : std::uint8_t {
  changes = 1,
  applied,
  pull,
  state_chunk,
  chunk_applied,
  beacon,
  renewals,
  lease_states,
  digest_ask,
  digests,
  leaf_digests,
  repair,
  report,
  release,
  probe_request,
  probe_response,
  open_ports = 19,
  check_notes = 21,
  store_request,
  store_response,
  port_notes = 25,
};

/// Kinds that are no Message, so decode() reports them as unknown: see watchers.hpp and notices.hpp.
/// The next kind is 26.
inline constexpr std::uint8_t watchers_request_kind = 17;
inline constexpr std::uint8_t watchers_response_kind = 18;
inline constexpr std::uint8_t notices_kind = 20;
inline constexpr std::uint8_t data_report_kind = 24;

}  // namespace muster::peer
