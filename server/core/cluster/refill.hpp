#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "proto/peer/message.hpp"
#include "server/core/base/time.hpp"

namespace muster::core {

using peer::RefillPhase;

/// Whether the lists have every instance that runs. server/app/README.md says what each API makes of it.
enum class Completeness : std::uint8_t {
  complete,
  unproven,   ///< the cluster has just started empty, and may be new
  refilling,  ///< a client has shown that it is not new, so instances are missing until they register again
};

/// Tells a new cluster from one that has lost its data. Both start empty, but only the second has clients that remember
/// instances. Its lists are incomplete until every instance has sent a heartbeat and registered again.
///
/// * A node that starts is complete once it has the data of a snapshot, of an import, or of a peer that is complete.
/// * Otherwise it watches for a sign of an earlier life, until one span after its first instance has appeared.
/// * From the first sign at any node, all nodes are refilling for one span.
///
/// A span is four thirds of a renewal interval: of the default one, or of the longest among the instances that have
/// returned. Times are running time, so a span waits for a node that is too slow to accept the registrations.
class Refill {
 public:
  static constexpr Monotonic span_max{std::chrono::minutes(5)};
  static constexpr std::size_t awaited_max = 10'000;
  static constexpr std::size_t stray_instances_max = 4;

  Refill(std::uint32_t default_interval_s, Monotonic now) : span_(span_of(default_interval_s)), began_(now) {}

  void pass_time(bool empty, Monotonic now);
  void complete();
  /// A reader has got a list with instances, so a reader with a list is no sign any more.
  void gave_list();
  /// A client has shown a list or a connection that this cluster cannot have given it. That is a sign.
  void earlier_client(Monotonic now);
  /// An instance that was never known has sent a heartbeat. That is a sign.
  void unknown_heartbeat(const model::Key& key, Monotonic now);
  void registered(const model::Key& key, std::uint32_t interval_s);
  void hear(const peer::BeaconNotes& notes, Monotonic now);

  RefillPhase phase() const { return phase_; }
  /// Whether this node has seen a sign, even when it was complete: its snapshot may be that of an empty start.
  bool saw_sign() const { return saw_sign_; }
  std::uint64_t seconds_left(Monotonic now) const;
  /// Without a sign, an empty cluster is taken for new after `span_max`.
  Completeness completeness(Monotonic now) const;
  /// Whether this node has seen more signs than the heartbeats of one script would explain.
  bool is_beyond_doubt() const { return has_met_earlier_client_ || unknown_instances_ > stray_instances_max; }
  const std::string& first_sign() const { return first_sign_; }
  Monotonic span() const { return span_; }

 private:
  /// `what` completes the sentence "the registry has lost its data, because".
  void sign(std::string_view what, Monotonic now);
  static Monotonic span_of(std::uint64_t interval_s);

  RefillPhase phase_ = RefillPhase::unread;
  bool saw_sign_ = false;
  bool has_met_earlier_client_ = false;
  std::size_t unknown_instances_ = 0;
  std::string first_sign_;
  Monotonic span_;
  Monotonic began_;
  std::optional<Monotonic> since_;  ///< the first sign; without one, the first instance
  std::set<model::Key> awaited_;    ///< instances that were told to register again
};

}  // namespace muster::core
