#include <catch2/catch.hpp>

#include "server/core/cluster/startup.hpp"

// Goal: a node becomes ready as soon as it may, and not earlier. Method: the test sets the time and the state of the
// peers.
namespace muster::core {
namespace {

using namespace std::chrono_literals;

Startup::View alone_among(std::size_t expected) {
  Startup::View view;
  view.expected = expected;
  return view;
}

Startup::View linked(std::size_t expected, std::size_t count, std::size_t merged, bool ready_merged = false) {
  Startup::View view = alone_among(expected);
  view.linked = count;
  view.merged = merged;
  view.ready_merged = ready_merged;
  view.empty = false;
  return view;
}

NodeState after(Startup startup, const Startup::View& view, Monotonic now) {
  startup.advance(view, now);
  return startup.state();
}

}  // namespace

TEST_CASE("a node without peers is ready at once") {
  CHECK(after(Startup(false, 0s), alone_among(0), 0s) == NodeState::ready);
}

TEST_CASE("a node waits for an import after its peers, unless one of them has given it the registry") {
  Startup startup(false, 0s);
  Startup::View view = alone_among(1);
  view.refused = true;
  view.import = Import::pending;
  startup.advance(view, 1s);
  CHECK_FALSE(startup.has_waited());
  startup.advance(view, 4s);
  CHECK(startup.has_waited());
  CHECK(startup.state() == NodeState::syncing);
  view.import = Import::done;
  CHECK(after(startup, view, 5s) == NodeState::ready);
  view = alone_among(0);
  view.import = Import::failed;
  CHECK(after(startup, view, 5s) == NodeState::warming);
  view = linked(1, 1, 1, true);
  view.import = Import::pending;
  CHECK(after(startup, view, 5s) == NodeState::ready);
}

TEST_CASE("a node waits for its peers, but not forever") {
  CHECK(after(Startup(false, 0s), alone_among(2), 2900ms) == NodeState::cold);
  Startup::View restored = alone_among(2);
  restored.restored = true;
  CHECK(after(Startup(false, 0s), restored, 3s) == NodeState::ready);
  Startup startup(false, 0s);
  startup.advance(alone_among(2), 3s);  // the other nodes may have the instances
  CHECK(startup.state() == NodeState::warming);
  SECTION("it waits one interval if it finds no data") {
    startup.advance(alone_among(2), 32s);
    CHECK(startup.state() == NodeState::warming);
    startup.advance(alone_among(2), 33s);
    CHECK(startup.state() == NodeState::ready);
  }
  SECTION("it is ready earlier if it finds a new cluster") {
    Startup::View found = linked(2, 1, 1, true);
    found.empty = true;
    startup.advance(found, 4s);
    CHECK(startup.state() == NodeState::ready);
  }
}

TEST_CASE("a node whose state no peer accepts is not ready, unless it has data") {
  Startup::View view = alone_among(2);
  view.refused = true;
  CHECK(after(Startup(false, 0s), view, 60s) == NodeState::cold);
  CHECK(after(Startup(true, 0s), view, 60s) == NodeState::cold);
  SECTION("data from its own disk") {
    view.restored = true;
    CHECK(after(Startup(false, 0s), view, 3s) == NodeState::ready);
  }
  SECTION("data from the one peer that accepts it") {
    view.linked = view.merged = 1;
    CHECK(after(Startup(false, 0s), view, 3s) == NodeState::ready);
  }
}

TEST_CASE("a peer that never sends its state counts as unreachable") {
  Startup::View view = linked(1, 1, 0);
  CHECK(after(Startup(false, 0s), view, 9s) == NodeState::syncing);
  CHECK(after(Startup(false, 0s), view, 10s) == NodeState::ready);
  SECTION("it does not count as unreachable while it sends parts of its state") {
    view.progress = 100s;
    CHECK(after(Startup(false, 0s), view, 109s) == NodeState::syncing);
    CHECK(after(Startup(false, 0s), view, 110s) == NodeState::ready);
    view.progress = 299s;  // the peer sends its state very slowly
    CHECK(after(Startup(false, 0s), view, 300s) == NodeState::ready);
  }
  SECTION("after that, an empty registry waits for its clients") {
    view.empty = true;
    CHECK(after(Startup(false, 0s), view, 10s) == NodeState::warming);
  }
}

TEST_CASE("the state of one ready peer is enough") {
  CHECK(after(Startup(false, 0s), linked(2, 1, 0), 10ms) == NodeState::syncing);
  CHECK(after(Startup(false, 0s), linked(2, 2, 1, true), 10ms) == NodeState::ready);
}

TEST_CASE("peers that are starting too are enough if all of them are linked, or after three seconds") {
  CHECK(after(Startup(false, 0s), linked(2, 1, 1), 10ms) == NodeState::syncing);
  CHECK(after(Startup(false, 0s), linked(2, 2, 2), 10ms) == NodeState::ready);
  CHECK(after(Startup(false, 0s), linked(2, 1, 1), 3s) == NodeState::ready);
  CHECK(after(Startup(false, 0s), linked(2, 2, 1), 9s) == NodeState::syncing);  // one peer is sending its state
}

TEST_CASE("a node that served before and finds no data waits one interval for its clients") {
  Startup startup(true, 0s);
  startup.advance(alone_among(0), 0s);
  CHECK(startup.state() == NodeState::warming);
  startup.advance(alone_among(0), 29s);
  CHECK(startup.state() == NodeState::warming);
  SECTION("then it is ready") {
    startup.advance(alone_among(0), 30s);
    CHECK(startup.state() == NodeState::ready);
  }
  SECTION("it is ready earlier if a peer has the data") {
    startup.advance(linked(1, 1, 1, true), 29s);
    CHECK(startup.state() == NodeState::ready);
  }
}

TEST_CASE("a node that is ready stays so") {
  Startup startup(false, 0s);
  startup.advance(alone_among(0), 0s);
  startup.advance(linked(4, 1, 0), 1s);
  CHECK(startup.ready());
}

}  // namespace muster::core
