// Goal: what a node has stored stays usable after an operator lowered a limit. Method: single commands to a node.
#include "tests/unit/core/node_world.hpp"

namespace muster::core::test {

TEST_CASE("metadata overrides above a lowered limit can shrink, but not grow") {
  World world;
  world.send(registration("a"));
  world.send(PatchMetadata{{"orders", "a"}, {{"x", "1111"}, {"y", "2222"}, {"z", "3333"}}});
  Settings lowered;
  lowered.limits.metadata_override_entries = 1;
  lowered.limits.metadata_override_bytes = 2;
  world.node.reconfigure(lowered);
  CHECK(world.send(PatchMetadata{{"orders", "a"}, {{"x", std::nullopt}, {"y", "22"}}}).result == Result::ok);
  CHECK(world.send(PatchMetadata{{"orders", "a"}, {{"y", "222"}}}).limit == "limits.metadata_override_bytes");
  CHECK(world.send(PatchMetadata{{"orders", "a"}, {{"w", ""}}}).limit == "limits.metadata_override_entries");
}

}  // namespace muster::core::test
