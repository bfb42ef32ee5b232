#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string_view>

#include "server/api/common/client_kind.hpp"
#include "server/api/common/doubt.hpp"

namespace muster::api::nacos {

/// Protects callers whose lists are older than the cluster's data, until the instances have registered again. See
/// core::Refill. No request tells such a caller from a new one, so each kind of client gets what a new one can live
/// with:
///
/// * Those for Go and Python drop a list that is older than theirs. So they get lists that are dated years back.
/// * Java's discards the response when it subscribes again, and takes only pushes. So these wait.
/// * Over HTTP, clients keep their list after an error. So they get one instead of a list that may be short.
///
/// The last two delay new callers, so they apply to subscribers that appear in the node's first seconds. These wait
/// for the whole refill if some request has shown that data was lost. Java's clients may all return without showing it,
/// so they wait for those seconds in any case, unless they run on the node's own host.
class EarlierReaders {
 public:
  static constexpr std::size_t pollers_max = 100'000;

  explicit EarlierReaders(Registry& registry) : registry_(registry), began_(registry.monotonic()) {}

  bool may_lack() const { return may_lack_instances(registry_); }
  /// Call it when a client acts as if this node knew it.
  void note_data_loss(const core::Caller& caller);
  /// Call it when a client is refused because the node is starting. Its first seconds are still to come.
  void note_starting() { began_ = registry_.monotonic(); }

  /// What to subtract from the time of a list.
  std::int64_t backdating_ms(ClientKind client) const;
  /// Whether the first push of a subscription that began at `since` must wait.
  bool holds_first_push(const core::Caller& caller, ClientKind client, core::Monotonic since, bool empty) const;
  /// Only a subscriber has a `push_port`.
  bool refuses_poll(const core::Caller& caller, ClientKind client, std::string_view push_port, bool empty);

 private:
  bool is_on_host_of_single_node(const core::Caller& caller) const;
  bool is_early(core::Monotonic time) const;
  bool waits_without_a_sign(const core::Caller& caller, ClientKind client) const;

  Registry& registry_;
  core::Monotonic began_;
  std::set<std::size_t> early_pollers_;  ///< hashes of address and push port
};

}  // namespace muster::api::nacos
