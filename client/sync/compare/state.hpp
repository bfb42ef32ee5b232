#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/sync/compare/pod_history.hpp"
#include "client/sync/entry.hpp"
#include "client/sync/layout.hpp"

namespace muster::sync {

enum class Side { muster, other };
inline constexpr std::array sides{Side::muster, Side::other};

inline Side opposite(Side side) {
  return side == Side::muster ? Side::other : Side::muster;
}

template <class T>
struct BySide {
  T muster = {};
  T other = {};

  T& operator[](Side side) { return side == Side::muster ? muster : other; }
  const T& operator[](Side side) const { return side == Side::muster ? muster : other; }
};

/// A process that gives up its source gives its imports this lease, which is shorter than any `--lease`. Another
/// process that still reaches the source restores the lease in time, so callers see no gap.
inline constexpr unsigned ending_lease_s = 2;

/// An instance as one side lists it.
struct Item {
  Entry entry = {};
  bool own = false;        ///< It is a copy of this link.
  std::string value = {};  ///< Of such a copy in the other registry: the value of its key.
  std::string ip = {};     ///< In muster: the IP address. The host of a copy may be a name.
  /// In muster: further `HOST:PORT` that lead to it.
  std::vector<std::string> aliases = {};
  bool ending = false;           ///< In muster: a copy with the lease `ending_lease_s`.
  bool dead = false;             ///< In muster: an original that is DOWN or UNKNOWN, or awaits its first check.
  unsigned lease_s = 0;          ///< In muster: as the nodes have granted it.
  std::string shape = {};        ///< In the other registry: see `Layout::shape`.
  bool zone_overridden = false;  ///< In muster: a copy whose registered zone cannot be seen.
  /// In muster: the VIP addresses of an original, other than its service, in lower case.
  std::vector<std::string> vip_addresses = {};
  bool status_overridden = false;    ///< In muster: a copy that an operator has drained or enabled.
  bool metadata_overridden = false;  ///< In muster: a copy whose weight or other metadata an operator has set.
  bool weight_computed = false;  ///< In muster: a split shows only the number that its registered weight stands for.

  bool is_original() const { return entry.origin.empty(); }
  bool operator==(const Item&) const = default;
};

/// Where callers reach a copy in muster.
struct CopyAddress {
  std::string service = {};
  std::string id = {};
  std::string ip = {};
  std::uint16_t port = 0;
};

/// The results of connecting to the ports of copies. A copy that could not be tried is in neither list.
struct TriedPorts {
  std::vector<CopyAddress> open = {};
  std::vector<CopyAddress> failed = {};
};

/// By key, or in muster by id.
using Items = std::map<std::string, Item>;

inline bool has_original_item(const Items& items) {
  return std::ranges::any_of(items, [](const auto& one) { return one.second.is_original(); });
}

template <class Map>
std::vector<std::string> keys_of(const Map& map) {
  std::vector<std::string> keys;
  keys.reserve(map.size());
  for (const auto& one : map) keys.push_back(one.first);
  return keys;
}

/// All that is known about one service.
struct ServiceState {
  BySide<Items> items = {};
  /// The addresses of originals that were seen to go. That is evidence also while their side is in doubt.
  BySide<std::set<std::string>> ended = {};
  /// Copies that have vanished while their source was unreachable or in doubt, as after an expired session.
  BySide<Items> lost = {};
  /// Copies that were there when their source had been unreachable for too long. Later ones are of another process.
  BySide<std::set<std::string>> outdated = {};
  /// The addresses of originals whose changes the other registry has reported although it cannot be read as a whole.
  std::set<std::string> heard = {};
  /// The imports whose ports have accepted a connection since their source was lost, by id. True if they still do.
  std::map<std::string, bool> reached = {};
  /// The imports that this process has registered, by id. If their lease is not the link's, the nodes have shortened it
  /// or another process has changed it, and asking again would never end.
  std::set<std::string> asked_for_lease = {};
  std::map<std::string, Obstacle> obstacles = {};  ///< In the other registry, by key.
  std::set<std::string> damaged = {};              ///< In the other registry: keys that may be unreadable originals.
  std::set<std::string> folders = {};              ///< In the other registry: the names of the service's parent nodes.
  PodHistory pods = {};
};

/// How the originals of a service look in the other registry, and so what its callers there expect.
struct Form {
  std::string spelled = {};
  std::string shape = {};

  bool operator==(const Form&) const = default;
};

/// What the items of a side are worth as a source.
enum class Source {
  unreachable,  ///< They are missing or old, so its copies stay as they are.
  given_up,     ///< The same, for longer than the operator allows.
  complete,
  ignored,  ///< `--remove`: as if it were empty.
};

/// What the operator has chosen.
struct Link {
  std::string name = {};
  BySide<bool> writes = {};                           ///< Which sides get copies.
  std::vector<std::string> patterns = {};             ///< Of services, in lower case. None: all.
  std::map<std::string, std::string> spellings = {};  ///< For exports, by the name in lower case.
  BySide<unsigned> lease_s = {30, 30};                ///< Of the copies at each side.
  std::string group = {};            ///< The Nacos group of its services in muster. Empty for the default one.
  bool group_chosen = false;         ///< By the operator, and not by the layout.
  std::string nacos_namespace = {};  ///< Of its services in muster. Empty for the default one.
  std::string notes = {};            ///< As in `Target`.
  bool trusts_notes = false;         ///< It can expect to be allowed to write them.
  unsigned refill_s = 30;            ///< How long the other registry is in doubt after it has lost its data.
  bool keeps_stale = false;  ///< At the limit without their source, imports become stale and do not end: see stale.hpp.
  /// How long the source may be unreachable before imports whose ports fail become stale. Absent: they never do.
  std::optional<std::chrono::milliseconds> tries_ports_after = {};
  std::string reserve_below = {};     ///< The value of the imports' `threshold_key`, unless it is empty.
  bool is_reserve = false;            ///< Imports get the metadata `reserve_key`.
  bool originals_always_win = false;  ///< An original in muster takes the place of a copy even while it is DOWN.
  bool has_vip_addresses = false;     ///< Imports may have VIP addresses other than their service.
  bool lists_on_request = false;      ///< The other registry implements `Registry::list_again`.
  bool imports_pods = false;          ///< Its originals are from Kubernetes: see pod_copies.hpp.
};

}  // namespace muster::sync
