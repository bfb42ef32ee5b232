// Goal: two hosts with the same id are told apart from one host with a new address. Method: the test needs
// no node.
#include <catch2/catch.hpp>

#include "server/core/catalog/other_hosts.hpp"
#include "tests/unit/core/node_world.hpp"

namespace muster::core::test {

struct Listed {
  OtherHosts hosts;
  model::Payload payload;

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
    std::string other = payload ? hosts.note_registration({payload}, command, caller, false) : std::string{};
    payload = command.payload;
    hosts.set_listed_caller(caller);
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
  const OtherHosts::Host* other = listed.hosts.sender_of(heartbeat, 1, 0);
  REQUIRE(other);
  CHECK(other->place == "10.0.0.1:7001");
  CHECK_FALSE(listed.hosts.sender_of(heartbeat, 2, 0));
  CHECK_FALSE(listed.hosts.sender_of(heartbeat, 3, 0));
}

TEST_CASE("only the latest hosts are remembered") {
  Listed listed;
  for (std::uint32_t i = 1; i <= 10; ++i) listed.add("10.0.0." + std::to_string(i), i);
  const Renew heartbeat{{"orders", "a"}};
  for (std::uint32_t i = 1; i <= 9; ++i)
    CHECK((listed.hosts.sender_of(heartbeat, i, 0) != nullptr) == (i + OtherHosts::max >= 10));
}

}  // namespace muster::core::test
