#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "proto/peer/message.hpp"

namespace muster::core {

/// The last known address of each node, also of this one, so that operators read addresses and not ids. Addresses are
/// kept when links and nodes end. Self-preservation uses them, too: a node was replaced if another node now serves at
/// its address.
class NodeNames {
 public:
  static constexpr std::size_t nodes_max = peer::report_addresses_max;

  /// Call it when the node serves at this address. An empty address is ignored.
  void set_address(std::uint64_t node, const std::string& address);
  /// Adds addresses that another node reports, for nodes that are unknown here.
  void add(const std::vector<peer::Report::Address>& addresses);

  /// Returns the address of a node. If another node uses that address now, the id is appended. If no address is known,
  /// returns the id alone.
  std::string name(std::uint64_t node) const;
  /// Returns the node for which name() returns this name, or that has this id.
  std::optional<std::uint64_t> find(std::string_view name) const;
  /// Whether another node serves at this node's address now.
  bool replaced(std::uint64_t node) const;
  const std::vector<peer::Report::Address>& all() const { return known_; }

 private:
  std::vector<peer::Report::Address> known_;  ///< in the order in which they became known
};

}  // namespace muster::core
