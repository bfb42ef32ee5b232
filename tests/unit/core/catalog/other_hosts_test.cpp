// Goal: two hosts with the same id are told apart from one host with a new address. Method: the test uses a single slot
// without a node.
#include <catch2/catch.hpp>

#include "server/core/catalog/slot.hpp"
#include "tests/unit/core/node_world.hpp"

namespace muster::core::test {

struct Listed {
  Slot slot;

  static Register from(const std::string& address) {
    Register command = registration("a");
    model::Instance instance;
    instance.address = address;
    command.payload = model::pack(instance);
    return command;
  }
  /// Registers the host. Returns the other host with the same id, if one was detected.
  std::string add(const std::string& address, std::uint32_t caller) {
    const Register command = from(address);
    std::string other = slot.entry ? note_registration(slot, command, caller, false) : std::string{};
    auto entry = std::make_shared<Entry>();
    entry->record.registration.emplace().payload = command.payload;
    slot.entry = std::move(entry);
    slot.caller = caller;
    return other;
  }
};

TEST_CASE("if a replaced host registers again, there are two hosts") {
  Listed listed;
  CHECK(listed.add("10.0.0.1", 1).empty());
  CHECK(listed.add("10.0.0.2", 2).empty());
  CHECK(listed.add("10.0.0.1", 1) == "10.0.0.2:7001");
}

TEST_CASE("one host may change its address and change it back") {
  Listed listed;
  for (const auto* address : {"10.0.0.1", "10.0.0.2", "10.0.0.1"}) CHECK(listed.add(address, 1).empty());
}

TEST_CASE("a heartbeat of a replaced host is recognised by its caller") {
  Listed listed;
  listed.add("10.0.0.1", 1);
  listed.add("10.0.0.2", 2);
  const Renew heartbeat{{"orders", "a"}};
  const OtherHosts::Host* other = sender_of(listed.slot, heartbeat, 1);
  REQUIRE(other);
  CHECK(other->place == "10.0.0.1:7001");
  CHECK_FALSE(sender_of(listed.slot, heartbeat, 2));
  CHECK_FALSE(sender_of(listed.slot, heartbeat, 3));
}

TEST_CASE("only the latest hosts are remembered") {
  Listed listed;
  for (std::uint32_t i = 1; i <= 10; ++i) listed.add("10.0.0." + std::to_string(i), i);
  CHECK(listed.slot.other_hosts->hosts.size() == OtherHosts::max);
  CHECK(listed.slot.other_hosts->hosts.back().place == "10.0.0.9:7001");
}

}  // namespace muster::core::test
