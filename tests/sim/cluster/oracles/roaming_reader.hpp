#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "tests/sim/cluster/machine.hpp"

namespace muster::sim {

/// Follows the registry like a client of GET /v1/watch: changes from one node, and after a move or a restart only what
/// it may lack. Throws if it then has other content than its node, or if it gets an older state after a newer one. This
/// is allowed if the node says so, if the newer write was lost with its node, or if no cursor has named it.
class RoamingReader {
 public:
  explicit RoamingReader(core::FollowedServices services) : services_(std::move(services)) {}

  /// Reads from this machine. Does nothing if it does not respond, or may catch up soon.
  void poll(Machine& machine);

  std::size_t moves() const { return moves_; }            ///< to another node, or to another boot
  std::size_t full_lists() const { return full_lists_; }  ///< of these, how often it got everything anew
  std::set<std::string> ids() const;

 private:
  /// What the reader knows of an instance that is or was listed.
  struct Known {
    core::Record record;
    bool listed = false;
    model::Status status = model::Status::up;
  };

  std::optional<core::Update> next(Machine& machine);
  bool may_know_lost_writes(const core::Node& node) const;
  void apply(const core::Update& update);
  void apply(const core::Entry& entry, bool listed);
  void expect_equal(core::Node& node) const;

  const core::FollowedServices services_;
  std::map<core::Key, Known> copy_;
  std::optional<model::Origin> origin_;  ///< the boot of the node that it follows; none at the start
  std::uint64_t revision_ = 0;
  model::VersionVector known_;
  bool knows_more_ = false;                     ///< as in core::Position
  std::optional<core::Monotonic> waits_since_;  ///< for a node that lacks what the reader knows
  /// What the reader knew when it moved to a node that lacked some of it.
  std::optional<model::VersionVector> lacking_;
  bool may_be_old_ = false;  ///< it may get older states now
  std::size_t moves_ = 0;
  std::size_t full_lists_ = 0;
};

}  // namespace muster::sim
