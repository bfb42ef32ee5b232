#pragma once

#include <optional>
#include <string>
#include <vector>

#include "proto/model/ip_address.hpp"
#include "proto/v1/read.hpp"
#include "server/api/access/access.hpp"
#include "server/api/v1/parameters.hpp"
#include "server/core/encoding/stored_requests.hpp"
#include "server/core/node.hpp"

// Translates the requests that set and end drains, of an instance or of hosts.
namespace muster::api::v1 {

/// Returns the command without its key. It gets `default_owner` unless the request names one.
core::SetOverride drain_command(muster::v1::Drain drain, std::string default_owner, const core::Caller& caller,
                                const Access& access);

/// Reads `owner`, `reason`, `all` and `w`. If the query chooses no drains, `out` ends the caller's own of this `kind`.
/// A query that names only the caller's default owner for hosts or zones means its own drains of that kind.
std::optional<Problem> read_undrain(const Query& query, const core::Caller& caller, std::string_view kind,
                                    core::ClearOverride& out, WriteOptions& options);

/// Returns the problem of an undrain that has ended nothing, if the drains of others keep the instance out of service.
std::optional<Problem> problem_of_other_drains(const core::Node& node, const core::Key& key, bool may_read);

/// The parameters `address` and `host` of a request to /v1/hosts/drain.
struct HostSelection {
  std::vector<model::IpNetwork> networks;
  std::vector<std::string> names;  ///< in lower case
  Query others;                    ///< the remaining parameters

  static std::optional<Problem> read(const Query& query, HostSelection& out);
  /// Returns the problem of a selection that does not name single addresses.
  std::optional<Problem> machines_to_drain(const core::Node& node, std::vector<core::DrainedMachine>& out) const;
  /// The drained machines that match an address or a name. All match if neither is given.
  std::vector<core::DrainedMachine> drained_machines(const core::Node& node) const;
};

}  // namespace muster::api::v1
