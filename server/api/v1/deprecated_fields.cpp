#include "server/api/v1/deprecated_fields.hpp"

#include <algorithm>

#include "proto/model/version.hpp"

namespace muster::api::v1 {

void write_holds(muster::v1::JsonWriter& out, const core::SelfPreservationView& view,
                 const std::vector<core::PeerView>& peers) {
  out.key("holds").open_array();
  for (const core::Preservation& scope : view.preservations) {
    if (std::ranges::find(peers, scope.node, &core::PeerView::address) != peers.end()) continue;
    const bool of_node = scope.kind == core::ScopeKind::home;
    const auto home = of_node ? std::ranges::find(peers, scope.name, &core::PeerView::address) : peers.end();
    out.open_object().text("kind", of_node ? deprecated_node_kind : core::to_string(scope.kind));
    out.text("name", home == peers.end() ? scope.name : model::node_name(home->origin.node));
    out.text("reason", scope.reason).time("since", scope.since_ms).time("until", scope.until_ms);
    out.boolean("ending", scope.ending).count("instances", scope.instances).count("failing", scope.failing);
    out.count("held_count", scope.preserved_count).key("held").open_array();
    for (const core::Key& key : scope.preserved)
      out.open_object().text("service", key.service).text("id", key.id).close_object();
    out.close_array().close_object();
  }
  out.close_array();
}

}  // namespace muster::api::v1
