#include "server/api/eureka/readers/short_deltas.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace muster::api::eureka {
namespace {

/// The reader may have read from another node meanwhile, or have given this request up.
bool is_late(const DeltaCursor& cursor, core::Monotonic pause, const core::DeltaReach& reach) {
  return pause > cursor.interval.value_or(reach.retention / 6) * 3 / 2 + std::chrono::milliseconds(500);
}

bool is_early(const DeltaCursor& cursor, core::Monotonic pause) {
  return cursor.interval && 2 * pause + std::chrono::milliseconds(500) < *cursor.interval;
}

}  // namespace

bool ShortDeltas::has_sole_reader(const DeltaCursor& cursor, const Request& request, const ClientKind& kind) {
  // A cache in the client could answer with an older list than its cookie stands for.
  return request.method == Method::get && kind.apache_http_client && !kind.proxied &&
         !request.has_header("If-None-Match") && request.header("Cookie").find(cursor.nonce) != std::string_view::npos;
}

/// An application can fetch the full list through its client without storing it, by getApplications(String). So only
/// the list of a repair or of a starting client counts. A cookie on a new connection is from an earlier one.
void ShortDeltas::note_full_read(DeltaCursor& cursor, const Request& request, bool is_repair, core::Monotonic now) {
  if (!is_repair) cursor.will_apply_response = !cursor.last_read && !request.has_header("Cookie");
  if (!cursor.last_read) cursor.last_read = now;
}

std::optional<std::uint64_t> ShortDeltas::note_delta_read(DeltaCursor& cursor, const core::DeltaReach& reach,
                                                          core::Monotonic now) const {
  if (cursor.has_ended) return std::nullopt;
  // If a connection begins with a delta, its reader has used another one, where a request may still be under way.
  cursor.will_apply_response = false;
  if (const std::optional<core::Monotonic> before = std::exchange(cursor.last_read, now)) {
    const core::Monotonic pause = now - *before;
    cursor.will_apply_response = !is_late(cursor, pause, reach) && !is_early(cursor, pause);
    // A starting client waits for a whole interval after its list. If it did not, an application has asked for that.
    if (cursor.is_interval_after_list && pause > *cursor.interval + std::chrono::milliseconds(250))
      cursor.has_applied_last = false;
    cursor.is_interval_after_list = !cursor.interval && cursor.has_applied_last;
    cursor.interval = pause;
  }
  cursor.has_applied_last = cursor.has_applied_last && cursor.will_apply_response;
  const std::optional<std::uint64_t> since = std::min(cursor.revision, cursor.earlier_revision);
  const bool is_short = cursor.has_applied_last && since && reach.changes >= whole_changes_min &&
                        *since >= std::max(first_usable_revision_, reach.oldest_revision);
  return is_short ? since : std::nullopt;
}

void ShortDeltas::note_response(DeltaCursor& cursor, std::optional<std::uint64_t> revision, std::string nonce,
                                core::Monotonic now) {
  if (cursor.has_ended) return;
  const bool is_first = std::exchange(cursor.nonce, std::move(nonce)).empty();
  if (!revision) return;
  cursor.earlier_revision = std::exchange(cursor.revision, round_down(*revision, now));
  if (is_first) cursor.earlier_revision = cursor.revision;
  cursor.has_applied_last = cursor.will_apply_response;
}

bool ShortDeltas::take_encoding_quota(std::uint64_t changes, core::Monotonic now) {
  if (now >= next_quota_at_) {
    quota_left_ = encoded_per_second_max;
    next_quota_at_ = now + std::chrono::seconds(1);
  }
  if (changes > quota_left_) return false;
  quota_left_ -= changes;
  return true;
}

/// A document can be older than the last mark, if it was encoded in the background.
std::optional<std::uint64_t> ShortDeltas::round_down(std::uint64_t revision, core::Monotonic now) {
  constexpr std::size_t marks_max = 32;
  if (marks_.empty() || (now >= next_mark_at_ && revision > marks_.back())) {
    if (marks_.size() == marks_max) marks_.pop_front();
    marks_.push_back(revision);
    next_mark_at_ = now + std::chrono::seconds(1);
  }
  const auto later = std::upper_bound(marks_.begin(), marks_.end(), revision);
  return later == marks_.begin() ? std::nullopt : std::optional(*std::prev(later));
}

}  // namespace muster::api::eureka
