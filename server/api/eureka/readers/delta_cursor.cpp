#include "server/api/eureka/readers/delta_cursor.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "server/core/base/guesses.hpp"

namespace muster::api::eureka {
namespace {

/// A *window* is a delta with the changes of this many seconds. All readers share it, and it is encoded only while it
/// is read. Each change goes twice, so a reader that fetches every 30 s needs a little over 60 s. The lengths lie just
/// above twice the usual intervals. Long windows cost most to encode, so there are few of them.
constexpr std::array windows_s{3, 5, 7, 11, 13, 17, 21, 24, 31, 41, 52, 61, 63, 72, 95, 125, 155, 250, 610};
/// A delta with fewer changes stays whole, since little would be saved.
constexpr std::size_t changes_for_a_window_min = 200;
constexpr int postponed_in_a_row_max = 2;
constexpr std::chrono::milliseconds timer_jitter{250};

}  // namespace

bool DeltaCursor::has_sole_reader(const Request& request, const ClientKind& kind) const {
  // A cache in the client could answer with an older list than its cookie stands for.
  return request.method == Method::get && kind.apache_http_client && !kind.proxied &&
         !request.has_header("If-None-Match") && request.header("Cookie").find(nonce_) != std::string_view::npos;
}

/// An application can read the full list through its client without storing it, by getApplications(String). So only
/// the list of a repair or of a starting client counts. A cookie on a new connection is from an earlier one.
void DeltaCursor::note_full_read(const Request& request, bool is_repair, core::Monotonic arrived) {
  const bool is_start = nonce_.empty() && !request.has_header("Cookie");
  is_fetch_ = is_start || is_repair;
  if (is_start) deltas_since_start_ = 0;
  if (!fetch_answered_) fetch_arrived_ = arrived;
}

void DeltaCursor::note_delta_read(core::Monotonic arrived, core::Monotonic retention) {
  is_fetch_ = true;
  if (deltas_since_start_) ++*deltas_since_start_;
  const core::Monotonic last_arrived = std::exchange(fetch_arrived_, arrived);
  if (!fetch_answered_) return;
  const core::Monotonic usual = usual_interval(retention);
  const core::Monotonic pause = arrived - *fetch_answered_, node_delay = *fetch_answered_ - last_arrived;

  // Netflix's client waits for a response for one interval. After that, it pauses for two.
  const core::Monotonic nearly_usual = usual * 9 / 10;
  has_skipped_a_fetch_ = pause > (node_delay > nearly_usual ? 2 : 1) * usual + nearly_usual;
  const bool is_retry = interval_ && node_delay + pause + timer_jitter < usual / 2;
  if (is_retry || has_skipped_a_fetch_) {
    last_ = before_last_;  // it has probably lost the last response
    reader_has_.reset();
  }
  // A starting client pauses for a whole interval after its list. If that pause was shorter than the second, the list
  // may have gone to getApplications(String), which does not store it.
  if (deltas_since_start_ == 2U && before_last_ && pause > usual + timer_jitter) before_last_->is_sure = false;
  // A slow response shifts the reader's next fetch, so that pause is no measure of its interval. But an interval that
  // is too short must not last, or every fetch would get the whole delta.
  if (has_skipped_a_fetch_ || node_delay <= std::max<core::Monotonic>(usual / 4, timer_jitter)) interval_ = pause;
}

std::optional<std::chrono::seconds> DeltaCursor::window(const core::Node& node, std::uint64_t first_usable_revision,
                                                        core::Monotonic now) const {
  if (has_skipped_a_fetch_ || !last_ || !before_last_) return std::nullopt;
  const std::uint64_t since = std::min(last_->revision, before_last_->revision);
  if (since < first_usable_revision || node.delta_reach().changes < changes_for_a_window_min ||
      !applies(core::Guess::short_delta))
    return std::nullopt;
  const core::Monotonic length_min =
      before_last_->is_sure ? core::Monotonic{0} : now - before_last_->at + interval_.value_or(now - last_->at);
  for (const int length_s : windows_s)
    if (const std::chrono::seconds length(length_s); length >= length_min && node.revision_before(length) <= since)
      return length;
  return std::nullopt;
}

void DeltaCursor::note_response(const std::optional<ListedState>& listed, std::string nonce, core::Monotonic now) {
  if (has_ended_) return;
  nonce_ = std::move(nonce);
  reader_has_ = is_fetch_ ? listed : std::nullopt;
  if (is_fetch_) fetch_answered_ = now;
  if (!listed) return;
  if (!is_fetch_) {
    // The reader may have stored this list, which can be older than its last delta.
    if (last_) last_->revision = std::min(last_->revision, listed->revision);
    return;
  }
  before_last_ = std::exchange(last_, Received{listed->revision, now});
  if (deltas_since_start_ == 0U) before_last_ = last_;
  postponed_in_a_row_ = 0;
}

std::optional<ListedState> DeltaCursor::postpone(core::Monotonic retention, core::Monotonic now) {
  if (has_ended_ || !reader_has_ || !last_ || postponed_in_a_row_ == postponed_in_a_row_max) return std::nullopt;
  // At the next fetch, even a slightly late one, the node must still have the changes that it owes for the second time.
  const core::Monotonic interval = usual_interval(retention), margin = retention / 8;
  const core::Monotonic owed_since = before_last_ ? before_last_->at : last_->at - interval;
  if (now + interval + margin > owed_since + retention || !applies(core::Guess::postponed_delta)) return std::nullopt;
  ++postponed_in_a_row_;
  fetch_answered_ = now;
  return reader_has_;
}

}  // namespace muster::api::eureka
