#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "server/app/events/stored_events.hpp"
#include "server/app/events/timeline.hpp"
#include "server/app/process/background.hpp"
#include "server/store/event_file.hpp"

namespace muster::app {

/// Writes events to their file and searches it, on a thread of its own. While the disk fails, events wait in memory;
/// if too many do, the oldest become a gap. Call every member on the registry loop.
class EventArchive {
 public:
  /// What the node's earlier runs have left.
  struct Earlier : StoredEvents::Latest {
    store::EventGap gap;  ///< until this start
  };
  /// Gets nothing if the search has failed.
  using SearchDone = std::function<void(std::optional<EventSearch>)>;

  /// Stores `timeline` with the events, and adds the gaps that it finds.
  EventArchive(boost::asio::io_context& loop, Log& log, Timeline& timeline, const std::string& data_directory,
               std::uint64_t bytes_max, core::WallMs started_ms);

  /// Call it first. It reads the file on the calling thread, and returns about as many events as may wait.
  /// `on_older` gets the others.
  std::optional<Earlier> load(core::WallMs started_ms, const StoredEvents::OnOlder& on_older);
  void set_waiting_bytes_max(std::size_t bytes) { waiting_bytes_max_ = bytes; }

  void add(std::uint64_t number, std::string_view event);
  void set_address(std::uint64_t node, const std::string& address);
  /// Advances the timeline.
  void note_time();
  /// Call it once per second.
  void write_if_due();
  /// Writes the rest, and notes that the node has stopped. Call it after the loop has ended.
  void finish();

  /// Does one step of the search: see StoredEvents::search(). Call it again only after `done`, which is called later.
  void search(EventSearch search, core::RegistryViewPtr registry, SearchDone done);

  /// The greatest number that an event has, or that a lost one may have had.
  std::uint64_t last() const { return last_; }
  /// Why new events are not stored, if they are not.
  const store::Problem& write_problem() const { return write_problem_; }
  const store::EventReach& reach() const { return reach_; }
  const store::EventContext& context() const { return *context_; }

 private:
  store::EventContext& edit_context();
  store::EventMark prepare_write();
  void follow(const StoredEvents::Report& report);
  void close_block();
  void write();
  void load_again();
  void on_loaded_again(const StoredEvents::Loaded& loaded);
  void on_written(std::uint64_t last, const store::Problem& problem);

  /// Of a run that could not read the file at its start.
  struct Unread {
    core::WallMs started_ms = 0;
    std::uint64_t last_before = 0;  ///< its numbers follow this one
    core::Monotonic next_try{0};
  };

  Log& log_;
  Timeline& timeline_;
  StoredEvents file_;  ///< used by the worker, between load() and finish()
  store::EventReach reach_;
  std::shared_ptr<const store::EventContext> context_ = std::make_shared<store::EventContext>();
  std::uint64_t last_ = 0;
  store::EventBlock open_;
  store::EventBlocks waiting_;  ///< until they are written
  std::size_t waiting_bytes_ = 0, waiting_bytes_max_ = 0;
  std::uint64_t writing_until_ = 0;  ///< the last number of the write that is under way; 0 without one
  store::Problem write_problem_;
  std::optional<Unread> unread_;
  bool writing_ = false, unreadable_ = false;
  unsigned seconds_until_check_ = 0;
  Background worker_;  ///< last, so that it ends before the file is closed
};

}  // namespace muster::app
