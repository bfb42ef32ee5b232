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
  check_notes = 21,
  store_request,
  store_response,
  port_reports = 26,
};

/// Kinds that are no Message, so decode() reports them as unknown: see watchers.hpp and notices.hpp.
/// 0.7.0 used 15, 16, 19 and 25 for ports. The next kind is 28.
inline constexpr std::uint8_t watchers_request_kind = 17;
inline constexpr std::uint8_t watchers_response_kind = 18;
inline constexpr std::uint8_t notices_kind = 20;
inline constexpr std::uint8_t data_report_kind = 24;
inline constexpr std::uint8_t caller_report_kind = 27;

}  // namespace muster::peer
