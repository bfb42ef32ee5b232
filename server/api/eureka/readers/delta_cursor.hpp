#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "server/api/common/client_kind.hpp"
#include "server/api/eureka/document.hpp"
#include "server/api/http/http.hpp"
#include "server/core/node.hpp"

namespace muster::api::eureka {

/// What the sole reader of a connection has received, so that its delta can leave out the changes that it has seen.
/// Otherwise a Spring application gets each change six times. Lives on the loop.
///
/// Eureka's protocol has no cursor, and its hash does not reveal a missed replacement. So a reader counts as having a
/// response only if three things agree:
/// * It asks on the same connection. Clients drop a connection on which a body was cut.
/// * It returns the cookie of that response. Proxies share connections among readers, and lose responses.
/// * It asks at about its usual interval. An early request is a retry. If it has skipped a fetch, it may have got an
///   older list from another node. The interval counts from the response to the arrival of the next request, so the
///   time that the node takes is no part of it.
///
/// It may still lose a response unseen, as when its heap is full. So a delta repeats the changes of the one before it.
class DeltaCursor {
 public:
  /// Whether the request fits a connection with a single reader, which returns every cookie.
  bool has_sole_reader(const Request& request, const ClientKind& kind) const;
  /// The connection gets only whole deltas from now on.
  void end() { has_ended_ = true; }
  bool has_ended() const { return has_ended_; }

  // Call one of these for each request. `arrived` is when it reached this host.
  void note_full_read(const Request& request, bool is_repair, core::Monotonic arrived);
  void note_delta_read(core::Monotonic arrived, core::Monotonic retention);

  /// Returns the shortest window that has all changes for the present request, or nothing for the whole delta. What the
  /// reader has from revisions below `first_usable_revision` does not count.
  std::optional<std::chrono::seconds> window(const core::Node& node, std::uint64_t first_usable_revision,
                                             core::Monotonic now) const;
  /// `listed` is what the reader has if it applies the response. `nonce` is the end of the response's cookie.
  void note_response(const std::optional<ListedState>& listed, std::string nonce, core::Monotonic now);

  /// Leaves the changes for the reader's next fetch, and returns the state that its empty delta must repeat. Returns
  /// nothing if the reader must get them now.
  std::optional<ListedState> postpone(core::Monotonic retention, core::Monotonic now);

 private:
  struct Received {
    std::uint64_t revision = 0;
    core::Monotonic at{0};
    bool is_sure = true;  ///< if not, the reader may have only what it fetched one interval before
  };

  /// Until it is known, it is that of the defaults: six fetches within the retention.
  core::Monotonic usual_interval(core::Monotonic retention) const { return interval_.value_or(retention / 6); }

  bool has_ended_ = false;
  std::string nonce_;
  std::optional<Received> last_, before_last_;
  std::optional<ListedState> reader_has_;  ///< empty in any doubt
  int postponed_in_a_row_ = 0;

  // A *fetch* is a read by the client's timer. The application may make other reads through the same client.
  bool is_fetch_ = false;  ///< of the present request
  bool has_skipped_a_fetch_ = false;
  std::optional<std::size_t> deltas_since_start_;  ///< empty unless the connection began with a starting client's list
  core::Monotonic fetch_arrived_{0};
  std::optional<core::Monotonic> fetch_answered_, interval_;
};

}  // namespace muster::api::eureka
