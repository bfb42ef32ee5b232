#pragma once

#include <vector>

#include "client/cli/session.hpp"

// The registry knows no hosts, only the address and the host name that each instance has registered. These functions
// keep a selection from missing a part of a host in silence. They do not ask DNS, whose names may be other ones.
namespace muster::cli {

/// Throws a Failure with a hint if a value of --address or --host cannot match.
void check_host_options(const Arguments& arguments);

/// Warns of each --address or --host that matches nothing, and of instances that share an address or a host name with
/// the selected ones, and were left out only by these options.
void warn_of_partial_hosts(Session& session, const Admin::Query& query, const std::vector<Document>& selected);

}  // namespace muster::cli
