#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "server/api/common/client_kind.hpp"
#include "server/api/http/http.hpp"
#include "server/core/node.hpp"

namespace muster::api::eureka {

/// What the sole reader of a connection has received.
struct DeltaCursor {
  bool has_ended = false;  ///< the connection gets only whole deltas from now on
  std::string nonce;       ///< the end of the last response's cookie
  /// The revisions of the last list or delta, and of the one before it.
  std::optional<std::uint64_t> revision, earlier_revision;
  bool has_applied_last = false;     ///< the reader has applied the last response, provided that it returns its cookie
  bool will_apply_response = false;  ///< to the present request, as far as its time tells
  std::optional<core::Monotonic> last_read;
  std::optional<core::Monotonic> interval;  ///< before the last delta
  bool is_interval_after_list = false;
};

/// Finds out which revision a reader has, so that its delta can leave out the changes that it has seen. Otherwise a
/// Spring program gets each change six times. Lives on the loop.
///
/// Eureka's protocol has no cursor, and its hash does not reveal a missed replacement. So a reader counts as having the
/// last list of its connection only if three things agree:
/// * It asks on that connection. Clients drop a connection on which a body was cut.
/// * It returns the cookie of that list. Proxies share connections among readers, and lose responses.
/// * It asks at its usual interval. An early request is a retry. Before a late one, the reader may have used
///   another node, or have sent a second request. Netflix's client drops the response that comes second.
///
/// In any doubt the reader gets the whole delta. It may still lose a response unseen, as when its heap is full. So a
/// short delta repeats the changes of the one before it.
class ShortDeltas {
 public:
  /// A delta with fewer changes stays whole, since little would be saved.
  static constexpr std::size_t whole_changes_min = 200;
  /// Readers with different intervals need different documents. Those who would need more than this get the whole
  /// delta, which they all share.
  static constexpr std::uint64_t encoded_per_second_max = 10'000;

  /// Whether the request fits a connection with a single reader, which returns every cookie.
  static bool has_sole_reader(const DeltaCursor& cursor, const Request& request, const ClientKind& kind);
  /// Call it for each request for the full list, before the response.
  static void note_full_read(DeltaCursor& cursor, const Request& request, bool is_repair, core::Monotonic now);
  /// The same for the delta. Returns the revision after which the reader needs the changes, if it may get only those.
  std::optional<std::uint64_t> note_delta_read(DeltaCursor& cursor, const core::DeltaReach& reach,
                                               core::Monotonic now) const;
  /// A reader that applies the response has the registry of `revision`. Without one, its list stays as it was.
  void note_response(DeltaCursor& cursor, std::optional<std::uint64_t> revision, std::string nonce,
                     core::Monotonic now);

  /// Returns whether this many changes may be encoded now, and counts them if so.
  bool take_encoding_quota(std::uint64_t changes, core::Monotonic now);
  /// Readers of this revision or an earlier one get the whole delta.
  void forget_until(std::uint64_t revision) { first_usable_revision_ = revision + 1; }

 private:
  std::optional<std::uint64_t> round_down(std::uint64_t revision, core::Monotonic now);

  /// The revisions that readers continue from, at most one a second, so that they share documents. Ascending.
  std::deque<std::uint64_t> marks_;
  core::Monotonic next_mark_at_ = core::Monotonic::min();
  std::uint64_t first_usable_revision_ = 0;
  std::uint64_t quota_left_ = 0;
  core::Monotonic next_quota_at_ = core::Monotonic::min();
};

}  // namespace muster::api::eureka
