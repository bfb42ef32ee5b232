#include <algorithm>
#include <set>
#include <thread>

#include "client/cli/output.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/session.hpp"
#include "client/cli/show/commands.hpp"
#include "client/cli/show/java_peers.hpp"
#include "client/cli/show/unusable_nodes.hpp"
#include "client/cli/times.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

std::string state_of_peer(const Document& peer) {
  if (peer["state"].is("linked")) return peer["ready"] ? "ready" : "starting";
  return peer["state"].is("left") ? "shut down" : peer["state"].text();
}

std::string refusal_text(const Document& refused) {
  return refused["address"].text(refused["remote"].text()) +
         " has no link, since one side refused it: " + refused["reason"].text();
}

std::string trouble_of_peer(const Document& peer) {
  if (peer["state"].is("left")) return "was shut down";
  if (!peer["reachable"]) return joined({"became unreachable", time_since(peer["unreachable_since"])}, " ");
  std::vector<std::string> parts;
  if (!peer["linked"]) parts.emplace_back("is reachable only through other nodes");
  if (!peer["ready"]) parts.emplace_back("is not ready");
  // A node that only lacks writes is normal while writes go on.
  if (peer["registry"].is("differs")) parts.emplace_back("has another registry; see `muster diff`");
  if (const std::string names = joined(peer["differing_settings"]); !names.empty()) {
    parts.push_back(names == "access.tokens_file" ? "has other tokens: copy the tokens file"
                                                  : "has a different configuration: " + names);
  }
  return joined(parts, "; ");
}

/// Configured addresses at which no node was ever seen, and links that were refused.
std::vector<std::string> link_troubles(const Document& peers) {
  std::vector<std::string> troubles;
  for (const Document& address : peers["addresses"].items()) {
    bool known = address["state"].is("connected") || address["state"].is("ourselves");
    for (const Document& peer : peers["peers"].items()) known = known || peer["address"].is(address["address"].text());
    if (known) continue;
    const std::string head = address["address"].text() + " is configured, but has no link";
    troubles.push_back(joined({head, address["reason"].text(address["state"].text())}, ": "));
  }
  for (const Document& refused : peers["refused"].items()) troubles.push_back(refusal_text(refused));
  return troubles;
}

/// Nodes compare themselves with each other's last beacon, so they differ for a moment after each write. This asks
/// again until each linked peer was equal once, and reports it so.
Document settled_diff(Session& session) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(3);
  std::set<std::string> were_equal;
  Progress progress;
  Document diff = session.read(session.admin().diff());
  while (true) {
    std::vector<Document> peers = diff["peers"].items();
    bool settled = true;
    for (Document& peer : peers) {
      if (peer["registry"].is("equal")) were_equal.insert(peer["node"].text());
      if (is_one_of(peer["registry"].text(), {"unreachable", "relayed"})) continue;
      if (were_equal.contains(peer["node"].text())) peer = peer.with("registry", "equal");
      settled = settled && peer["registry"].is("equal");
    }
    if (settled && diff["equal"].is_false()) diff = diff.with("equal", Document::boolean(true));
    if (settled || std::chrono::steady_clock::now() > end) return diff.with("peers", peers);
    progress.show("waiting for writes that are under way");
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
    diff = session.read(session.admin().request({.path = "/v1/diff", .node = session.node()}));
  }
}

/// Compares as `muster diff` does, so that a write that is under way is no difference.
std::vector<Document> settled_peers(Session& session, std::vector<Document> peers) {
  const auto lags = [](const Document& peer) { return peer["ready"] && peer["registry"].text().ends_with("_writes"); };
  if (std::ranges::none_of(peers, lags)) return peers;
  for (const Document& settled : settled_diff(session)["peers"].items()) {
    for (Document& peer : peers)
      if (peer["node"].is(settled["node"].text())) peer = peer.with("registry", settled["registry"]);
  }
  return peers;
}

int show_nodes(const Arguments& arguments) {
  Session session(arguments);
  UnusableNodes unusable_nodes(arguments);
  session.prefer_ready_node();
  const Document peers = session.read(session.admin().peers());
  const Document self = session.read(session.admin().request({.path = "/v1/node", .node = session.node()}));
  const std::vector<Document> unusable = unusable_nodes.wait();
  if (session.json()) {
    session.print(
        peers.with("version", self["version"]).with("warnings", self["warnings"]).with("unusable_nodes", unusable));
    return exit_done;
  }
  Table table({"NODE", "STATE", "VERSION", "REGISTRY", "NOTE"});
  const std::string state = !peers["state"].is("READY") ? "starting" : peers["isolated"] ? "isolated" : "ready";
  table.add({peers["address"].text(), state, self["version"].text(), "-", "this view is from " + session.node()});
  for (const Document& peer : settled_peers(session, peers["peers"].items())) {
    table.add({peer["address"].text(), state_of_peer(peer), peer["version"].text("-"),
               peer["linked"] ? in_words(peer["registry"]) : "-", trouble_of_peer(peer)});
  }
  table.print();
  for (const std::string& trouble : link_troubles(peers)) print_line(trouble);
  for (const Document& node : unusable) print_line(unusable_text(node));
  print_java_peers(peers);
  for (const Document& warning : self["warnings"].items()) print_line("Warning: " + warning.text());
  return exit_done;
}

std::string differences_of(const Document& peer) {
  if (peer["registry"].is("unreachable") || peer["registry"].is("relayed")) return "cannot be compared without a link";
  if (peer["registry"].is("equal")) return "";
  std::vector<std::string> examples;
  for (const Document& key : peer["last_comparison"]["examples"].items()) {
    examples.push_back(name_of(key));
  }
  return examples.empty() ? "" : "differed at the last comparison: " + joined(examples);
}

int show_diff(const Arguments& arguments) {
  Session session(arguments);
  const bool ready = session.prefer_ready_node();
  const Document diff = settled_diff(session);
  bool equal = ready && !session.isolated() && diff["unreachable"].number() == 0;
  Table table({"NODE", "REGISTRY", "NOTE"});
  table.add({diff["address"].text(), "-", "the others are compared with this one"});
  for (const Document& peer : diff["peers"].items()) {
    equal = equal && peer["registry"].is("equal");
    table.add({peer["address"].text(), in_words(peer["registry"]), differences_of(peer)});
  }
  if (session.json()) {
    session.print(diff);
  } else {
    table.print();
    print_line(equal ? "All nodes have the same registry." : "Not all nodes are known to have the same registry.");
  }
  return equal ? exit_done : exit_failed;
}

}  // namespace

std::vector<std::string> node_troubles_without_alert(const Document& peers) {
  std::vector<std::string> troubles;
  for (const Document& peer : peers["peers"].items()) {
    if (peer["registry"].is("differs"))
      troubles.push_back(peer["address"].text() + " has another registry; see `muster diff`");
  }
  // Nodes that start together at one address may have to dial twice.
  const bool lacks_link = std::ssize(peers["nodes"].items()) < peers["expected"].number();
  for (const Document& refused : peers["refused"].items())
    if (lacks_link || !refused["cause"].is("room")) troubles.push_back(refusal_text(refused));
  return troubles;
}

Command nodes_command() {
  return {.name = "nodes",
          .summary = "List the nodes of the cluster",
          .description =
              "Shows each node's state, release and differing settings, as one node sees them. With eureka.peers, it "
              "also shows each Eureka server, its backlog, and which instances still renew there.",
          .examples = {"muster nodes"},
          .run = show_nodes};
}

Command diff_command() {
  return {.name = "diff",
          .summary = "Tell whether all nodes have the same registry",
          .description =
              "Exits with 1 if a node cannot be compared, or is not equal once within three seconds. Nodes differ for "
              "a moment after each write, so a registry that never pauses may fail this too.",
          .examples = {"muster diff"},
          .run = show_diff};
}

}  // namespace muster::cli
