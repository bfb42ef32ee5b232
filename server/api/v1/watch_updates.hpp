#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "server/api/background.hpp"
#include "server/api/registry.hpp"
#include "server/core/update.hpp"

namespace muster::api::v1 {

/// The data of the event `synced`.
struct Synced {
  bool complete = false;  ///< all services with instances were listed since the last `synced`
  bool isolated = false;  ///< what was sent may be old: this node is cut off, or lacks writes that the reader knows

  auto operator<=>(const Synced&) const = default;
};

/// A part of a stream: some whole events. All watchers that need them share it.
class WatchPart {
 public:
  /// Encodes an update. If `last`, the watcher has everything then: the part ends with `cursor`, and before that with
  /// `synced` if it is given.
  WatchPart(const core::Update& update, bool last, std::optional<Synced> synced, std::string_view cursor);
  WatchPart(const WatchPart&) = delete;
  WatchPart& operator=(const WatchPart&) = delete;

  const std::vector<std::string_view>& pieces() const { return pieces_; }

  const std::uint64_t revision;  ///< what the watcher knows after this part
  const bool last;
  const bool complete;  ///< has lists of all services
  const std::optional<Synced> synced;
  std::size_t events = 0;

 private:
  void begin_event(std::string_view name);
  void add(const core::InstanceChange& change);

  std::string text_;
  std::vector<std::shared_ptr<const std::string>> lists_;
  std::vector<std::string_view> pieces_;  ///< of the text and the lists
};
using WatchPartPtr = std::shared_ptr<const WatchPart>;

/// Owns the newest parts of all streams, so that other watchers can get them too. An older part is freed once it is
/// sent.
class RecentParts {
 public:
  static constexpr std::size_t parts_max = 256;
  static constexpr std::size_t bytes_max = 16 << 20;  ///< the newest part is kept even if it is larger

  void add(WatchPartPtr part);

 private:
  std::deque<WatchPartPtr> parts_;
  std::size_t bytes_ = 0;
};

/// What the watchers of the same services are sent. Each part is encoded once, however many watchers need it. Long
/// lists are encoded in the background. Until that is done, the functions return null, and `ready` is called
/// afterwards.
class WatchUpdates {
 public:
  /// The references must outlive this object.
  WatchUpdates(Registry& registry, Background& background, RecentParts& recent, const core::FollowedServices& services,
               std::function<void()> ready);

  /// For a watcher that knows nothing yet. If a long list was encoded a moment ago, the part may not be the last one.
  /// Lists from before the revision `oldest` are not used.
  WatchPartPtr first(bool isolated, std::uint64_t oldest = 0);
  /// For a watcher that knows everything up to `revision`. `synced` is sent if it is wanted, and always after lists.
  WatchPartPtr next(std::uint64_t revision, const Synced& synced, bool wanted);
  /// For a watcher that comes from another node. `cursor` is the text of `position.known`. Since the revision `oldest`,
  /// this node has everything that the watcher knows.
  WatchPartPtr resume(const core::Position& position, std::string_view cursor, bool isolated, std::uint64_t oldest);

 private:
  using WeakPart = std::weak_ptr<const WatchPart>;
  struct Lists {
    core::Update update;
    core::Monotonic at{0};  ///< when the encoding began
    WatchPartPtr part;      ///< null while they are being encoded
  };

  void drop_old();
  WatchPartPtr encode(const core::Update& update, std::optional<Synced> synced, WeakPart& known);
  WatchPartPtr long_lists(core::Update update);

  Registry& registry_;
  Background& background_;
  RecentParts& recent_;
  const core::FollowedServices& services_;
  const std::function<void()> ready_;

  // Parts that lead to the present state, which has this revision and this clock.
  std::uint64_t revision_ = 0;
  std::uint64_t clock_ = 0;
  std::array<WeakPart, 2> first_;  ///< by `isolated`
  std::map<std::tuple<std::uint64_t, bool, Synced>, WeakPart> next_;
  std::map<std::tuple<std::string, core::FollowedServices, bool>, WeakPart> resumed_;

  std::shared_ptr<Lists> long_lists_;  ///< the last ones; null if they are too old
};

}  // namespace muster::api::v1
