#pragma once

#include <map>
#include <set>
#include <string>

#include "server/api/access/access.hpp"
#include "server/api/common/corrector.hpp"
#include "server/api/consul/agents.hpp"
#include "server/core/merge/maintenance_rules.hpp"

namespace muster::api::consul {

/// Knows which instances of which host are in maintenance, and applies the rules to them each second.
class MaintainedHosts final : public core::MaintenanceRules {
 public:
  /// The references must outlive this object.
  MaintainedHosts(Registry& registry, const Access& access, const Agents& agents);

  /// What a new instance of this host and service inherits.
  core::Maintenance of_host(const std::string& agent, const std::string& service);
  /// The instances of a host that have left during its maintenance, and still have that drain.
  std::map<core::Key, core::Maintenance> absent_of(const std::string& agent);

 private:
  /// The instances of a host that have either kind of maintenance. The core's limits bound all members.
  struct Host {
    std::set<core::Key> live;
    std::map<core::Key, core::Maintenance> absent;  ///< as of the last read_absent()
    /// The live ones that have had both kinds when their drain was last seen.
    std::map<core::Key, core::Maintenance> with_both;
  };

  core::VersionMs requested_ms(const core::Key& request) const override {
    return registry_.core().requested_ms(request);
  }
  bool has_tokens() const override { return access_.has_tokens(); }
  bool may_change(const std::string& author, const std::string& service) const override {
    return access_.author_may_change(author, service);
  }

  void follow(const core::Entry& entry);
  void read_absent();
  Shared shared_on(const std::string& agent, const Host& host) const;
  Corrector::Commands review_some();
  void keep_own_maintenance(const std::string& agent, Host& host, Corrector::Commands& corrections) const;
  std::size_t review(const std::string& agent, Host& host, Corrector::Commands& corrections) const;

  Registry& registry_;
  const Access& access_;
  const Agents& agents_;
  std::map<std::string, Host> hosts_;  ///< by agent
  std::string next_agent_;             ///< where the next review begins
  std::uint64_t read_revision_ = 0;    ///< that of the orphaned overrides at the last read_absent()
  bool has_read_when_ready_ = false;
  Corrector corrector_;
};

}  // namespace muster::api::consul
