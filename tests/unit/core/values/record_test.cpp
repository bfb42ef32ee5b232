// Goal: the rules decide correctly which records are live and which status is visible. Method: the test checks each
// rule on its own. tests/sim checks with random records that merging is commutative, associative and idempotent.
#include "server/core/values/record.hpp"
#include "server/core/merge/merge.hpp"

#include <catch2/catch.hpp>

using namespace muster::core;

namespace {

Version version(std::uint64_t clock) {
  return {clock, {1, 1}};
}

Record registered(std::uint64_t at, Incarnation incarnation, Status reported = Status::up) {
  Record record;
  record.registration.emplace();
  record.registration->version = version(at);
  record.registration->incarnation = record.registration->rank = incarnation;
  record.registration->reported = reported;
  record.home.version = version(at);
  return record;
}

void cancel(Record& record, std::uint64_t at, Incarnation fenced) {
  record.tombstone = std::make_shared<Tombstone>(Tombstone{version(at), fenced, {}, {}, {}});
}

void override_with(Record& record, std::uint64_t at, std::optional<Status> value) {
  auto override_ = std::make_shared<Override>();
  override_->version = version(at);
  override_->value = value;
  record.override_ = muster::model::ShownOverride(*override_);
}

}  // namespace

TEST_CASE("a cancel ends its incarnation and older ones, whatever their versions") {
  Record record = registered(10, 5);
  CHECK(is_live(record));
  cancel(record, 20, 5);
  CHECK_FALSE(is_live(record));
  CHECK_FALSE(is_live(merge(record, registered(30, 5))));
  CHECK_FALSE(is_live(merge(record, registered(30, 4))));
}

TEST_CASE("a registration is live if it has a later incarnation, or if its node knew of the cancel") {
  Record record = registered(10, 5);
  cancel(record, 20, 5);
  CHECK(is_live(merge(record, registered(15, 6))));
  Record seen = registered(30, 5);
  seen.superseded = std::make_shared<Superseded>(Superseded{{5, version(20), version(30)}, {}});
  CHECK(is_live(merge(record, seen)));
  seen.superseded = std::make_shared<Superseded>(Superseded{{5, version(19), version(30)}, {}});
  CHECK_FALSE(is_live(merge(record, seen)));
  // This registration has seen a later cancel of an earlier incarnation, but not this cancel.
  seen.superseded = std::make_shared<Superseded>(Superseded{{4, version(25), version(30)}, {}});
  CHECK_FALSE(is_live(merge(record, seen)));
  seen.superseded = std::make_shared<Superseded>(Superseded{{}, {version(10), version(25), version(30)}});
  CHECK_FALSE(is_live(merge(record, seen)));
}

TEST_CASE("a registration that replaced a tombstone stays live when a weaker tombstone arrives") {
  Record record = registered(50, 5);
  record.superseded = std::make_shared<Superseded>(Superseded{{9, version(20), version(30)}, {}});
  cancel(record, 40, 5);
  const Record before = record;
  supersede_end(record, version(50));
  CHECK(is_live(record));
  CHECK(record.superseded->cancel.fenced == 9);
  CHECK(*merge(record, before).superseded == *record.superseded);
}

TEST_CASE(
    "the later of two incarnations wins whenever it was written, unless the node that accepted the other one knew of "
    "it") {
  const Record old_incarnation = registered(90, 5), new_incarnation = registered(10, 6);
  CHECK(merge(old_incarnation, new_incarnation).registration->incarnation == 6);
  Record stepped_back = registered(20, 5);
  stepped_back.registration->rank = 6;
  CHECK(merge(new_incarnation, stepped_back).registration->version == version(20));
}

TEST_CASE("an eviction does not win over a move of the lease that it did not know of") {
  Record record = registered(10, 5);
  record.tombstone = std::make_shared<Tombstone>(Tombstone{{}, 0, version(20), Cause::expired, version(10)});
  CHECK_FALSE(is_live(record));
  Record moved = registered(10, 5);
  moved.home.version = version(11);
  CHECK(is_live(merge(record, moved)));
}

TEST_CASE("an unreachable instance is DOWN until its home node is written again, unless an operator sets its status") {
  Record renewed = registered(10, 5);
  renewed.registration->payload = muster::model::Payload("payload");
  Record record = renewed;
  record.unreachable = std::make_shared<Unreachable>(Unreachable{version(20), version(10), "refused"});
  CHECK(visible_status(record) == Status::down);
  CHECK_FALSE(same_content(record, renewed));
  CHECK_FALSE(same_writes(record, renewed));
  CHECK(newest(record) == version(20));
  Record overridden = record;
  override_with(overridden, 30, Status::out_of_service);
  CHECK(visible_status(overridden) == Status::out_of_service);
  set_home(renewed, {version(25), {1, 1}});
  CHECK(visible_status(merge(record, renewed)) == Status::up);
  CHECK_FALSE(merge(record, renewed).unreachable);
  set_home(record, {version(25), {1, 1}});
  CHECK(visible_status(record) == Status::up);
}

TEST_CASE("the visible status is the reported one if that is DOWN, STARTING or UNKNOWN, else the override") {
  for (const Status reported : {Status::down, Status::starting, Status::unknown}) {
    Record record = registered(1, 1, reported);
    override_with(record, 2, Status::out_of_service);
    CHECK(visible_status(record) == reported);
  }
  for (const Status reported : {Status::up, Status::out_of_service}) {
    Record record = registered(1, 1, reported);
    CHECK(visible_status(record) == reported);
    for (const Status value : {Status::up, Status::down, Status::starting, Status::out_of_service, Status::unknown}) {
      override_with(record, 2, value);
      CHECK(visible_status(record) == value);
    }
    override_with(record, 3, std::nullopt);
    CHECK(visible_status(record) == reported);
  }
}
