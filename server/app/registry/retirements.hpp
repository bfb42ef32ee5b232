#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "proto/peer/notices.hpp"
#include "server/core/node.hpp"

namespace muster::app {

/// The services and nodes that operators have retired, as the node's facts have them.
class Retirements {
 public:
  /// As long as an alert remembers what is gone.
  static constexpr std::chrono::milliseconds memory = core::rules_of(core::FactKind::retired_node).memory;

  /// The reference must outlive this object.
  explicit Retirements(const core::Node& node) : node_(node) {}

  static core::PutFact command_for(peer::RetiredKind kind, const std::string& name, core::WallMs at_ms);

  /// Whether it was retired after it was last seen. One that has returned since counts again.
  bool covers(peer::RetiredKind kind, const std::string& name, core::WallMs seen_ms) const;
  /// Of both kinds.
  std::vector<peer::Retirement> list(core::WallMs now_ms) const;
  bool has_nodes() const { return !node_.facts(core::FactKind::retired_node).empty(); }

 private:
  const core::Node& node_;
};

}  // namespace muster::app
