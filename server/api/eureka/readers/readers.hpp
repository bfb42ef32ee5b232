#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <random>

#include "server/api/common/client_kind.hpp"
#include "server/api/common/registry.hpp"
#include "server/api/eureka/document.hpp"
#include "server/api/eureka/eureka_api.hpp"
#include "server/api/eureka/readers/reader_table.hpp"
#include "server/api/eureka/readers/repair_period.hpp"
#include "server/api/eureka/readers/send_budget.hpp"
#include "server/api/http/exchange.hpp"

namespace muster::api::eureka {

enum class ListReply : std::uint8_t {
  full_list,
  delta,
  wrong_hash,     ///< a repair: an empty delta that makes the reader fetch the full list
  all_instances,  ///< a repair: a delta that also has the instances without a recent change
  refusal,        ///< the reader's list is better than that of this node: see core::Refill
};

/// How to respond to one request for the full list or the delta.
struct ReadPlan {
  ListReply reply = ListReply::delta;
  std::optional<std::chrono::seconds> window = {};  ///< the delta may leave out older changes
  std::uint64_t revision_min = 0;                   ///< an older document would undo changes that the reader has
  bool is_urgent = false;                           ///< the response does not wait for the SendBudget
  Form form = {};
  ClientKind kind = {};
  FoundReader reader = {};
};

/// Decides what the readers of the full list and the delta get. Eureka's hash only counts statuses, so a reader that
/// has missed a replacement never notices. Therefore each reader is *repaired* once in a period, and sooner if there is
/// a doubt about its list. README.md explains the rules. Lives on the loop.
class Readers {
 public:
  /// The references must outlive this object.
  Readers(Registry& registry, const Settings& settings, SendBudget& send_budget, std::mt19937_64& random);

  /// `wanted` is `full_list` or `delta`.
  ReadPlan plan(const api::Exchange& exchange, ListReply wanted);
  /// Call it only for a response that succeeds. Adds the cookie to it. `document` is null for a 304.
  void served(const Request& request, const ReadPlan& plan, const Document* document, Response& response);
  /// See DeltaCursor::postpone(). If it succeeds, do not call served(): the reader keeps its last cookie.
  std::optional<ListedState> postpone(const Request& request, const ReadPlan& plan);
  /// Call it for each response with an error, after which a client may read from other nodes.
  static void refused(Connection& connection);

  /// Call it when the presentation has changed: all readers then get the whole delta again.
  void outdate_cursors() { first_usable_revision_ = registry_.core().revision() + 1; }
  ReaderCounts reader_counts() const;

 private:
  /// What the time of a request shows.
  struct Arrival {
    core::Monotonic now{0};
    core::DeltaReach reach;
    bool is_late = false;    ///< the delta does not reach back to the last read
    bool is_steady = false;  ///< it comes at the reader's usual interval
    /// It is late, and has not just failed over to a node that it used long ago.
    bool was_away = false;
  };

  ReaderRecord unknown_reader(ListReply wanted, const Arrival& arrival);
  bool must_wait_for_refill(const Request& request, const ReadPlan& plan);
  void follow_cursor(const api::Exchange& exchange, ReadPlan& plan, const Arrival& arrival) const;
  void note_doubts(const ReadPlan& plan, Arrival& arrival) const;
  bool may_repair(const ReadPlan& plan, const Arrival& arrival) const;
  bool take_repair(const ReadPlan& plan, const Arrival& arrival);
  static std::optional<core::Monotonic> advance_for_doubt(const FoundReader& reader, const Arrival& arrival);
  static ListReply kind_of_repair(const ReadPlan& plan);
  void note_served(ReaderRecord& record, ListReply reply, const core::DeltaReach& reach);
  void note_repaired(ReaderRecord& record, const core::DeltaReach& reach);
  core::Monotonic random_below(core::Monotonic limit);

  Registry& registry_;
  const Settings& settings_;
  SendBudget& send_budget_;
  std::mt19937_64& random_;
  const std::uint32_t node_;
  ReaderTable table_{registry_.memory().shares};
  RepairPeriod repair_period_{settings_};
  std::uint64_t first_usable_revision_ = 0;
  std::array<std::size_t, segment_forms> bytes_per_instance_{};  ///< in the last full list of each form, or 0
  ReaderCounts counts_;
};

}  // namespace muster::api::eureka
