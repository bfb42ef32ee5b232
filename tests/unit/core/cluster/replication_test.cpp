// Goal: every write reaches every node, also if messages are lost, and deleted records stay deleted. Method: the
// replication of two nodes over a small store. The test delivers or loses their messages.
#include <catch2/catch.hpp>

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "server/core/cluster/replication.hpp"

namespace muster::core {
namespace {

using namespace std::chrono_literals;

/// Keeps records by id. A record that is missing in a full state is removed.
struct Store final : Replication::Store {
  void apply(const KeyedRecord& item, const std::string& by) override {
    records[item.key.id] = item.record;
    callers.push_back(by);
  }
  StateCut cut() override {
    EntryTable table;
    for (const auto& [id, record] : records) table.add(entry(id, record));
    // Free rows, as forgotten records leave them.
    std::vector<EntryTable::Row> rows(EntryPages::page_rows);
    for (EntryTable::Row& row : rows) row = table.add(entry("forgotten", {}));
    for (const EntryTable::Row row : rows) table.remove(row);
    return {{}, table.share()};
  }
  StateCut ordered_cut() override { return cut(); }
  void begin_full_state(const model::Origin&, const VersionVector&) override { in_full_state.clear(); }
  void apply_full_state(const KeyedRecord& item, const VersionVector&) override {
    in_full_state[item.key.id] = item.record;
  }
  void end_full_state(const VersionVector&) override { records = in_full_state; }

  static EntryPtr entry(const std::string& id, const Record& record) {
    auto out = std::make_shared<Entry>();
    out->service = std::make_shared<const std::string>("orders");
    out->id = id;
    out->record = record;
    return out;
  }

  std::map<std::string, Record> records, in_full_state;
  std::vector<std::string> callers;  ///< the caller of each write that arrived
};

struct Side {
  explicit Side(model::Origin self) : origin(self) { replication.connect(store); }

  void write(const std::string& id) {
    Record& record = store.records[id];
    record.home = {{++clock, origin}, origin};
    replication.written(*Store::entry(id, record), "client");
  }
  /// Drops a record, and no longer knows that it was deleted.
  void forget(const std::string& id) {
    replication.forgot(store.records.at(id));
    store.records.erase(id);
  }
  bool has(const std::string& id) const { return store.records.contains(id); }

  model::Origin origin;
  Monotonic now{1s};
  std::uint64_t clock = 0;
  Outbox outbox;
  Membership membership{origin, outbox};
  Store store;
  Replication replication{origin, outbox, membership, now};
};

/// Delivers the messages that `from` has sent.
std::size_t deliver(Side& from, Side& to) {
  const auto messages = from.outbox.take();
  for (const Outgoing& outgoing : messages)
    std::visit(
        [&](auto message) {
          if constexpr (requires { to.replication.receive(from.origin, std::move(message), to.now); })
            to.replication.receive(from.origin, std::move(message), to.now);
        },
        outgoing.message);
  return messages.size();
}

struct Pair {
  Side left{{1, 10}}, right{{2, 20}};

  /// Delivers all messages, and the responses to them.
  void settle() {
    while (deliver(left, right) + deliver(right, left) > 0) continue;
  }
  void link() {
    for (const auto& [one, other] : {std::pair(&left, &right), std::pair(&right, &left)}) {
      one->membership.up(other->origin, true, one->now);
      one->replication.up(other->origin, one->now);
    }
    settle();
  }
  void cut() {
    for (const auto& [one, other] : {std::pair(&left, &right), std::pair(&right, &left)}) {
      one->membership.down(other->origin);
      one->replication.down(other->origin);
      one->outbox.take();
    }
  }
};

}  // namespace

TEST_CASE("a write is pushed to the linked peers, with the caller that asked for it") {
  Pair nodes;
  nodes.link();
  nodes.left.write("a");
  CHECK(deliver(nodes.left, nodes.right) == 1);
  CHECK(nodes.right.has("a"));
  CHECK(nodes.right.store.callers == std::vector<std::string>{"client"});
  CHECK(nodes.right.replication.known().at(nodes.left.origin) == nodes.left.clock);
}

TEST_CASE("a new link transfers what each side lacks") {
  Pair nodes;
  nodes.left.write("a");
  nodes.right.write("b");
  CHECK_FALSE(nodes.left.replication.merged(nodes.right.origin));
  nodes.link();
  CHECK(nodes.left.has("b"));
  CHECK(nodes.right.has("a"));
  CHECK(nodes.left.replication.merged(nodes.right.origin));
}

TEST_CASE("a write after a lost one waits until the lost one was pulled") {
  Pair nodes;
  nodes.link();
  nodes.left.write("lost");
  nodes.left.outbox.take();
  nodes.left.write("next");
  deliver(nodes.left, nodes.right);
  CHECK_FALSE(nodes.right.has("next"));
  CHECK(nodes.right.replication.waiting() == 1);
  nodes.settle();
  CHECK(nodes.right.has("lost"));
  CHECK(nodes.right.has("next"));
  CHECK(nodes.right.replication.waiting() == 0);
}

TEST_CASE("a peer that missed a forgotten delete gets the full state, and drops the record") {
  Pair nodes;
  nodes.left.write("a");
  nodes.left.write("b");
  nodes.link();
  REQUIRE(nodes.right.has("a"));
  nodes.cut();
  nodes.left.write("a");  // the delete
  nodes.left.forget("a");
  nodes.link();
  CHECK_FALSE(nodes.right.has("a"));
  CHECK_FALSE(nodes.left.has("a"));
  CHECK(nodes.right.has("b"));
}

TEST_CASE("a delete may be forgotten once every peer knows of it") {
  Pair nodes;
  nodes.link();
  nodes.left.write("a");
  const Record record = nodes.left.store.records.at("a");
  const auto may_forget = [&] { return nodes.left.replication.may_forget(record, /*peers=*/1, nodes.left.now); };
  CHECK_FALSE(may_forget());
  deliver(nodes.left, nodes.right);
  peer::Beacon beacon;
  beacon.tick = 1;
  beacon.known = nodes.right.replication.known();
  REQUIRE(nodes.left.membership.apply(nodes.right.origin, beacon, nodes.left.now));
  CHECK(may_forget());
}

TEST_CASE("a node does not accept writes of one node from another") {
  Pair nodes;
  nodes.link();
  const model::Origin third{3, 30};
  Record record;
  record.home = {{5, third}, third};
  nodes.right.replication.receive(nodes.left.origin, Changes{third, 0, 5, false, {{{"orders", "a"}, record}}, {}},
                                  nodes.right.now);
  CHECK_FALSE(nodes.right.has("a"));
}

TEST_CASE("a transfer has all records, wherever its pages and chunks end") {
  const unsigned count = GENERATE(255u, 256u, 257u, 2048u);
  Pair nodes;
  for (unsigned i = 0; i < count; ++i) nodes.left.write(std::to_string(i));
  nodes.link();
  CHECK(nodes.right.store.records.size() == count);
  CHECK(nodes.right.replication.merged(nodes.left.origin));
}

}  // namespace muster::core
