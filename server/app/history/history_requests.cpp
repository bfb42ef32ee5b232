#include "server/app/history/history_requests.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "server/api/lists/json_list.hpp"
#include "server/app/history/reading.hpp"
#include "server/app/process/clock.hpp"

namespace muster::app {
namespace {

constexpr std::ptrdiff_t histories_per_reader_max = 16;
/// Beyond this number of open requests, each reader may have only one, and beyond twice as many, none.
constexpr std::size_t histories_of_all_max = 64;

}  // namespace

void HistoryRequests::ask(const api::v1::HistoryQuery& query, IsMissed is_missed, const api::v1::HistoryDone& done) {
  const auto own =
      std::ranges::count_if(open_, [&](const Request& one) { return one.query.events.reader == query.events.reader; });
  if (own >= (open_.size() < histories_of_all_max ? histories_per_reader_max : 1) ||
      open_.size() >= 2 * histories_of_all_max)
    return done(api::v1::busy_problem());
  open_.push_back({query, std::move(is_missed), done});
  if (open_.size() == 1) begin();
}

void HistoryRequests::stop() {
  worker_.stop();
  open_.clear();
}

void HistoryRequests::begin() {
  std::optional<std::vector<PresentOutage>> present;
  if (registry_.ready()) {
    for (PresentOutage& one : present.emplace(events_.outages().present()))
      one.is_missed = one.is_missed || open_.front().is_missed(one.service);
  }
  go_on(std::make_shared<history::Reading>(open_.front().query, Clock::wall_ms(), std::move(present)));
}

void HistoryRequests::go_on(ReadingPtr reading) {
  if (const api::v1::EventQuery* query = reading->next()) {
    return events_.search(*query, [this, reading](const EventSearch& found, bool is_partial) {
      const auto take = [reading, page = std::make_shared<const EventSearch>(found), is_partial] {
        reading->take(*page, is_partial);
        return true;
      };
      worker_.submit(take, [this, reading](std::optional<bool> has_fitted) {
        if (!has_fitted) reading->give_up();
        go_on(reading);
      });
    });
  }
  reading->finish(events_.coverage(), [this](std::uint64_t node) { return events_.address_of(node); });
  using Encoded = std::shared_ptr<const api::JsonList>;
  worker_.submit(
      [reading = std::move(reading), compresses = open_.front().query.accepts_gzip] {
        return std::make_shared<const api::JsonList>(reading->document(), compresses);
      },
      [this](const std::optional<Encoded>& body) { body ? end(*body) : end(api::v1::not_encoded_problem()); });
}

void HistoryRequests::end(const api::v1::EncodedHistory& result) {
  const Request ended = std::move(open_.front());
  open_.pop_front();
  std::ranges::stable_partition(
      open_, [&](const Request& one) { return one.query.events.reader != ended.query.events.reader; });
  if (!open_.empty()) begin();
  ended.done(result);
}

}  // namespace muster::app
