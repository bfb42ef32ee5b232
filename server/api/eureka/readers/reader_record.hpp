#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/core/base/time.hpp"

namespace muster::api::eureka {

/// What is known about one reader of the registry, or about several that cannot be told apart. A reader that returns
/// cookies carries its record in one, so that the record follows it through proxies and to other nodes.
struct ReaderRecord {
  core::Monotonic first_read{0};
  core::Monotonic last_read{0};  ///< of a read that was served
  core::Monotonic repaired_at{0};
  core::Monotonic interval{0};                     ///< before the last delta; 0 until that is known
  std::optional<core::Monotonic> doubted_at = {};  ///< since when its list may lack changes that no delta has
  std::uint32_t node = 0;                          ///< the process that has served the last read
  /// DeltaReach::cluster, or 0 if that has changed since the last repair.
  std::uint32_t cluster = 0;
  std::uint8_t irregularity = 0;  ///< grows with each uneven interval, and falls with each even one
  bool owes_full_read = false;    ///< it has got a wrong hash, and has not fetched the full list since

  // A cookie has none of the following members.

  /// The last doubt that concerns all readers of this record. Unlike `doubted_at`, one repair does not end it.
  std::optional<core::Monotonic> all_doubted_at = {};
  bool got_full_list = false;  ///< from this process
  bool was_refused_in_refill = false;
  bool is_starting = false;     ///< the last read was a full list with instances, which a delta should follow
  bool saw_two_starts = false;  ///< another full read has followed instead

  /// Notes the time since the last read. Returns whether it fits one reader with a fixed interval.
  bool note_interval(core::Monotonic pause, core::Monotonic usual_interval);
  /// Whether the intervals are so uneven that several readers seem to share the record.
  bool is_shared() const;
};

/// Returns `NAME=VALUE`. Its times are by the wall clock, so other nodes can read them. It ends with a dot and `nonce`.
std::string to_cookie(const ReaderRecord& record, std::uint32_t nonce, core::Now now);
/// Reads the header `Cookie`. Returns nothing if it has no valid record. Times in the future become the present.
std::optional<ReaderRecord> from_cookies(std::string_view cookies, core::Now now);

}  // namespace muster::api::eureka
