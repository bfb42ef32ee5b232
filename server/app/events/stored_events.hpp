#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/app/events/event_index.hpp"
#include "server/app/events/event_search.hpp"
#include "server/app/events/told_events.hpp"
#include "server/store/event_file.hpp"

namespace muster::app {

/// Readers may have seen events that a kill has lost. The numbers jump by this, so that none is given twice.
inline constexpr std::uint64_t numbers_lost_by_a_kill = 1'000'000;

/// A node that cannot read its file does not know the last number in it. Its events follow this number instead, which
/// is greater than those of earlier runs unless the clock was wrong.
inline std::uint64_t number_above_earlier_runs(core::WallMs started_ms) {
  return static_cast<std::uint64_t>(started_ms) / 1000 * numbers_lost_by_a_kill;
}

/// The file of events with its index. It repairs the file when it meets damage. All calls wait for the disk. Use it
/// from one thread at a time.
class StoredEvents {
 public:
  /// What a call has found out.
  struct Report {
    store::Problem problem = {};
    store::EventReach reach = {};
    store::Problem repair = {};              ///< if the file was repaired, what was wrong with it
    std::vector<store::EventGap> lost = {};  ///< the events that the file lacks, if the call has read all of it
  };
  /// The end of the file, and what matters of the older events.
  struct Latest {
    std::deque<store::EventBlock> latest;  ///< the oldest first
    store::EventReach reach;               ///< of `latest`
    core::WallMs latest_older_ms = 0;
    ClocksOfNodes older_clocks;
  };
  struct Loaded {
    Report report;
    std::optional<store::EventFile::Found> found;  ///< without it, the rest is empty
    Latest latest;
    std::vector<store::EventGap> interruptions;  ///< the starts and the steps back of the clock that the events show
  };

  /// Gets the events that are too old for Latest, the oldest first. After a repair, it gets some again.
  using OnOlder = std::function<void(const Event&)>;

  StoredEvents(const std::string& data_directory, std::uint64_t bytes_max, core::WallMs now_ms)
      : file_(data_directory, bytes_max, now_ms) {}

  /// Call it first. It reads the whole file, and keeps about `latest_bytes` of it.
  Loaded load(std::size_t latest_bytes, const OnOlder& on_older = {});
  /// Whether load() could not read the file. It may then be called again.
  bool is_unread() const { return file_.is_unread(); }
  /// See store::EventFile::write().
  Report write(const store::EventBlocks& blocks, const store::EventMark& mark,
               const std::shared_ptr<const store::EventContext>& context, const store::EventExpiry& expiry);
  /// Takes the search one step further, which reads about 1 MiB at most. `waiting` are the blocks that follow the
  /// file's, or have just been stored. `registry` may be null.
  Report search(EventSearch& search, const store::EventBlocks& waiting, const core::RegistryView* registry);

 private:
  using Visit = std::function<void(const store::EventSpan& span, std::string_view block)>;
  /// The addresses that the file has for a host name. They are kept, because the console repeats its queries.
  struct HostName {
    std::string name;
    std::uint64_t next = 1;  ///< the first number that was not read yet
    EventSearch::Addresses addresses = {};
  };

  store::Problem index_file(std::vector<store::EventGap>& lost, const Visit& visit);
  Report with_repair(const std::function<store::Problem()>& work);
  store::Problem read(const EventIndex::Run& run, bool backwards, const Visit& visit);
  store::Problem find_events(EventSearch& search, const store::EventBlocks& waiting);
  store::Problem find_hosts(EventSearch& search, const store::EventBlocks& waiting, const core::RegistryView* registry);
  HostName& host_name_of(const api::v1::EventQuery& query);

  store::EventFile file_;
  EventIndex index_;
  bool lacks_blocks_ = false;  ///< the index is incomplete, or has blocks that the file no longer yields
  core::Monotonic next_repair_{0};
  /// By ServiceFilter::key(), of which there is one for each token at most. The latest comes last.
  std::map<std::string, std::deque<HostName>> host_names_;
};

}  // namespace muster::app
