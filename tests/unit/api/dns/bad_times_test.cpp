// Goal: a node that cannot know never says that a service has no instances, and still serves those that it has.
// Method: a real core starts empty, gets a sign of lost data, or never hears its peers. The test moves the clock.
#include "tests/unit/api/dns/fixture.hpp"

namespace muster::test {

using namespace std::chrono_literals;

TEST_CASE("a node without data denies nothing until it has had an instance") {
  DnsNode node(/*just_started=*/true);
  CHECK(node.data("orders.service.muster") == Texts{"SERVFAIL"});
  node.add("carts", "10.0.0.1");
  CHECK(node.data("orders.service.muster") == Texts{"NXDOMAIN"});
  CHECK(node.data("carts.service.muster") == Texts{"10.0.0.1"});
  CHECK(node.data("carts.service.muster", Type::aaaa) == Texts{"NODATA"});
  node.drain("carts", "10.0.0.1:80");
  CHECK(node.data("carts.service.muster") == Texts{"NODATA"});
  node.registry.run(core::Renew{.key = {"orders", "earlier"}});
  CHECK(node.data("orders.service.muster") == Texts{"SERVFAIL"});
  node.registry.advance(42s);
  CHECK(node.data("orders.service.muster") == Texts{"NXDOMAIN"});
}

TEST_CASE("while instances return after a loss of data, answers are short-lived, and none is empty") {
  DnsNode node(/*just_started=*/true);
  node.registry.run(core::Renew{.key = {"orders", "earlier"}});
  node.add("orders", "10.0.0.1");
  node.add("carts", "10.0.0.2");
  node.drain("carts", "10.0.0.2:80");
  CHECK(node.ask("orders.service.muster").answers == Texts{"orders.service.muster. 1 IN A 10.0.0.1"});
  CHECK(node.data("orders.service.muster", Type::aaaa) == Texts{"NODATA"});
  CHECK(node.data("carts.service.muster") == Texts{"SERVFAIL"});
  node.registry.advance(42s);
  CHECK(node.ask("orders.service.muster").answers == Texts{"orders.service.muster. 5 IN A 10.0.0.1"});
  CHECK(node.data("carts.service.muster") == Texts{"NODATA"});
}

TEST_CASE("a node that does not hear its peers answers nothing at first, and then only what it has") {
  core::Settings settings = NodeRegistry::default_settings();
  settings.peers = 2;
  DnsNode node(/*just_started=*/true, settings);
  node.add("orders", "10.0.0.1");
  REQUIRE(!node.registry.ready());
  CHECK(node.data("orders.service.muster") == Texts{"SERVFAIL"});
  node.registry.advance(60s);
  REQUIRE(node.registry.core().completeness() == core::Completeness::complete);
  CHECK(node.data("orders.service.muster") == Texts{"10.0.0.1"});
  CHECK(node.data("orders.service.muster", Type::aaaa) == Texts{"NODATA"});
  CHECK(node.data("carts.service.muster") == Texts{"SERVFAIL"});
  node.drain("orders", "10.0.0.1:80");
  CHECK(node.data("orders.service.muster") == Texts{"SERVFAIL"});
}

}  // namespace muster::test
