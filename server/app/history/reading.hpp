#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/api/v1/history_query.hpp"
#include "server/app/events/events_document.hpp"
#include "server/app/history/packed_events.hpp"

namespace muster::app::history {

/// Collects the events for one history, page by page from the newest. Use it from one thread at a time.
class Reading {
 public:
  /// See Coverage for `present`. The first page must be searched before another event is recorded.
  Reading(api::v1::HistoryQuery query, core::WallMs now_ms, std::optional<std::vector<PresentOutage>> present);

  /// What to search next. Null once all is read.
  const api::v1::EventQuery* next() const { return stage_ == Stage::done ? nullptr : &page_; }
  void take(const EventSearch& page, bool is_partial);
  /// Ends the reading after take() has run out of memory. The history then begins later.
  void give_up() { end_stage(Coverage::Shortfall::too_many); }
  /// Call it last on the loop.
  void finish(const EventCoverage& kept, const AddressOfNode& address_of);
  /// Returns the body of GET /v1/history. Call it once, after finish().
  std::string document();

 private:
  /// An outage that has begun before the period may have no event in it, and its end does not tell its cause.
  enum class Stage : std::uint8_t { period, earlier_outages, done };

  void end_stage(Coverage::Shortfall shortfall);
  bool is_of_whole_services() const;

  const api::v1::HistoryQuery query_;
  api::v1::EventQuery page_;
  Stage stage_ = Stage::period;
  bool has_failed_once_ = false;  ///< at the present page
  PackedEvents events_;
  Coverage coverage_;
  Moment last_read_, kept_since_;
};

}  // namespace muster::app::history
