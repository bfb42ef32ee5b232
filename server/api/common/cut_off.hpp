#pragma once

#include <string_view>

#include "server/api/http/http.hpp"
#include "server/core/cluster/send_away.hpp"

// What the APIs share that send their HTTP clients away from a cut-off node. core::SendAway decides.
namespace muster::api {

inline constexpr std::string_view cut_off_reason =
    "this node is cut off from its peers, so use another node; if you have none, try again";

/// Whether to fail this request for a list. `list` names it. For `has_list`, see core::SendAway::fails_read().
bool fails_list_read(core::SendAway& rule, const Request& request, std::string_view list, bool has_list,
                     core::Monotonic now);

}  // namespace muster::api
