#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/cli/session.hpp"

// Commands mean a service's own instances, unless the user names reserves. This is the one place that decides so.
// `service` is a row of a service, and has its `name`. server/console/lib/own_instances.js is the console's twin.
namespace muster::cli {

bool is_reserve(const Document& instance);

/// The option `--with-reserves`.
Parameter with_reserves_parameter();

/// Whether the selection of a command includes reserves. It does if it names them, one instance, or a place: whoever
/// drains a host means everything on it.
bool names_reserves(const Arguments& arguments);

/// Whether the reserves stand for the service, since it has had no own instance here for a day.
bool has_only_reserves(const Document& service);

/// The query of /v1/instances for the service's own instances, or for all if it has only reserves.
Admin::Query own_scope(const Document& service);

/// The number of the service's own instances whose status is UP.
std::int64_t own_up(const Document& service);

/// Whether the service would have no own instance UP, or none at all, without those that are counted here.
bool loses_last_up(const Document& service, std::int64_t own_lost, std::int64_t reserves_lost);

/// The last event in which one of the service's own instances has left. Null if the node knows none.
Document last_own_departure(Session& session, const std::string& service);

}  // namespace muster::cli
