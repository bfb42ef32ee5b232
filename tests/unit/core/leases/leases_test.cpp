// Goal: a lease expires when its client stops renewing, but not because its home node is silent for a moment. Method:
// the test uses records and leases without the rest of a node, and one peer.
#include <catch2/catch.hpp>

#include "server/core/leases/leases.hpp"
#include "tests/unit/core/records_world.hpp"

namespace muster::core::test {

struct LeasesWorld : RecordsWorld {
  Settings settings = [] {
    Settings out;
    out.origin = here;
    return out;
  }();
  TimerWheel wheel{now.monotonic};
  Leases leases{settings, time, wheel, membership, outbox, records};

  Slot& live(const std::string& id, model::Origin home = here) {
    Slot& slot = add(id, "10.0.0.1", home);
    leases.update_scopes(slot, nullptr);
    leases.follow_home(slot);
    return slot;
  }
  /// Lets `span` pass, and returns the leases that expire.
  std::vector<Slot*> expire(Monotonic span) {
    std::vector<Slot*> out;
    for (const Monotonic until = now.monotonic + span; now.monotonic < until;) {
      pass(100ms);
      wheel.advance(time.running(), [&](TimerHook& hook) {
        Slot& slot = static_cast<Slot&>(hook);
        if (leases.has_expired(slot)) out.push_back(&slot);
      });
    }
    return out;
  }
  /// The ids of the instances whose renewals were forwarded.
  std::vector<std::string> forwarded() {
    leases.send();
    std::vector<std::string> out;
    for (const Outgoing& outgoing : outbox.take())
      if (const auto* renewals = std::get_if<Renewals>(&outgoing.message))
        for (const auto& [key, age] : renewals->renewed) out.push_back(key.id);
    return out;
  }
  void beacon(std::uint64_t tick) {
    peer::Beacon beacon;
    beacon.tick = tick;
    Membership::Member* member = membership.apply(there, beacon, time.running());
    REQUIRE(member);
    member->confirmed = time.running();
  }
};

TEST_CASE("a lease is late after one and a half intervals, and expires after its duration") {
  LeasesWorld world;
  Slot& slot = world.live("a");
  CHECK(world.expire(44s).empty());
  CHECK(slot.lease_state() == LeaseState::ok);
  CHECK(world.expire(2s).empty());
  CHECK(slot.lease_state() == LeaseState::late);
  world.leases.renew(slot, true);
  CHECK(slot.lease_state() == LeaseState::ok);
  CHECK(world.expire(89s).empty());
  CHECK(world.expire(2s) == std::vector<Slot*>{&slot});
}

TEST_CASE("an expired lease counts as failing for one more duration, a cancelled one does not") {
  LeasesWorld world;
  Slot &expired = world.live("a"), &cancelled = world.live("b");
  CHECK(world.expire(91s).size() == 2);
  CHECK(world.leases.end(expired, Cause::expired) == 90s);
  CHECK(world.leases.end(cancelled, Cause::cancelled) == 0s);
  CHECK(world.leases.forget(expired));
  CHECK_FALSE(world.leases.forget(cancelled));
}

TEST_CASE("a lease whose home node is silent lasts one duration and two intervals") {
  LeasesWorld world;
  world.membership.up(there, true, world.time.running());
  Slot& slot = world.live("a", there);
  world.pass(20s);
  world.beacon(1);
  CHECK(world.expire(149s).empty());
  CHECK(world.expire(10s) == std::vector<Slot*>{&slot});
}

TEST_CASE("a renewal is forwarded to the home node, or moves the lease if the home node is silent") {
  LeasesWorld world;
  world.membership.up(there, true, world.time.running());
  Slot& slot = world.live("a", there);
  world.beacon(1);
  world.leases.renew(slot, true);
  CHECK(world.forwarded() == std::vector<std::string>{"a"});
  CHECK(world.forwarded().empty());
  CHECK_FALSE(world.leases.is_home(slot));
  world.pass(3s);
  world.leases.renew(slot, true);
  CHECK(world.forwarded().empty());
  CHECK(world.leases.is_home(slot));
}

TEST_CASE("ten renewals in a row through the same node move the lease there") {
  LeasesWorld world;
  world.membership.up(there, true, world.time.running());
  Slot& slot = world.live("a");
  const auto renew_there = [&](int times) {
    for (int i = 0; i < times; ++i) {
      world.pass(1s);
      world.leases.receive(there, Renewals{{{slot.key(), 100ms}}});
    }
  };
  renew_there(9);
  world.pass(1s);
  world.leases.renew(slot, true);  // the client still renews here, too
  renew_there(9);
  CHECK(world.leases.is_home(slot));
  renew_there(1);
  CHECK(slot.entry->record.home.node == there);
}

/// A lease that is preserved here, because its home node is silent.
struct PreservedWorld : LeasesWorld {
  Slot& slot = preserved();

  Slot& preserved() {
    membership.up(there, true, time.running());
    Slot& out = live("a", there);
    home_is_silent(true);
    REQUIRE(expire(160s).empty());
    REQUIRE(out.lease_state() == LeaseState::preserved);
    return out;
  }
  void home_is_silent(bool silent) {
    const auto state = silent ? SelfPreservation::HomeState::silent : SelfPreservation::HomeState::explained;
    leases.self_preservation().update_homes([state](const std::string&) { return state; }, time.running());
  }
  std::vector<Slot*> waiting() { return slot.scopes.preserving ? std::vector{&slot} : std::vector<Slot*>{}; }
};

TEST_CASE("a preserved lease that its home node reports as ok still expires later") {
  PreservedWorld world;
  world.leases.states().receive(there, peer::LeaseStates{false, {{world.slot.key(), LeaseState::ok}}});
  CHECK(world.slot.lease_state() == LeaseState::ok);
  CHECK(world.expire(1s).empty());
  CHECK(world.waiting() == std::vector<Slot*>{&world.slot});  // no beacon has renewed it
  world.home_is_silent(false);
  CHECK(world.leases.pass_time(/*is_merging=*/false).evict.empty());
  CHECK(world.expire(160s) == std::vector<Slot*>{&world.slot});
}

TEST_CASE("a preserved lease whose instance gets another address is not forgotten") {
  PreservedWorld world;
  const Record before = world.slot.entry->record;
  world.add("a", "10.0.0.2", there);
  world.leases.update_scopes(world.slot, &before);
  CHECK(world.expire(1s).empty());
  CHECK(world.waiting() == std::vector<Slot*>{&world.slot});
}

TEST_CASE("a preserved lease that another node ended is no longer counted as preserved") {
  PreservedWorld world;
  world.leases.end(world.slot, Cause::expired);
  CHECK(world.waiting().empty());
  CHECK(world.leases.self_preservation().preserved_instances() == 0);
}

TEST_CASE("an instance that registers again at another node no longer counts for its old home node") {
  LeasesWorld world;
  Slot& slot = world.live("a", there);
  REQUIRE(slot.scopes.home);
  const Record before = slot.entry->record;
  world.add("a");
  world.leases.update_scopes(slot, &before);
  world.leases.renew(slot, true);
  CHECK_FALSE(slot.scopes.home);
}

TEST_CASE("copies from another registry that end together are not preserved, nor is an instance that ends with them") {
  LeasesWorld world;
  const bool copies = GENERATE(false, true);
  for (int i = 0; i < 20; ++i) {
    const std::string address = "10.0.0." + std::to_string(i + 2);
    Slot& slot = world.add(address, address);
    world.leases.update_scopes(slot, nullptr);
    const Record before = slot.entry->record;
    world.add(address, address, here, {{copies ? "muster-origin" : "origin", "etcd"}});
    world.leases.update_scopes(slot, &before);
    world.leases.follow_home(slot);
  }
  world.live("original");
  CHECK(world.expire(91s).size() == (copies ? 21 : 0));
}

/// The other node is the home of 20 copies and of 4 originals, and has become silent.
struct CopiesWorld : LeasesWorld {
  std::vector<Slot*> copies, originals;

  CopiesWorld() {
    membership.up(there, true, time.running());
    for (int i = 0; i < 20; ++i) {
      copies.push_back(&add("copy" + std::to_string(i), "10.0.0.1", there, {{"muster-origin", "etcd"}}));
      leases.update_scopes(*copies.back(), nullptr);
      leases.follow_home(*copies.back());
    }
    for (int i = 0; i < 4; ++i) originals.push_back(&live("original" + std::to_string(i), there));
    leases.self_preservation().update_homes([](const std::string&) { return SelfPreservation::HomeState::ended; },
                                            time.running());
    pass(3s);
  }
  bool would_preserve(Slot* slot) {
    leases.self_preservation().set_failing(*slot, true, /*home_silent=*/true);
    const bool is_preserved = leases.self_preservation().preserve(*slot, time.running(), time.wall_ms());
    leases.self_preservation().stop_preserving(*slot);
    return is_preserved;
  }
};

TEST_CASE("copies that stay with a silent home node do not preserve its dead instance") {
  CopiesWorld world;
  REQUIRE(world.would_preserve(world.originals[0]));
  for (std::size_t i = 1; i < 4; ++i) world.leases.renew(*world.originals[i], true);
  CHECK_FALSE(world.would_preserve(world.originals[0]));
}

TEST_CASE("copies that leave a silent home node do not end the protection of the instances that stay") {
  CopiesWorld world;
  const bool cancelled = GENERATE(false, true);
  for (Slot* copy : world.copies) {
    if (cancelled)
      world.leases.end(*copy, Cause::cancelled);
    else
      world.leases.renew(*copy, true);
  }
  CHECK(world.would_preserve(world.originals[0]));
  world.leases.end(*world.originals[3], Cause::cancelled);
  CHECK(world.would_preserve(world.originals[0]));
  world.leases.end(*world.originals[2], Cause::cancelled);
  CHECK_FALSE(world.would_preserve(world.originals[0]));
}

TEST_CASE("the copies of a silent home node end, unless this node is isolated") {
  CopiesWorld world;
  const bool isolated = GENERATE(false, true);
  world.leases.self_preservation().set_isolated(isolated);
  CHECK(world.expire(160s).size() == (isolated ? 0 : 20));
  for (const Slot* original : world.originals) CHECK(original->lease_state() == LeaseState::preserved);
}

TEST_CASE("a lease of no duration, which only a faulty node grants, expires at once") {
  LeasesWorld world;
  Slot& slot = world.add("a", "10.0.0.1", there);
  Record record = slot.entry->record;
  record.registration->lease = {0, 0};
  world.records.modify(slot, std::move(record), Cause::changed);
  world.leases.update_scopes(slot, nullptr);
  world.leases.follow_home(slot);
  CHECK(world.expire(1s) == std::vector<Slot*>{&slot});
}

}  // namespace muster::core::test
