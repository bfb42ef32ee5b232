#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/api/v1/selection.hpp"
#include "server/api/watch/watch_topics.hpp"
#include "server/core/node.hpp"

namespace muster::api::v1 {

/// How far a stream has come.
struct WatchProgress {
  std::uint64_t revision = 0;  ///< the next update continues from here
  /// The last revision of which the client had the exact content. It is older than `revision` while many changes are
  /// sent in several parts.
  std::uint64_t whole = 0;

  auto operator<=>(const WatchProgress&) const = default;
};

/// What a client has from its last stream by VIP address, as of its cursor. Both lists are ordered.
struct HeldLists {
  std::vector<std::string> vips;    ///< it has all instances with these addresses
  core::FollowedServices services;  ///< at least all that those instances belong to
};

/// An update whose last lists are restricted to some VIP addresses.
struct WatchUpdate : core::Update {
  std::size_t vip_lists = 0;  ///< how many
  Selector by_vip;

  const Selector& selector_of(std::size_t list) const;
};

/// Reads from the core what the followers of some topics need. Its cost depends on what has changed, and hardly on the
/// number of topics.
class WatchContent {
 public:
  /// The references must outlive this object.
  WatchContent(const core::Node& core, const FollowedTopics& topics, ServiceFilter readable);

  bool is_filtered() const { return !readable_.shows_all(); }
  bool follows_all() const { return names_nothing() && !is_filtered(); }
  bool follows_vips() const { return !vips_.empty(); }
  /// Whether the watchers may get a reserve, whose status each node decides for itself.
  bool has_reserves() const;

  WatchUpdate everything() const;
  WatchUpdate since(const WatchProgress& progress) const;
  /// For a reader that comes from another node. One that follows a VIP address gets everything: this node cannot tell
  /// which instances had the address. So does one with a filter, which may have been another there.
  WatchUpdate since(const core::Position& position) const;
  /// For a reader of VIP addresses that says what it has. It gets lists only of the services with another address, or
  /// everything if this node cannot be sure what it lacks.
  WatchUpdate since(const core::Position& position, const HeldLists& held) const;

 private:
  using Topics = std::span<WatchTopic* const>;

  bool names_nothing() const { return services_.empty() && vips_.empty(); }
  WatchUpdate readable_lists() const;
  core::FollowedServices service_names() const;
  Selector vip_selector() const;
  bool has_vip(const core::InstanceChange& change) const;
  void add_vip_changes(const WatchProgress& progress, WatchUpdate& update) const;

  const core::Node& core_;
  const ServiceFilter readable_;
  Topics services_;
  Topics vips_;
};

}  // namespace muster::api::v1
