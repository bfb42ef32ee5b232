#pragma once

#include <map>
#include <string>
#include <vector>

#include "server/core/encoding/maintenance.hpp"
#include "server/core/encoding/stored_requests.hpp"
#include "server/core/values/command.hpp"

namespace muster::core {

/// Precondition: there is a maintenance.
SetOverride drain_for(const Key& key, const Maintenance& maintenance);
/// Returns that drain. If there is no maintenance, returns the end of this kind of it.
Command command_for(const Key& key, const Maintenance& maintenance, Purpose ended = Purpose::host_maintenance);

/// Makes the drains of instances follow the last request for maintenance.
///
/// A host has no record. It is in maintenance while one of its instances, live or not, has such a drain. Suppose that
/// an instance registers at node A, and the maintenance of its host begins or ends at node B, which has not heard of
/// it. B changes the drains that it knows, and stores the request. A node that has both then corrects that instance.
///
/// Any team can put its own instance into the maintenance of any host. So that passes only to services that its author
/// may change.
class MaintenanceRules {
 public:
  /// What the instances of one host pass on to the others.
  struct Shared {
    std::string host;
    std::map<std::string, Maintenance> by_service = {}, by_author = {};
  };

  /// The maintenance of an instance, without what a later request has ended.
  Maintenance of_instance(const Entry& entry, const std::string& host) const;

  /// An administrator begins the maintenance of a host, and a team ends it for its own instances. They may be the only
  /// ones. So when the instance with this key loses that maintenance, these commands give it to an absent one.
  void keep_for_other_teams(const Key& key, const Maintenance& lost, const std::string& host,
                            std::vector<Command>& commands) const;

 protected:
  ~MaintenanceRules() = default;

  /// The time of a stored request, or 0.
  virtual VersionMs requested_ms(const Key& request) const = 0;
  virtual bool has_tokens() const = 0;
  virtual bool may_change(const std::string& author, const std::string& service) const = 0;

  /// The time of the last such request that covers the service and this author's maintenance, or 0.
  VersionMs last_request_ms(const HostRequest& request, const std::string& service, const std::string& author) const;
  bool is_ended_for_host(const Maintenance& maintenance, const std::string& host, const std::string& service) const;
  /// Adds that of one instance. Returns true if it passes to all services, so that no other needs to be read.
  bool share(const Key& key, const Maintenance& own, Shared& shared) const;
  Maintenance inherited(const Shared& shared, const std::string& service) const;
  /// Appends what a live instance needs.
  void correct(const Entry& entry, const Shared& shared, std::vector<Command>& commands) const;

 private:
  bool has_missed_begin(const Entry& entry, const std::string& host, const std::string& author) const;
};

}  // namespace muster::core
