#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "server/api/access/access.hpp"
#include "server/api/common/registry.hpp"
#include "server/api/consul/agents.hpp"
#include "server/api/consul/dated_maintenance.hpp"

namespace muster::api::consul {

/// Knows which hosts are in maintenance, and makes the drains of their instances follow the last request.
///
/// A host is in maintenance while one of its instances, live or not, has such a drain. A request changes the drains
/// that its node knows, but in a partition there may be others. So it also leaves a note with its time, which is a
/// tombstone like those of UnknownRemovals. Each second, this class compares the drains with the notes.
///
/// Any team can give its own instance such a drain, on any host. So a drain passes only to services that its author
/// may change.
class MaintenanceKeeper final : Follower {
 public:
  /// The references must outlive this object.
  MaintenanceKeeper(Registry& registry, const Access& access, const Agents& agents);

  /// Notes that the maintenance of a host begins or ends now, for one service, for "*", or for scope_of_author().
  static core::Cancel note_for_host(const std::string& agent, const std::string& scope, bool begins);
  /// Stands for whatever maintenance this author has asked for, also in services that this node does not know.
  static std::string scope_of_author(const std::string& author) { return "BY " + author; }
  /// Notes that the maintenance of one instance ends now.
  static core::Cancel note_of_end(const core::Key& key);

  /// The maintenance of a live instance, without what a later request has ended.
  DatedMaintenance of_instance(const core::Entry& entry, const std::string& agent) const;
  /// What a new instance of this host and service inherits.
  DatedMaintenance of_host(const std::string& agent, const std::string& service);
  /// The instances of a host that have left during its maintenance, and still have that drain.
  std::vector<core::Key> absent_of(const std::string& agent);

 private:
  /// The instances of a host that have either kind of maintenance. The core's limits bound both members.
  struct Host {
    std::set<core::Key> live;
    std::map<core::Key, DatedMaintenance> absent;  ///< as of the last read_absent()
  };

  /// The maintenance that the instances of a host can inherit.
  struct Inheritance {
    std::map<std::string, DatedMaintenance> by_service, by_author;
  };

  void on_changes(const std::vector<core::Change>& changes) override;
  void on_time() override;
  void follow(const core::Entry& entry);
  void read_absent();
  core::Incarnation noted_ms(const std::string& agent, const std::string& service, const std::string& author,
                             bool begins) const;
  bool is_ended_for_host(const DatedMaintenance& maintenance, const std::string& agent,
                         const std::string& service) const;
  Inheritance inheritance_of(const std::string& agent, const Host& host) const;
  DatedMaintenance inherited(const Inheritance& inheritance, const std::string& agent,
                             const std::string& service) const;
  bool has_missed_begin(const core::Entry& entry, const std::string& agent, const std::string& author) const;
  std::size_t review(const std::string& agent, Host& host, std::vector<core::Command>& corrections) const;

  Registry& registry_;
  const Access& access_;
  const Agents& agents_;
  std::map<std::string, Host> hosts_;  ///< by agent
  std::string next_agent_;             ///< where the next review begins
  std::uint64_t read_revision_ = 0;    ///< that of the orphaned overrides at the last read_absent()
  bool has_read_when_ready_ = false;
  const std::unique_ptr<Subscription> subscription_;
};

}  // namespace muster::api::consul
