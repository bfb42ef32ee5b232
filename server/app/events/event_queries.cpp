#include "server/app/events/event_queries.hpp"

#include <chrono>
#include <optional>
#include <utility>

#include <boost/asio/steady_timer.hpp>

#include "server/app/events/event_archive.hpp"

namespace muster::app {
namespace {

constexpr std::chrono::seconds event_search_deadline{1};
constexpr std::size_t searches_per_reader_max = 16;
/// Beyond this number of waiting searches, each reader may have only one.
constexpr std::size_t searches_of_all_max = 64;

}  // namespace

struct EventQueries::Open {
  EventSearch search;
  Done done;
  boost::asio::steady_timer deadline;
};

EventQueries::EventQueries(boost::asio::io_context& loop, const EventRing& ring, EventArchive* archive,
                           Registry registry)
    : loop_(loop), ring_(ring), archive_(archive), registry_(std::move(registry)) {}

bool EventQueries::has_older_in_file() const {
  return archive_ != nullptr && ring_.max() != 0 && archive_->reach().first < ring_.reach().first;
}

store::EventReach EventQueries::reach() const {
  return has_older_in_file() ? archive_->reach() : ring_.reach();
}

/// Searches the ring if the search has come to its events. Returns false if the search still needs the file.
bool EventQueries::completes_in_memory(EventSearch& search) const {
  if (search.needs_hosts()) return false;
  if (search.is_done() || !search.has_unread()) return true;
  const bool needs_file = has_older_in_file() && search.unread().first < ring_.reach().first &&
                          search.query().since_ms.value_or(0) <= ring_.latest_dropped_ms();
  if (needs_file && !search.range().backwards) return false;
  ring_.offer_to(search);
  if (!needs_file || search.is_done()) return true;
  search.read_through(ring_.reach().first);
  return false;
}

void EventQueries::begin(EventSearch search, const Done& done) {
  if (search.needs_hosts()) {
    ring_.teach_hosts(search);
    if (archive_ == nullptr) search.learn_last_hosts({});
  }
  if (completes_in_memory(search)) return done(search, /*partial=*/false);
  std::size_t of_all = 0;
  for (const auto& [reader, queue] : waiting_) of_all += queue.size();
  auto& queue = waiting_[search.query().reader];
  if (queue.size() >= (of_all < searches_of_all_max ? searches_per_reader_max : 1)) return give_up(search, done);
  const auto open =
      std::make_shared<Open>(Open{std::move(search), done, boost::asio::steady_timer(loop_, event_search_deadline)});
  queue.push_back(open);
  open->deadline.async_wait([this, weak = std::weak_ptr(open)](const boost::system::error_code&) {
    if (const auto late = weak.lock()) {
      remove(late);
      give_up(late->search, late->done);
    }
  });
  take_turn();
}

void EventQueries::give_up(EventSearch& search, const Done& done) const {
  // The ring may have further matches by address, so it does not count as read.
  if (search.needs_hosts() && search.range().backwards) ring_.offer_to(search);
  done(search, /*partial=*/true);
}

void EventQueries::remove(const std::shared_ptr<Open>& open) {
  const auto found = waiting_.find(open->search.query().reader);
  std::erase(found->second, open);
  if (found->second.empty()) waiting_.erase(found);
}

void EventQueries::take_turn() {
  if (is_reading_ || waiting_.empty()) return;
  auto turn = waiting_.upper_bound(last_reader_);
  if (turn == waiting_.end()) turn = waiting_.begin();
  last_reader_ = turn->first;
  const std::shared_ptr<Open> open = turn->second.front();
  const auto on_step = [this, weak = std::weak_ptr(open)](std::optional<EventSearch> part) {
    is_reading_ = false;
    if (const auto waiting = weak.lock()) {
      if (part) waiting->search.join(std::move(*part));
      if (!part) {
        remove(waiting);
        give_up(waiting->search, waiting->done);
      } else if (completes_in_memory(waiting->search)) {
        remove(waiting);
        waiting->done(waiting->search, /*partial=*/false);
      }
    }
    take_turn();
  };
  is_reading_ = true;
  archive_->search(open->search.part_below(ring_.reach().first), open->search.needs_hosts() ? registry_() : nullptr,
                   on_step);
}

}  // namespace muster::app
