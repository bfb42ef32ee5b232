#pragma once

#include <string>
#include <vector>

#include "client/cli/session.hpp"

// The drain of a whole host. The CLI drains each of its instances, and the nodes drain those that register later.
namespace muster::cli {

/// Whether the selection names hosts or zones, and no service. Such drains have their own default owners.
bool selects_machines(const Arguments& arguments);

/// The caller's default owner for this selection.
std::string default_owner(Session& session, const Arguments& arguments);

/// Whether the selection has all instances of hosts whose addresses are known, and the caller may drain them all.
bool can_cover_new_instances(Session& session, const Arguments& arguments, const std::vector<Document>& drained);

/// Makes the drain cover the instances that register later at these addresses, or says that they are not covered.
/// The hosts of the `kept` instances keep their earlier drain.
void cover_new_instances(Session& session, const Arguments& arguments, const std::vector<Document>& drained,
                         const std::vector<Document>& kept, const Admin::Drain& drain);

/// Ends that for the hosts of the selection. `choice` says whose drains to end. Returns the addresses of those hosts.
std::vector<std::string> uncover_new_instances(Session& session, const Arguments& arguments,
                                               const std::vector<Document>& selected, const Admin::Query& choice);

}  // namespace muster::cli
