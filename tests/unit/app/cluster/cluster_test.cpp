#include <catch2/catch.hpp>

#include "server/app/cluster/cluster.hpp"
#include "server/app/cluster/cluster_size.hpp"

// Goal: the program counts the nodes of a cluster correctly, even if the list of peers has duplicates or mistakes.
// Readiness and isolation depend on this number.
namespace muster::app {
namespace {

using net::PeerAddressStatus;
using net::PeerEndpointStatus;
using net::PeerState;

PeerEndpointStatus at(std::string endpoint, PeerState state, std::uint64_t node = 0) {
  PeerEndpointStatus out{std::move(endpoint), state, {}, {}};
  if (node) out.node = model::Origin{node, 1};
  return out;
}

PeerAddressStatus entry(std::vector<PeerEndpointStatus> endpoints) {
  return {"name", PeerState::connecting, {}, std::move(endpoints)};
}

}  // namespace

TEST_CASE("a node is counted once, however many names it has, and this node is never counted") {
  CHECK(expected_nodes({}) == 0);
  CHECK(expected_nodes({entry({at("10.0.0.1:1", PeerState::ourselves)})}) == 0);
  CHECK(expected_nodes({entry({at("10.0.0.2:1", PeerState::connected, 2)}),
                        entry({at("10.0.1.2:1", PeerState::connected, 2)}),
                        entry({at("10.0.0.3:1", PeerState::unavailable, 3)})}) == 2);
}

TEST_CASE("a node may run unless all of its addresses refuse connections") {
  const auto failed = [](std::string endpoint, std::uint64_t node, net::EndCause cause) {
    PeerEndpointStatus out = at(std::move(endpoint), PeerState::unavailable, node);
    out.end_cause = cause;
    return out;
  };
  const auto refused = net::EndCause::connection_refused, silent = net::EndCause::other;
  net::PeersStatus status;
  status.addresses = {entry({at("10.0.0.1:1", PeerState::ourselves)}), entry({failed("10.0.0.2:1", 2, refused)}),
                      entry({failed("10.0.0.3:1", 0, refused)})};
  status.discovered = {failed("10.0.0.4:1", 4, refused)};
  CHECK(nodes_that_may_run(status) == 0);
  status.addresses.push_back(entry({failed("[fd00::5]:1", 0, refused), failed("10.0.0.5:1", 5, silent)}));
  status.discovered.push_back(failed("10.0.0.6:1", 6, silent));
  CHECK(nodes_that_may_run(status) == 2);
}

TEST_CASE("an address that has never answered counts as one node") {
  CHECK(expected_nodes({entry({at("10.0.0.2:1", PeerState::unavailable)}),
                        entry({at("10.0.0.2:1", PeerState::unavailable)})}) == 1);
  CHECK(expected_nodes({entry({at("10.0.0.1:1", PeerState::ourselves), at("10.0.0.2:1", PeerState::connected, 2),
                               at("10.0.0.3:1", PeerState::unavailable)})}) == 2);
}

TEST_CASE("names behind one proxy count as one node each, unless they may be the same node or this one") {
  const auto down = at("10.0.0.9:1", PeerState::unavailable), second = at("10.0.0.8:1", PeerState::unavailable);
  const auto named = [](const char* name, std::vector<PeerEndpointStatus> endpoints) {
    return PeerAddressStatus{name, endpoints.front().state, {}, endpoints};
  };
  CHECK(expected_nodes({named("a:1", {down}), named("b:1", {down})}) == 2);
  CHECK(expected_nodes({named("a:1", {down, second}), named("b:1", {second, down})}) == 2);
  CHECK(expected_nodes({named("a:1", {down}), named("http://A:1", {down}), named("10.0.0.9:1", {down})}) == 1);
  CHECK(expected_nodes({named("a:1", {down}), named("b:1", {down})}, {}, "https://a:1") == 1);
  const auto dialing = at("10.0.0.9:1", PeerState::connecting);
  CHECK(expected_nodes({named("a:1", {dialing}), named("alias:1", {dialing})}) == 1);
  auto own = down;
  own.only_ourselves = true;
  CHECK(expected_nodes({named("a:1", {own}), named("alias:1", {own}), named("b:1", {down})}) == 1);
  const auto self = at("10.0.0.1:1", PeerState::ourselves);
  CHECK(expected_nodes({named("all:1", {self, down}), named("all.example:1", {self, down})}) == 1);
}

TEST_CASE("a name with an IPv4 and an IPv6 address is one node") {
  CHECK(expected_nodes({entry({at("[::1]:1", PeerState::unavailable), at("127.0.0.1:1", PeerState::connected, 2)})}) ==
        1);
  CHECK(expected_nodes({entry({at("[::1]:1", PeerState::unavailable), at("127.0.0.1:1", PeerState::ourselves)})}) == 0);
  CHECK(expected_nodes({entry({at("[::1]:1", PeerState::unavailable), at("127.0.0.1:1", PeerState::unavailable)})}) ==
        1);
}

TEST_CASE("a name without addresses counts as one node, and an invalid one as none") {
  CHECK(expected_nodes({entry({})}) == 1);
  PeerAddressStatus invalid = entry({});
  invalid.state = PeerState::invalid;
  CHECK(expected_nodes({invalid}) == 0);
}

TEST_CASE("a discovered address counts only if a node has answered there") {
  const std::vector<PeerAddressStatus> list{entry({at("10.9.9.9:1", PeerState::connected, 2)})};
  CHECK(expected_nodes(list, {at("10.0.0.2:1", PeerState::connected, 2), at("10.0.0.3:1", PeerState::unavailable, 3),
                              at("172.17.0.2:1", PeerState::unavailable)}) == 2);
}

TEST_CASE("a refused address is not final if others can still find this node") {
  PeerAddressStatus address = entry({});
  address.state = PeerState::refused;
  address.reason = "it reports: 10.0.0.4:8761" + std::string(net::not_in_peers) + ": add it there";
  address.end_cause = net::EndCause::caller_not_listed;
  CHECK(refused_for_good({address}) == address.address + ": " + address.reason);
  address.indirect = true;
  CHECK(refused_for_good({address}).empty());
  address.reason = "it has no cluster.secret, this node has one";
  address.end_cause = net::EndCause::secret_refused;
  CHECK(refused_for_good({address}) == address.address + ": " + address.reason);
}

TEST_CASE("a list of peers that leads only to this node is detected") {
  const auto ourselves = [] {
    PeerAddressStatus out = entry({at("10.0.0.1:1", PeerState::ourselves)});
    out.state = PeerState::ourselves;
    return out;
  };
  CHECK_FALSE(leads_to_ourselves_alone({}));
  CHECK(leads_to_ourselves_alone({ourselves(), ourselves()}));
  CHECK_FALSE(leads_to_ourselves_alone({ourselves(), entry({at("10.0.0.2:1", PeerState::unavailable)})}));
}

PeerAddressStatus one(std::string address, PeerState state) {
  return PeerAddressStatus{std::move(address), state, {}, {}};
}

TEST_CASE("the status page has each address once") {
  const auto page = replicas_of({one("a", PeerState::connected), one("http://a:8761/", PeerState::connected),
                                 one("[::1]", PeerState::unavailable), one("b:80", PeerState::ourselves),
                                 one("c", PeerState::refused), one("ftp://d", PeerState::invalid)});
  CHECK(page.registered ==
        std::vector<std::string>{"http://a:8761/eureka/", "http://[::1]:8761/eureka/", "http://c:8761/eureka/"});
  CHECK(page.available == std::vector<std::string>{"http://a:8761/eureka/"});
  CHECK(page.unavailable == std::vector<std::string>{"http://[::1]:8761/eureka/", "http://c:8761/eureka/"});
}

TEST_CASE("a name that stands for all nodes is shown as its addresses") {
  net::PeerAddressStatus name = one("all", PeerState::connected);
  name.endpoints = {{"10.0.0.1:8761", PeerState::ourselves, "", {}},
                    {"10.0.0.2:8761", PeerState::connected, "", {}},
                    {"10.0.0.3:8761", PeerState::unavailable, "", {}}};
  const auto page = replicas_of({name});
  CHECK(page.available == std::vector<std::string>{"http://10.0.0.2:8761/eureka/"});
  CHECK(page.unavailable == std::vector<std::string>{"http://10.0.0.3:8761/eureka/"});
  CHECK(page.registered.size() == 2);
}

}  // namespace muster::app
