#pragma once

#include <array>
#include <string_view>
#include <vector>

#include "proto/v1/json_writer.hpp"
#include "server/core/node.hpp"
#include "server/core/values/view.hpp"

// The names that fields and values of /v1 had in an earlier release. They work beside the current ones.
namespace muster::api::v1 {

struct RenamedField {
  std::string_view old_name;
  std::string_view new_name;
};

/// In GET /v1/peers: of a peer, and of its link.
inline constexpr std::array<RenamedField, 3> renamed_peer_fields{{
    {"heard", "reachable"},
    {"heard_ms_ago", "last_message_ms_ago"},
    {"leases_held", "leases"},
}};

/// The old name of the kind of scope "node".
inline constexpr std::string_view deprecated_node_kind = "holder";

/// Writes the field `holds` of GET /v1/self-preservation. Unlike `scopes`, it has only the scopes of this node, and
/// names other nodes by their ids.
void write_holds(muster::v1::JsonWriter& out, const core::SelfPreservationView& view,
                 const std::vector<core::PeerView>& peers);

}  // namespace muster::api::v1
