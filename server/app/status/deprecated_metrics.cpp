#include "server/app/status/deprecated_metrics.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>

#include "proto/model/version.hpp"

namespace muster::app {
namespace {

struct RenamedMetric {
  std::string_view old_name;
  std::string_view new_name;
};

constexpr std::array<RenamedMetric, 6> renamed_metrics{{
    {"muster_held_instances", "muster_preserved_instances"},
    {"muster_self_preservation_holds", "muster_preserved_scopes"},
    {"muster_dormant_overrides", "muster_orphaned_overrides"},
    {"muster_mended_records_total", "muster_repaired_records_total"},
    {"muster_peer_heard_seconds", "muster_peer_last_message_seconds"},
    {"muster_writes_untaken_total", "muster_writes_unflushed_total"},
}};

/// Under the old names, a peer is named by its id, and the kind "node" is "holder".
void use_old_value(prometheus::ClientMetric::Label& label, const std::vector<core::PeerView>& peers) {
  if (label.name == "kind" && label.value == "node") label.value = "holder";
  if (label.name != "peer") return;
  const auto peer = std::ranges::find(peers, label.value, &core::PeerView::address);
  if (peer != peers.end()) label.value = model::node_name(peer->origin.node);
}

/// The label goes on the existing series, because a second series would double every sum.
void add_face_label(prometheus::MetricFamily& requests) {
  requests.help += " The label face is deprecated; use api.";
  for (prometheus::ClientMetric& series : requests.metric) {
    const auto api = std::ranges::find(series.label, "api", &prometheus::ClientMetric::Label::name);
    if (api != series.label.end()) series.label.push_back({"face", api->value});
  }
}

}  // namespace

void add_deprecated_metrics(std::vector<prometheus::MetricFamily>& families, const std::vector<core::PeerView>& peers) {
  for (prometheus::MetricFamily& family : families)
    if (family.name == "muster_http_requests_total") add_face_label(family);
  for (const auto& [old_name, new_name] : renamed_metrics) {
    const auto current = std::ranges::find(families, new_name, &prometheus::MetricFamily::name);
    if (current == families.end()) continue;
    prometheus::MetricFamily old = *current;
    old.name = old_name;
    old.help = "This name is deprecated; use " + current->name + ".";
    for (prometheus::ClientMetric& series : old.metric)
      for (prometheus::ClientMetric::Label& label : series.label) use_old_value(label, peers);
    families.push_back(std::move(old));
  }
}

}  // namespace muster::app
