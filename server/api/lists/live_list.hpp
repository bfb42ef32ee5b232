#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "server/api/lists/encoding_queue.hpp"
#include "server/api/watch/watch_schedule.hpp"

namespace muster::api {

/// What an API has made of some instances. Immutable and shared. Each API derives its own.
struct EncodedList {
  std::size_t bytes = 0;       ///< of memory
  std::size_t sent_bytes = 0;  ///< what a watcher must read; 0 if it is no news
};
using ListPtr = std::shared_ptr<const EncodedList>;

/// What a list is made from. Equal states give equal lists.
struct ListState {
  std::weak_ptr<const void> view = {};
  std::array<std::uint64_t, 3> numbers = {};

  bool operator==(const ListState& other) const {
    return numbers == other.numbers && !view.owner_before(other.view) && !other.view.owner_before(view);
  }
};

/// How to make a list of the newest state.
struct Encoding {
  EncodingCost cost{0};
  /// Runs on any thread. It gets the last list, or null, and may reuse its parts: see SegmentParts.
  std::function<ListPtr(const ListPtr& last)> encode;
  ListPriority priority = ListPriority::whole;
  /// The four following members are for LiveList::read_recent().
  std::chrono::milliseconds period_min{100};
  /// The period is this many times the processor time. A higher factor than the usual one counts up to half a second.
  int period_factor = 5;
  /// An encoding that had to wait shows that the node is busy. The period then grows by up to this time.
  std::chrono::milliseconds backoff_max{0};
  /// An idle background also encodes it if it is cheap. Its readers wait, so they get what the loop would give them.
  bool prefers_background = false;
  bool is_kept = true;  ///< false if `encode` stores the result in a view
};

struct ListResult {
  ListPtr list;                      ///< null if the encoding was refused, or has failed for lack of memory
  std::chrono::milliseconds age{0};  ///< 0 for the newest state
  bool was_refused = false;

  template <class List>
  std::shared_ptr<const List> as() const {
    return std::static_pointer_cast<const List>(list);
  }
};

/// The least time between two lists of this size for one watcher: none up to 64 KB, and half a second from a megabyte.
core::Monotonic pause_after_list(std::size_t bytes);

/// One list that changes while clients read it. All of them share each encoding. A cheap list is encoded on the loop,
/// so every reader gets the newest state at once. An expensive one is encoded in the background, one state at a time,
/// and its readers choose between three ways to wait for that. Belongs to the registry loop.
class LiveList : public std::enable_shared_from_this<LiveList> {
 public:
  /// Called only if the list may have to be encoded, and never after the call that takes it has returned.
  using Prepare = std::function<Encoding()>;
  /// Called before or after the call that takes it returns.
  using Done = std::function<void(const ListResult&)>;

  /// The references must outlive this object. The size of the list is part of `total_bytes`.
  LiveList(EncodingQueue& queue, std::size_t& total_bytes) : queue_(queue), total_bytes_(total_bytes) {}
  ~LiveList() { keep(nullptr); }
  LiveList(const LiveList&) = delete;
  LiveList& operator=(const LiveList&) = delete;

  /// Returns null unless this state is encoded. Each `state` of this class must be the newest one.
  ListPtr find(const ListState& state);
  /// The last list, however old it is, or null.
  ListResult last() const;
  /// Whether a reader waits for it, or a watcher has been woken and has not got it yet.
  bool is_awaited() const { return running_ || (awaited_until_ && queue_.now() < *awaited_until_); }

  /// For readers that must see all earlier writes: waits for this state or a later one.
  void read(const ListState& state, const Prepare& prepare, Done done);

  /// For lists that a whole fleet polls: an expensive one is encoded once in a period, and readers get the last list
  /// meanwhile. They wait only if that is older than a period and an encoding.
  void read_recent(const ListState& state, const Prepare& prepare, Done done);
  /// Does the same if the state would make no difference, for a state that is costly to find. Otherwise returns false.
  bool try_read_recent(const Done& done);

  struct Followed {
    ListPtr list;                                       ///< the last one, or null if that was outdated at `since`
    core::Monotonic again_at = core::Monotonic::max();  ///< when the watcher should look again
    ListState state = {};                               ///< of the list
  };
  /// For watchers: the first change after a quiet time is encoded at once, and further ones are gathered. The `group`
  /// is woken when an encoding ends. All watchers of one list must have the same group.
  ///
  /// A watcher that needs no list unless something has changed passes the state of its last one as `known`. Otherwise
  /// watchers whose lists do not all fit into the cache would have them encoded in turn, for ever.
  Followed follow(const ListState& state, const Prepare& prepare, core::Monotonic since,
                  const std::shared_ptr<WatchGroup>& group, const std::optional<ListState>& known = {});

 private:
  struct Job {
    ListState state;
    Encoding encoding;
    core::Monotonic state_at{0};
    std::uint64_t number = 0;  ///< a higher one has a newer state
    std::vector<Done> readers = {};
    bool spares_loop = false;  ///< see Encoding::prefers_background
  };

  Job job_for(const ListState& state, const Prepare& prepare) { return {state, prepare(), queue_.now(), ++jobs_}; }
  bool may_spare_loop(const Encoding& encoding) const;
  bool encode_on_loop(const Job& job);
  void start(Job job);
  void finish(const ListPtr& list, std::optional<std::chrono::nanoseconds> took, core::Monotonic began);
  void plan_next(const Job& job, std::chrono::nanoseconds took, core::Monotonic began);
  void take(const Job& job, ListPtr list, bool is_expensive);
  void keep(ListPtr list);
  bool is_recent() const;

  EncodingQueue& queue_;
  std::size_t& total_bytes_;

  ListPtr list_;
  ListState state_;
  core::Monotonic state_at_{0};  ///< the last time at which it was known to be the newest
  std::uint64_t number_ = 0;     ///< of its job
  bool is_expensive_ = false;

  std::uint64_t jobs_ = 0;
  std::optional<Job> running_, next_;
  std::weak_ptr<WatchGroup> watchers_;
  std::optional<core::Monotonic> awaited_until_;

  // From the last encoding in the background.
  EncodingCost last_cost_{0};
  core::Monotonic last_wait_{0};
  core::Monotonic due_for_pollers_{0}, due_for_watchers_{0};
};

}  // namespace muster::api
