#include "client/cli/history/event_pages.hpp"

#include <algorithm>
#include <thread>

namespace muster::cli::history {

bool Retries::wait() {
  constexpr int retries_max = 3;
  constexpr std::chrono::milliseconds pause{100};
  if (++failures_ > retries_max) return false;
  std::this_thread::sleep_for(pause * failures_);
  return true;
}

std::string numbering_of(const Document& page) {
  return page["node"].text() + " " + page["boot"].text();
}

std::vector<Document> OlderEvents::next(std::int64_t limit) {
  Admin::Query query{{"limit", std::to_string(std::min(limit, page_events_max))}};
  if (order_ == Order::newest_first) query.emplace_back("order", "newest");
  if (!before_.empty()) query.emplace_back("before", before_);
  const Document page = ask_(query, !page_);
  if (page_ && numbering_of(page) != numbering_of(page_))
    throw Failure(exit_failed, "the node has restarted meanwhile; try again");
  page_ = page;
  add_gaps(page, gaps_);
  std::vector<Document> events = page["events"].items();
  // A partial page has no `previous` if the search got no further.
  std::string before = before_;
  if (!events.empty()) before = (order_ == Order::newest_first ? events.back() : events.front())["number"].text();
  before = page["previous"].text(before);
  const bool has_moved = std::exchange(before_, before) != before;
  if (has_moved) retries_.reset();
  if (page["partial"]) {
    has_more_ = has_moved || retries_.wait();
  } else {
    has_more_ = static_cast<bool>(page["previous"]);
    if (has_more_ && !has_moved) throw Failure(exit_failed, "the node sends the same page again");
  }
  return events;
}

Document last_events(Session& session, const Admin::Query& filter, std::int64_t count, bool with_opt_in_events) {
  const auto ask = [&](Admin::Query query, bool is_first) {
    query.insert(query.end(), filter.begin(), filter.end());
    return session.read(session.ask_events(query, with_opt_in_events, is_first ? "" : session.node()));
  };
  OlderEvents pages(ask, OlderEvents::Order::oldest_first);
  std::vector<Document> events;
  while (pages.has_more() && std::ssize(events) < count) {
    const std::vector<Document> older = pages.next(count - std::ssize(events));
    events.insert(events.begin(), older.begin(), older.end());
  }
  return pages.page()
      .with("events", events)
      .with("partial", Document::boolean(pages.is_partial()))
      .with("previous", pages.has_more() ? pages.page()["previous"] : Document());
}

}  // namespace muster::cli::history
