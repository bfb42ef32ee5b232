#include <catch2/catch.hpp>

#include "proto/peer/dialect.hpp"
#include "proto/peer/hello.hpp"
#include "tests/unit/proto/peer_samples.hpp"

// Goal: an earlier release gets all that it can read, and nothing else. Method: the rules of each release as examples,
// and a message of every kind with a key that is withheld.
namespace muster::peer {

TEST_CASE("the greeting tells the releases apart") {
  Hello hello;
  hello.capabilities = {"lasting"};
  CHECK(dialect_of(hello) == Dialect::ascii_services);
  hello.endpoint = "127.0.0.1:8761";
  CHECK(dialect_of(hello) == Dialect::unicode_services);
  hello.capabilities.emplace_back("extensions");
  CHECK(dialect_of(hello) == Dialect::extensible);
}

TEST_CASE("each dialect reads the keys that its release read") {
  for (const char* service : {"订单", "grösse", "a#b", "a?b", "a%b", "a ", " a"}) {
    CAPTURE(service);
    CHECK_FALSE(reads_key(Dialect::ascii_services, service, "w1"));
    CHECK(reads_key(Dialect::unicode_services, service, "w1"));
  }
  for (const char* id : {"a\uffff", "\ufffe"}) {
    CHECK(reads_key(Dialect::ascii_services, "orders", id));
    CHECK_FALSE(reads_key(Dialect::unicode_services, "orders", id));
  }
  for (const Dialect dialect : {Dialect::ascii_services, Dialect::unicode_services, Dialect::extensible})
    for (const char* id : {"a/status", "/", "订单", "a%b "}) CHECK(reads_key(dialect, "a b~..", id));
  CHECK(reads_key(Dialect::extensible, "订单", "a\uffff"));
}

TEST_CASE("a message loses exactly what the dialect cannot read") {
  using namespace std::chrono_literals;
  const Key odd{"订单", "a\uffff"};
  const KeyedRecord withheld{odd, test::full_record().record};
  const auto gives = [](Dialect dialect, Message sent, const Message& expected) {
    const auto part = readable_part(dialect, std::move(sent));
    return part && test::same(*part, expected);
  };
  for (const Dialect dialect : {Dialect::ascii_services, Dialect::unicode_services}) {
    KeyedRecord kept = test::full_record();
    kept.record.extensions.reset();
    if (dialect == Dialect::ascii_services) kept.record.unreachable.reset();
    const std::vector<KeyedRecord> sent{withheld, test::full_record()};
    CHECK(gives(dialect, Changes{test::node_a, 1, 9, true, sent}, Changes{test::node_a, 1, 9, true, {kept}}));
    CHECK(gives(dialect, Changes{test::node_a, 1, 9, false, {withheld}}, Changes{test::node_a, 1, 9, false, {}}));
    CHECK(gives(dialect, StateChunk{1, 2, {}, sent, true}, StateChunk{1, 2, {}, {kept}, true}));
    CHECK(gives(dialect, Repair{1, sent, {7}}, Repair{1, {kept}, {7}}));
    CHECK(gives(dialect, Renewals{{{odd, 1ms}, {kept.key, 2ms}}}, Renewals{{{kept.key, 2ms}}}));
    CHECK(gives(dialect, LeaseStates{true, {{odd, model::LeaseState::late}}}, LeaseStates{true, {}}));
    CHECK_FALSE(readable_part(dialect, ProbeRequest{1, odd, 1}));
    CHECK_FALSE(readable_part(dialect, OpenPorts{{{odd, {}}}}));
  }
  Report report{{test::a_preservation()}, {}};
  report.preservations[0].preserved.push_back(odd);
  CHECK(gives(Dialect::unicode_services, report, Report{{test::a_preservation()}, {}}));
  CHECK_FALSE(readable_part(Dialect::ascii_services, report));
  for (const Message& message : test::a_message_of_every_kind()) CHECK(gives(Dialect::extensible, message, message));
}

}  // namespace muster::peer
