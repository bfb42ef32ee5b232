#include "server/app/cluster/watchers_document.hpp"

#include <algorithm>
#include <array>
#include <map>

#include "proto/model/sorting.hpp"
#include "proto/v1/json_writer.hpp"
#include "server/api/v1/watcher_list.hpp"

namespace muster::app {
namespace {

constexpr std::array<std::string_view, 3> watch_kind_names{"stream", "long_poll", "poll"};
constexpr std::array<std::string_view, 3> watch_via_names{"service", "vip", "all"};
constexpr std::array<std::string_view, 2> missing_reasons{"no_answer", "unreachable"};

struct RowAtNode {
  const peer::WatcherRow* row;
  const NodeWatchers* node;
};

void write_watcher(v1::JsonWriter& out, const peer::WatcherRow& row, const std::string& node_address) {
  out.open_object()
      .text_or_null("identity", row.identity)
      .text("address", row.address)
      .text_or_null("client", row.client);
  out.text("kind", watch_kind_names.at(static_cast<std::size_t>(row.kind)));
  out.text("via", watch_via_names.at(static_cast<std::size_t>(row.via)));
  out.count("count", row.count).time("since", row.since_ms).text("node_address", node_address).close_object();
}

void write_identities(v1::JsonWriter& out, const std::vector<NodeWatchers>& nodes) {
  std::map<std::string, std::uint64_t> sums;
  for (const NodeWatchers& node : nodes)
    for (const auto& [identity, count] : node.watchers.identities) sums[identity] += count;
  peer::WatcherIdentities identities(sums.begin(), sums.end());
  api::v1::keep_largest(identities);
  out.key("identities").open_array();
  for (const auto& [identity, count] : identities)
    out.open_object().text_or_null("identity", identity).count("count", count).close_object();
  out.close_array();
}

void write_asked_nodes(v1::JsonWriter& out, const std::vector<NodeWatchers>& nodes) {
  out.key("nodes").open_array();
  for (const NodeWatchers& node : nodes)
    if (node.state == NodeWatchers::State::answered)
      out.open_object().text("node_address", node.address).count("count", node.watchers.total).close_object();
  out.close_array().key("missing_nodes").open_array();
  for (const NodeWatchers& node : nodes) {
    if (node.state == NodeWatchers::State::answered) continue;
    out.open_object().text("node_address", node.address);
    out.text("reason", missing_reasons.at(static_cast<std::size_t>(node.state))).close_object();
  }
  out.close_array();
}

}  // namespace

std::string watchers_document(const api::v1::WatchersQuery& query, const std::vector<NodeWatchers>& nodes) {
  std::vector<RowAtNode> rows;
  std::uint64_t total = 0;
  bool truncated = false;
  for (const NodeWatchers& node : nodes) {
    for (const peer::WatcherRow& row : node.watchers.rows) rows.push_back({&row, &node});
    total += node.watchers.total;
    truncated = truncated || node.watchers.truncated;
  }
  model::stable_sort(rows, [](const RowAtNode& a, const RowAtNode& b) { return *a.row < *b.row; });
  truncated = truncated || rows.size() > query.limit;
  rows.resize(std::min(rows.size(), query.limit));

  std::string text;
  v1::JsonWriter out(text);
  out.open_object().text("service", query.service).count("total", total).boolean("truncated", truncated);
  out.key("watchers").open_array();
  for (const RowAtNode& each : rows) write_watcher(out, *each.row, each.node->address);
  out.close_array();
  write_identities(out, nodes);
  write_asked_nodes(out, nodes);
  out.close_object();
  return text;
}

api::v1::CollectedCalls collected_calls(const std::vector<NodeWatchers>& nodes) {
  using State = NodeWatchers::State;
  api::v1::CollectedCalls out;
  for (const NodeWatchers& node : nodes) {
    if (!node.watchers.calls) {
      const State state = node.state == State::answered ? State::no_answer : node.state;
      out.missing_nodes.push_back({node.address, missing_reasons.at(static_cast<std::size_t>(state))});
      continue;
    }
    const peer::Calls& more = *node.watchers.calls;
    out.calls.incoming.insert(out.calls.incoming.end(), more.incoming.begin(), more.incoming.end());
    out.calls.outgoing.insert(out.calls.outgoing.end(), more.outgoing.begin(), more.outgoing.end());
    out.calls.streams_of_all += more.streams_of_all;
    out.calls.truncated = out.calls.truncated || more.truncated;
  }
  return out;
}

}  // namespace muster::app
