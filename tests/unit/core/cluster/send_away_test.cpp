// Goal: a cut-off node fails each kind of client as often as its move needs, and never locks out one that has no other
// node. Method: the test sets the time, and writes the decisions as a text: x for a failure, a dot for a success.
#include "server/core/cluster/send_away.hpp"

#include <catch2/catch.hpp>
#include <string>
#include <vector>

using namespace muster::core;
using namespace std::chrono_literals;

namespace {

struct CutOffNode {
  static constexpr SendAway::Situation one_of_three{.isolated = true, .peers = 2, .silent = 2};

  CutOffNode() { rule.set(one_of_three); }

  /// Makes `count` requests, each after `pause`.
  template <class Fails>
  std::string repeat(int count, Monotonic pause, Fails fails) {
    std::string out;
    for (int i = 0; i < count; ++i) {
      now += pause;
      out += fails() ? 'x' : '.';
    }
    return out;
  }
  std::string renew(int count, Monotonic pause) {
    return repeat(count, pause, [&] { return rule.fails_renewal(client, now); });
  }
  std::string roam(int count, Monotonic pause, std::uint64_t content = 1) {
    return repeat(count, pause, [&] { return rule.fails_roamer(client, 1s, content, now); });
  }
  bool fails_on_new_connection(bool has_list) {
    SendAway::Reader reader;
    return rule.fails_read(client, reader, has_list, now);
  }

  SendAway rule;
  SendAway::Client client = SendAway::client({"10.0.0.1", "orders"});
  Monotonic now = 1h;
};

}  // namespace

TEST_CASE("clients are sent away only if the silent peers can be better off") {
  const auto active = [](SendAway::Situation situation) {
    CutOffNode node;
    node.rule.set(situation);
    CHECK(node.rule.fails_renewal(node.client, node.now) == node.rule.active());
    return node.rule.active();
  };
  CHECK(active(CutOffNode::one_of_three));
  CHECK(active({.isolated = true, .peers = 4, .silent = 3}));
  CHECK_FALSE(active({.isolated = false, .peers = 2, .silent = 2}));
  CHECK_FALSE(active({.isolated = true, .peers = 2, .silent = 2, .behind = true}));
  CHECK_FALSE(active({.isolated = true, .peers = 1, .silent = 1}));
  CHECK_FALSE(active({.isolated = true, .peers = 2, .silent = 0}));  // both ports refuse
  CHECK_FALSE(active({.isolated = true, .peers = 2, .silent = 1}));  // the other survivor is isolated too
  CHECK_FALSE(active({.isolated = true, .peers = 3, .silent = 2}));  // two halves
}

TEST_CASE_METHOD(CutOffNode, "a renewal and one retry fail, and each return earns a longer stay") {
  CHECK(renew(3, 10ms) == "xx.");
  CHECK(renew(4, 3s) == "...x");
  CHECK(renew(18, 30s) == "x" + std::string(16, '.') + "x");  // the retry may come at any time
  CHECK(rule.sent_away() == 3);
}

TEST_CASE_METHOD(CutOffNode, "a stay outlasts a time in which the node is behind, but not the isolation") {
  CHECK(renew(3, 3s) == "xx.");
  rule.set({.isolated = true, .peers = 2, .silent = 2, .behind = true});
  rule.set(one_of_three);
  CHECK(renew(1, 3s) == ".");
  rule.set({});
  CHECK(rule.remembered() == 0);
  rule.set(one_of_three);
  CHECK(renew(1, 3s) == "x");
}

TEST_CASE_METHOD(CutOffNode, "each reader at a shared address is sent away, and one that returns is served") {
  std::vector<SendAway::Reader> readers(20);
  for (SendAway::Reader& reader : readers) rule.note_read(reader);
  for (SendAway::Reader& reader : readers) {
    now += 1500ms;
    CHECK(rule.fails_read(client, reader, true, now));
    CHECK(fails_on_new_connection(true));
  }
  SendAway::Reader returned;
  CHECK(repeat(5, 30s, [&] { return rule.fails_read(client, returned, true, now); }) == "....x");
}

TEST_CASE_METHOD(CutOffNode, "a read on a new connection fails only if the client has a list") {
  CHECK(repeat(6, 1s, [&] { return fails_on_new_connection(false); }) == "......");
  CHECK(repeat(7, 1s, [&] { return fails_on_new_connection(true); }) == "xx....x");
}

TEST_CASE_METHOD(CutOffNode, "a slow retry fails, but a reader is served that has waited for another node") {
  SendAway::Reader reader;
  rule.note_read(reader);
  REQUIRE(rule.fails_read(client, reader, true, now));
  const bool has_waited = GENERATE(false, true);
  CHECK(repeat(2, has_waited ? 5s : 3s, [&] { return fails_on_new_connection(true); }) == (has_waited ? ".." : "x."));
}

TEST_CASE_METHOD(CutOffNode, "a roamer that other nodes serve gets only what is new, and one response a minute") {
  CHECK(roam(21, 3s) == "." + std::string(19, 'x') + ".");
  CHECK(roam(3, 3s, 2) == ".xx");
  CHECK(rule.sent_away() == 2);
}

TEST_CASE_METHOD(CutOffNode, "a roamer without another node is served") {
  CHECK(roam(1, 1s) == ".");
  SECTION("at its third try") {
    CHECK(roam(1, 2s) + roam(2, 5ms) == "xx.");
  }
  SECTION("after six periods, until it misses one") {
    CHECK(roam(10, 1s) == "xxxx.....x");
    CHECK(roam(7, 1s) == "xxxx...");
    CHECK(roam(1, 2s) == "x");
  }
}

TEST_CASE_METHOD(CutOffNode, "a connection is closed at once, and later each time that its client returns") {
  SendAway::Stay stay = rule.stay_of_connection(client, now);
  CHECK(rule.closes_connection(client, stay, 0s, now));
  for (const Monotonic length : {4s, 16s, 64s}) {
    stay = rule.stay_of_connection(client, now += 100ms);
    CHECK_FALSE(rule.closes_connection(client, stay, length - 1ms, now + length - 1ms));
    CHECK(rule.closes_connection(client, stay, length, now += length));
  }
  CHECK(rule.stay_of_connection(client, now + SendAway::reconnect_time + 1s).length == 0);
}

TEST_CASE_METHOD(CutOffNode, "clients above the limit are served, until others are forgotten") {
  for (std::size_t i = 0; i < SendAway::clients_max; ++i) rule.fails_renewal(SendAway::Client{i}, now);
  CHECK(renew(2, 1s) == "..");
  CHECK(rule.remembered() == SendAway::clients_max);
  CHECK(renew(1, SendAway::client_memory) == "x");
  CHECK(rule.remembered() == 1);
}
