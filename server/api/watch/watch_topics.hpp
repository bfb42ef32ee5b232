#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include <boost/unordered/unordered_flat_set.hpp>

#include "server/api/http/service_filter.hpp"
#include "server/core/node.hpp"

namespace muster::api {

struct WatchGroup;

/// What a client follows. Without any of these, it follows all services.
struct WatchNames {
  core::FollowedServices services;
  std::vector<std::string> vips;  ///< ordered, as model::service_key() returns them
  bool service_names = false;     ///< only which services there are
  ServiceFilter readable = {};    ///< of a stream that must leave some of these out
};

/// One thing that clients follow. They share it, so a name is stored once, and a change is noted once.
struct WatchTopic {
  enum class Kind : std::uint8_t { all, service_names, service, vip };
  /// The last revisions at which instances of one service with the VIP address have changed.
  struct VipChanges {
    std::uint64_t changed = 0;
    std::uint64_t left = 0;  ///< one of them was removed, or gave up the address
  };

  Kind kind = Kind::all;
  bool due = false;           ///< it has changed since WatchTopics::take_changed()
  std::uint64_t changed = 0;  ///< it has not changed after this revision
  std::string_view name;
  boost::unordered_flat_set<WatchGroup*> groups;

  // Only for a VIP address.
  std::uint64_t known_since = 0;  ///< `services` has all that changed after this revision
  std::map<std::string, VipChanges, std::less<>> services;
};

/// Ordered by kind, then by name.
using FollowedTopics = std::vector<WatchTopic*>;

/// The topics that have followers.
class WatchTopics {
 public:
  /// For how many services a VIP address remembers the last change. A reader that has missed more gets full lists.
  static constexpr std::size_t vip_services_max = 256;

  explicit WatchTopics(core::NameHash hash) { topics_.fill(ByName(0, hash)); }

  using ByName = std::unordered_map<std::string, WatchTopic, core::NameHash, std::equal_to<>>;
  const ByName& of(WatchTopic::Kind kind) const { return topics_[static_cast<std::size_t>(kind)]; }

  /// Each topic must get a group at once. `revision` is the present one.
  FollowedTopics find_or_add(const WatchNames& names, std::uint64_t revision);
  /// Removes the topic with its last group.
  void leave(WatchTopic& topic, WatchGroup* group);
  /// Whether these names may be added. Names with instances always may, since the registry limits their number.
  bool has_room(const WatchNames& names, std::size_t names_max, const core::Node& core) const;

  void note(const core::Change& change);
  bool has_changed() const { return !changed_.empty(); }
  /// Returns the topics that have changed since they were last taken, as far as `wanted` accepts them.
  std::vector<WatchTopic*> take_changed(const std::function<bool(const WatchTopic&)>& wanted);

 private:
  ByName& of(WatchTopic::Kind kind) { return topics_[static_cast<std::size_t>(kind)]; }
  WatchTopic* note(WatchTopic::Kind kind, std::string_view name, std::uint64_t revision);
  void note_vip(std::string_view vip, const core::Change& change, bool left);

  std::array<ByName, 4> topics_;
  std::vector<WatchTopic*> changed_;
};

/// The VIP addresses of an instance, as core::vip_keys() returns them.
std::vector<std::string> vips_of(const model::Payload& packed);

}  // namespace muster::api
