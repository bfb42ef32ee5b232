#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>

#include "server/api/common/background.hpp"
#include "server/api/common/registry.hpp"
#include "server/api/v1/watch_content.hpp"
#include "server/api/v1/watch_part.hpp"

namespace muster::api::v1 {

/// The views of services that were encoded in the background a moment ago. Streams that begin get these, and then the
/// changes since. So a long list that keeps changing is not encoded and stored again for each stream.
class RecentLists {
 public:
  /// Replaces the lists that are not encoded by recent ones of the revision `oldest` or later, and lowers the revision
  /// of the update accordingly.
  void use_in(WatchUpdate& update, std::uint64_t oldest, core::Monotonic now) const;
  /// Call it when the lists begin to be encoded.
  void add(const WatchUpdate& update, core::Monotonic now);
  void drop_old(core::Monotonic now);

 private:
  struct List {
    core::ServiceViewPtr view;
    std::uint64_t revision = 0;  ///< of the registry
    core::Monotonic at{0};
  };

  std::map<std::string, List> lists_;
  core::Monotonic next_drop_{0};
};

/// What all streams share, whatever they follow.
struct SharedByStreams {
  RecentParts parts;
  RecentLists lists;
  ChangeEvents changes;
  std::size_t jobs = 0;         ///< that wait or run in the background
  std::size_t vip_waiters = 0;  ///< groups that wait for a VIP list
};

/// What the watchers of the same topics are sent. Each part is encoded once, however many watchers need it. Long
/// lists are encoded in the background. Until that is done, the functions return null, and `ready` is called
/// afterwards.
class WatchUpdates {
 public:
  /// How many groups may wait for a VIP list: a long list of only some instances of services. Clients can ask for any
  /// number of different ones.
  static constexpr std::size_t vip_waiters_max = 256;

  /// The references must outlive this object.
  WatchUpdates(Registry& registry, Background& background, SharedByStreams& shared, const FollowedTopics& topics,
               const ServiceFilter& readable, std::function<void()> ready);
  ~WatchUpdates() { stop_waiting(); }
  WatchUpdates(const WatchUpdates&) = delete;
  WatchUpdates& operator=(const WatchUpdates&) = delete;

  /// Call it for each new watcher. Returns false if it needs a VIP list, and too many groups wait for one.
  bool admit();
  /// Call it when a second stream joins. Until then, no part is kept for others.
  void share() { is_shared_ = true; }
  /// For a watcher that knows nothing yet. If a long list was encoded a moment ago, the part may not be the last one.
  /// Lists from before the revision `oldest` are not used.
  WatchPartPtr first(bool isolated, std::uint64_t oldest = 0);
  /// For a watcher that knows everything up to a revision. `synced` is sent if it is wanted, and always after lists.
  /// With `only_up`, changed instances with another status are sent as removed.
  WatchPartPtr next(const WatchProgress& progress, const Synced& synced, bool wanted, bool only_up);
  /// For a watcher that comes from another node. `cursor` is the text of `position.known`. Since the revision `oldest`,
  /// this node has everything that the watcher knows.
  WatchPartPtr resume(const core::Position& position, std::string_view cursor, bool isolated, std::uint64_t oldest);
  /// The same for a watcher of VIP addresses that says what it has.
  WatchPartPtr resume_held(const core::Position& position, const HeldLists& held, bool isolated, std::uint64_t oldest);

 private:
  using WeakPart = std::weak_ptr<const WatchPart>;
  struct Lists {
    core::Monotonic at{0};  ///< when the encoding began
    WatchPartPtr part;      ///< null while they are being encoded
  };

  void drop_old();
  void stop_waiting();
  bool may_begin_job() const;
  WatchPartPtr encode(const WatchUpdate& update, std::optional<Synced> synced, WeakPart& known);
  WatchPartPtr long_lists(WatchUpdate update);
  bool may_continue(std::uint64_t revision) const;

  Registry& registry_;
  Background& background_;
  SharedByStreams& shared_;
  const WatchContent content_;
  const std::function<void()> ready_;

  // Parts that lead to the present state, which has this revision and this clock.
  std::uint64_t revision_ = 0;
  std::uint64_t clock_ = 0;
  std::array<WeakPart, 2> first_;  ///< by `isolated`
  std::map<std::tuple<WatchProgress, bool, Synced, bool>, WeakPart> next_;
  std::map<std::tuple<std::string, bool>, WeakPart> resumed_;

  bool is_shared_ = false;
  bool waits_for_vip_list_ = false;
  std::shared_ptr<Lists> long_lists_;  ///< the last ones; null if they are too old
};

}  // namespace muster::api::v1
