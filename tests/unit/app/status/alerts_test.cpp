// Goal: alerts that depend on time begin and end when they should, and retirements end them.
// Method: the test makes up the facts, and sets the time.
#include <catch2/catch.hpp>

#include "server/app/events/empty_services.hpp"
#include "server/app/status/alerts_document.hpp"
#include "server/app/status/missing_nodes.hpp"
#include "server/app/status/own_faults.hpp"

namespace muster::app {
namespace {

using namespace std::chrono_literals;
using peer::RetiredKind;

struct RetiringNode {
  static constexpr core::Now now{core::Monotonic{0}, 10'000};

  static core::Settings settings() {
    core::Settings out;
    out.origin = {1, 1};
    return out;
  }
  void retire(RetiredKind kind, const std::string& name, core::WallMs at_ms) {
    node.handle(core::Request{1, nullptr, Retirements::command_for(kind, name, at_ms)}, now);
  }

  core::Node node{settings(), now, 1};
  const Retirements retirements{node};
};

constexpr core::WallMs alerts_day_ms = 86'400'000;

ClusterFacts linked_with(const std::vector<std::string>& addresses, core::WallMs now_ms) {
  ClusterFacts facts;
  facts.address = "self:1";
  facts.now_ms = now_ms;
  facts.expected = addresses.size();
  for (const std::string& address : addresses) {
    core::PeerView& view = facts.peers.emplace_back();
    view.address = address;
    view.reach = core::Reach::linked;
    view.linked = view.reachable = view.ready = true;
  }
  return facts;
}

TEST_CASE("registries that stay different get an alert, and writes under way get none") {
  AlertFacts facts;
  facts.cluster = linked_with({"b:1"}, 0);
  core::PeerView& other = facts.cluster.peers.front();
  other.comparison.emplace().differing = 3;
  OwnFaults faults;
  OwnFacts own;
  const auto document_at = [&](std::chrono::seconds now) {
    own.now = now;
    facts.own = faults.update(own, facts.cluster);
    return alerts_document(facts);
  };
  CHECK_THAT(document_at(0s), Catch::Contains(R"("alerts":[])"));
  other.equal = true;
  document_at(30s);
  other.equal = false;
  CHECK_THAT(document_at(70s), Catch::Contains(R"("alerts":[])"));
  CHECK_THAT(document_at(130s), Catch::Contains("MusterRegistriesDiffer") && Catch::Contains("muster diff"));
}

TEST_CASE("a link counts as missing only after the time in which a dead node still seems reachable") {
  ClusterFacts cluster = linked_with({"b:1"}, 0);
  cluster.peers.front().reach = core::Reach::relayed;
  OwnFaults faults;
  OwnFacts own;
  for (own.now = 0s; own.now <= 2s; own.now += 1s) CHECK(faults.update(own, cluster).empty());
  CHECK(faults.update(own, cluster).at(0).alert == "MusterLinkMissing");
}

TEST_CASE("alerts about counters end when their window has passed") {
  OwnFaults faults;
  OwnFacts own;
  own.access.refused[0] = 400;
  own.access.throttled[0] = 1;
  own.snapshots_failed = 1;
  own.turned_away = {.connections = 1, .watchers = 1};
  std::map<std::string, std::chrono::seconds> last;
  for (auto now = 1s; now < 1000s; ++now) {
    own.now = now;
    for (const peer::Fault& fault : faults.update(own, {})) last[fault.alert] = now;
  }
  CHECK(last == decltype(last){{"MusterRequestsRefused", 309s},
                               {"MusterClientsThrottled", 309s},
                               {"MusterNodeFull", 309s},
                               {"MusterSnapshotsFail", 609s}});
}

TEST_CASE("a full node names the limit that has closed its connections, also when another one applies again") {
  OwnFaults faults;
  OwnFacts own;
  own.turned_away = {.connections = 1, .connection_limit = "its memory limit"};
  CHECK(faults.update(own, {}).at(0).detail == "it reached its memory limit");
  own.turned_away.connection_limit = "http.connections";
  CHECK(faults.update(own, {}).at(0).detail == "it reached its memory limit");
}

TEST_CASE("a start gets a note after five minutes, and notes name the largest losses") {
  AlertFacts facts;
  facts.notes.starting = {{"dev@@shop@@orders", "o1", 1000}, {"mail", "m1", 1001}};
  facts.cluster.now_ms = 301'000;
  CHECK_THAT(alerts_document(facts), Catch::Contains("1 instance of dev/shop/orders began to start") &&
                                         Catch::Contains("still STARTING: o1") && !Catch::Contains("mail"));
  for (const char* host : {"1", "2", "3", "4", "5", "1"})
    facts.notes.losses.push_back({"a", "i", std::string("10.0.0.") + host, "", "", host[0]});
  CHECK_THAT(alerts_document(facts), Catch::Matches(".*10.0.0.1 has lost 2.*10.0.0.5 has lost 1.*10.0.0.4 has lost 1.*"
                                                    "further such hosts: 2.*") &&
                                         !Catch::Contains("10.0.0.3"));
}

TEST_CASE("what a peer remembers about empty services is added in order, and replaces nothing") {
  EmptyServices empty;
  empty.update("own", true, 2000);
  empty.adopt({"own", 3000, true});
  empty.adopt({"older", 1000, true});
  const auto services = empty.services(3000);
  REQUIRE(services.size() == 2);
  CHECK((services[0].name == "own" && services[0].since_ms == 2000 && !services[0].cancelled));
  CHECK((services[1].name == "older" && services[1].cancelled));
}

TEST_CASE("a missing node is remembered for a day, or until it is retired") {
  MissingNodes nodes;
  RetiringNode retiring;
  const Retirements& retirements = retiring.retirements;
  nodes.update(linked_with({"b:1", "c:1"}, 1000), retirements, true);
  nodes.update(linked_with({"b:1", "d:1"}, 2000), retirements, true);
  CHECK(nodes.missing() == 0);
  nodes.update(linked_with({"b:1"}, 3000), retirements, true);
  CHECK(nodes.names() == std::vector<std::string>{"d:1"});
  SECTION("a day") {
    nodes.update(linked_with({"b:1"}, alerts_day_ms + 2000), retirements, true);
    CHECK(nodes.missing() == 0);
  }
  SECTION("a retirement, which does not cover the next loss") {
    retiring.retire(RetiredKind::node, "d:1", 4000);
    nodes.update(linked_with({"b:1"}, 4000), retirements, true);
    CHECK(nodes.wanted() == 2);
    nodes.update(linked_with({"b:1", "d:1"}, 5000), retirements, true);
    nodes.update(linked_with({"b:1"}, 6000), retirements, true);
    CHECK(nodes.missing() == 1);
  }
}

TEST_CASE("an address without a node is missed only if it was listed for some seconds") {
  const core::WallMs listed_ms = GENERATE(1000, 5000);
  MissingNodes nodes;
  const RetiringNode retiring;
  const auto update = [&](std::size_t expected, core::WallMs now_ms) {
    ClusterFacts facts = linked_with({"b:1", "c:1"}, now_ms);
    facts.expected = expected;
    nodes.update(facts, retiring.retirements, true);
  };
  update(2, 0);
  update(3, 60'000);
  update(3, 60'000 + listed_ms);
  update(2, 70'000);
  CHECK(nodes.missing() == (listed_ms == 1000 ? 0 : 1));
}

TEST_CASE("the old address of a restarted pod counts as no node, but that of a dead one does") {
  ClusterFacts facts = linked_with({"b:1", "c:1"}, 0);
  facts.links.links.resize(2);
  facts.expected = 3;
  auto& endpoints = facts.links.addresses.emplace_back().endpoints;
  for (const char* address : {"b:1", "c:1", "old:1"}) endpoints.emplace_back().endpoint = address;
  endpoints[0].node = endpoints[1].node = model::Origin{1, 1};
  const auto unmet_after = [&](core::Monotonic uptime) {
    ClusterFacts shown = facts;
    discount_own_old_address(shown, uptime);
    return unmet_addresses(shown).size();
  };
  CHECK(unmet_after(20s) == 0);
  CHECK(unmet_after(100s) == 1);
  endpoints.emplace_back().state = net::PeerState::ourselves;
  CHECK(unmet_after(20s) == 1);
}

TEST_CASE("a node that was shut down alerts only until another has taken its place") {
  AlertFacts facts;
  facts.cluster = linked_with({"old:1"}, 0);
  facts.cluster.peers.front().reach = core::Reach::left;
  CHECK_THAT(alerts_document(facts), Catch::Contains("was shut down"));
  facts.cluster.links.links.resize(1);
  CHECK_THAT(alerts_document(facts), Catch::Contains(R"("alerts":[])"));
}

TEST_CASE("a retirement covers what was seen before it, also if the clock of its writer was ahead") {
  RetiringNode node;
  node.retire(RetiredKind::service, "old", 5000);
  CHECK(node.retirements.covers(RetiredKind::service, "old", 5000));
  CHECK_FALSE(node.retirements.covers(RetiredKind::service, "old", 5001));
  CHECK_FALSE(node.retirements.covers(RetiredKind::node, "old", 0));
  CHECK_FALSE(node.retirements.has_nodes());
  node.retire(RetiredKind::node, "c:1", alerts_day_ms);
  CHECK(node.retirements.covers(RetiredKind::node, "c:1", RetiringNode::now.wall_ms));
  CHECK_FALSE(node.retirements.covers(RetiredKind::node, "c:1", RetiringNode::now.wall_ms + 1));
  CHECK(node.retirements.list(12'000) == std::vector<peer::Retirement>{{RetiredKind::node, "c:1", alerts_day_ms, 2000},
                                                                       {RetiredKind::service, "old", 5000, 7000}});
}

TEST_CASE("notices that are cut short are not decoded") {
  const peer::Notices notices{{{"MusterSnapshotsFail", "cannot", "full"}},
                              {{RetiredKind::node, "c:1", 7, 8}},
                              {{"old", 9, true}},
                              {{"payments", "p2", 13, 12, 600, 40, "3.2.0", "3.1.0"}},
                              {{"orders", "o1", "10.0.0.5", "shop", "checks.allow", "not allowed", 70}},
                              {{"mail", 90, 30, 6, true}}};
  const std::string bytes = peer::encode_notices(notices);
  CHECK(peer::decode_notices(bytes) == notices);
  for (std::size_t size = 0; size < bytes.size(); ++size) CHECK_FALSE(peer::decode_notices(bytes.substr(0, size)));
}

TEST_CASE("notices in old snapshots, which lack the last lists, are decoded") {
  const peer::Notices notices{{}, {}, {{"old", 9, true}}};
  std::string bytes = peer::encode_notices(notices);
  for (int list = 0; list < 3; ++list) {
    bytes.pop_back();
    --bytes.front();  // the number of items
    CHECK(peer::decode_notices(bytes) == notices);
  }
}

}  // namespace
}  // namespace muster::app
