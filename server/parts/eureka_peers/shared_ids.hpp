#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "server/core/node.hpp"

namespace muster::parts::eureka_peers {

/// Knows which services have an instance with the same id, as all services of one Dubbo or Nacos program do. Java keeps
/// an override by id alone, so there it would drain them all.
///
/// An id does not count as shared while one of its overrides was set at a Java server: that follows Java's rules.
class SharedIds {
 public:
  /// `node` must outlive this object.
  explicit SharedIds(const core::Node& node) : node_(node) {}

  /// Takes an instance after a change. `live` is null if it has ended. Returns whether an override has ended with it.
  bool set(const core::Key& key, const core::Record* live);

  /// Whether the id is shared, and one of its instances has an override.
  bool is_overridden(const core::Key& key) const;
  /// The other instances with this id, if it is shared.
  std::vector<core::Key> namesakes(const core::Key& key) const;

 private:
  /// Sets of services.
  struct Id {
    std::set<std::string> live, overridden;
  };

  const Id* find_shared(const core::Key& key) const;

  const core::Node& node_;
  std::map<std::string, Id> ids_;
};

}  // namespace muster::parts::eureka_peers
