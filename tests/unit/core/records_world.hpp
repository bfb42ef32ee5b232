#pragma once

#include <string>
#include <utility>

#include "server/core/base/outbox.hpp"
#include "server/core/base/running_time.hpp"
#include "server/core/cluster/membership.hpp"
#include "server/core/cluster/replication.hpp"
#include "server/core/records/records.hpp"

// The records of a node without the rest of the node, for tests of the parts that change records.
namespace muster::core::test {

using namespace std::chrono_literals;

inline constexpr model::Origin here{1, 10}, there{2, 20};

/// Nothing arrives from other nodes.
struct NoStore final : Replication::Store {
  void apply(const KeyedRecord&, const std::string&) override {}
  StateCut cut() override { return {}; }
  StateCut ordered_cut() override { return {}; }
  void begin_full_state(const model::Origin&, const VersionVector&) override {}
  void apply_full_state(const KeyedRecord&, const VersionVector&) override {}
  void end_full_state(const VersionVector&) override {}
};

struct RecordsWorld {
  static constexpr WallMs start_ms = 1'800'000'000'000;
  Now now{1000s, start_ms};
  RunningTime time{now};
  Outbox outbox;
  Membership membership{here, outbox};
  NoStore store;
  Replication replication{here, outbox, membership, now.monotonic};
  Records records{here, 0, 7, time, replication};

  RecordsWorld() { replication.connect(store); }

  /// Moves the time in steps, so that the node does not seem to have been stopped.
  void pass(Monotonic span) {
    for (const Monotonic until = now.monotonic + span; now.monotonic < until;) {
      const Monotonic step = std::min<Monotonic>(100ms, until - now.monotonic);
      now.monotonic += step;
      now.wall_ms += step / 1ms;
      time.advance(now);
      time.sleep();
    }
  }

  /// Registers an instance of the service "orders".
  Slot& add(const std::string& id, const std::string& address = "10.0.0.1", model::Origin home = here,
            model::Metadata metadata = {}) {
    Slot& slot = records.slot({"orders", id});
    model::Instance instance;
    instance.address = instance.host_name = address;
    instance.metadata = std::move(metadata);
    Record record = slot.entry->record;
    Registration registration;
    registration.version = records.next_version(record);
    registration.payload = model::pack(instance);
    registration.lease = {30, 90};
    registration.incarnation = registration.rank = fenced(record) + 1;
    record.registration = std::move(registration);
    record.home = {record.registration->version, home};
    records.commit(slot, std::move(record), {}, Cause::registered, Action::added);
    return slot;
  }
  /// Cancels the instance.
  void cancel(Slot& slot) {
    Record record = slot.entry->record;
    Tombstone tombstone;
    tombstone.cancelled = records.next_version(record);
    tombstone.fenced = record.registration->incarnation;
    record.tombstone = std::make_shared<const Tombstone>(tombstone);
    records.end(slot, std::move(record), Cause::cancelled);
  }
  /// Returns the number of writes that were sent to the peers since the last call.
  std::size_t sent() {
    std::size_t out = 0;
    for (const Outgoing& outgoing : outbox.take()) out += std::holds_alternative<Changes>(outgoing.message) ? 1 : 0;
    return out;
  }
};

}  // namespace muster::core::test
