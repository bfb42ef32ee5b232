#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "client/cli/history/gaps.hpp"
#include "client/cli/session.hpp"

// Reads /v1/events page by page. A node that cannot search its file in time sends a partial page, which must not be
// taken for the end of its events.
namespace muster::cli::history {

inline constexpr std::int64_t page_events_max = 1'000;

/// Counts the partial pages in a row that have brought nothing new.
class Retries {
 public:
  /// Pauses and returns true, unless it is time to give up.
  bool wait();
  void reset() { failures_ = 0; }

 private:
  int failures_ = 0;
};

/// Event numbers hold only for one start of one node.
std::string numbering_of(const Document& page);

/// Goes from the newest events of one node to its oldest.
class OlderEvents {
 public:
  /// Adds the filters to the query, and returns the page. All pages must come from the node of the first.
  using Ask = std::function<Document(Admin::Query query, bool is_first)>;

  /// The order within each page.
  enum class Order : std::uint8_t { newest_first, oldest_first };

  explicit OlderEvents(Ask ask, Order order = Order::newest_first) : ask_(std::move(ask)), order_(order) {}

  /// Returns up to `limit` further events. There may be none although more follow.
  std::vector<Document> next(std::int64_t limit = page_events_max);
  bool has_more() const { return has_more_; }
  /// Whether it has ended because the node could not read its older events.
  bool is_partial() const { return !has_more_ && page_["partial"]; }

  /// The last page that was read.
  const Document& page() const { return page_; }
  /// Those of all pages, since only the page that passes a damaged part of the file has its gap.
  const Gaps& gaps() const { return gaps_; }

 private:
  Ask ask_;
  Order order_;
  Document page_;
  Gaps gaps_;
  std::string before_;
  Retries retries_;
  bool has_more_ = true;
};

/// Returns the last `count` events that match as one page, the oldest first. It is partial only if trying again did
/// not help.
Document last_events(Session& session, const Admin::Query& filter, std::int64_t count, bool with_opt_in_events = false);

}  // namespace muster::cli::history
