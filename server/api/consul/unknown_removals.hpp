#pragma once

#include <array>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "server/api/access/access.hpp"
#include "server/api/common/registry.hpp"
#include "server/api/consul/agents.hpp"

namespace muster::api::consul {

/// To deregister an unknown id is a success, and some programs do that at each start. But in a partition another node
/// may know the id, and the request does not name its service. So the request is stored as a tombstone of a reserved
/// service, and this class applies it when an earlier registration with that id arrives.
class UnknownRemovals final : Follower {
 public:
  /// The references must outlive this object.
  UnknownRemovals(Registry& registry, const Access& access, const Agents& agents);

  /// `agent` is the caller's address, or empty if the instance of any host is meant.
  static core::Key key_of(Agents::By by, const std::string& id, const std::string& agent);
  /// For a caller that may change only some services. The second key has its identity. The first tells that there is
  /// such a request, so that the identities need not be tried for every instance.
  static std::array<core::Key, 2> keys_of_team(Agents::By by, const std::string& id, const std::string& agent,
                                               const std::string& identity);

 private:
  void on_changes(const std::vector<core::Change>& changes) override;
  void on_time() override;
  core::Incarnation asked_ms(Agents::By by, const std::string& id, const std::string& agent,
                             const std::string& service) const;
  void apply_to(const core::Entry& entry);

  Registry& registry_;
  const Access& access_;
  const Agents& agents_;
  std::set<core::Key> changed_;
  const std::unique_ptr<Subscription> subscription_;
};

/// Whether the instance has registered itself, with an id that the instances on other hosts get too.
bool has_id_of_its_host(const core::Entry& entry);

}  // namespace muster::api::consul
