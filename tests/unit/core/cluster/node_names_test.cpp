// Goal: nodes are shown by their addresses, even dead ones, and two nodes never have the same name. Method: the test
// sets the names and addresses.
#include "server/core/cluster/node_names.hpp"

#include <catch2/catch.hpp>

using namespace muster::core;

TEST_CASE("a node is named by its last known address, or by its id") {
  NodeNames names;
  names.set_address(1, "10.0.0.1:8761");
  names.set_address(1, "10.0.0.9:8761");
  names.set_address(2, "");
  CHECK(names.name(1) == "10.0.0.9:8761");
  CHECK(names.name(2) == "0000000000000002");
  CHECK(names.find("10.0.0.9:8761") == 1);
  CHECK(names.find("0000000000000001") == 1);
  CHECK_FALSE(names.find("10.0.0.1:8761"));
}

TEST_CASE("if another node took the address of a node, the earlier node is shown with its id") {
  NodeNames names;
  names.set_address(1, "10.0.0.1:8761");
  names.set_address(2, "10.0.0.1:8761");
  CHECK(names.replaced(1));
  CHECK(names.name(1) == "10.0.0.1:8761 (0000000000000001)");
  CHECK(names.name(2) == "10.0.0.1:8761");
  CHECK(names.find(names.name(1)) == 1);
}

TEST_CASE("an address that peers report counts only if this node does not know one itself") {
  NodeNames met, other;
  other.set_address(1, "a:1");
  other.set_address(2, "b:1");
  other.set_address(3, "b:1");
  met.set_address(1, "c:1");
  met.add(other.all());
  CHECK(met.name(1) == "c:1");
  CHECK(met.name(2) == "b:1 (0000000000000002)");
  CHECK(met.name(3) == "b:1");
}

TEST_CASE("the number of names is limited, and the oldest are dropped first") {
  NodeNames names;
  for (std::uint64_t node = 0; node <= NodeNames::nodes_max; ++node) names.set_address(node, std::to_string(node));
  CHECK(names.all().size() == NodeNames::nodes_max);
  CHECK(names.name(0) == "0000000000000000");
  names.add({{9999, "z", 0}});
  CHECK(names.all().size() == NodeNames::nodes_max);
}
