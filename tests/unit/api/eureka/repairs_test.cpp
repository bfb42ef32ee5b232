// Goal: every reader's list heals within the stated time, and repairs cost no more than they must.
// Method: readers with the habits of real clients poll a real core. Their errors never show in the hash.
#include <catch2/catch.hpp>

#include <algorithm>

#include "tests/unit/api/eureka/list_keeper.hpp"

namespace muster::test {
namespace {

/// Has the instances `kept` and `new`, whose registrations have left the delta.
struct SettledServer : EurekaServer {
  explicit SettledServer(std::uint64_t node = 1) : EurekaServer(with_seed(node), of_node(node)) {
    add("kept");
    add("new");
    pass(200);
  }
  static api::eureka::Settings with_seed(std::uint64_t seed) {
    api::eureka::Settings settings;
    settings.seed = seed;
    return settings;
  }
  static core::Settings of_node(std::uint64_t node) {
    core::Settings settings;
    settings.origin = {.node = node, .boot = 1};
    return settings;
  }
  void configure(int period_s, std::size_t bytes_per_second = 1'000'000) {
    api::eureka::Settings settings;
    settings.repair_period = std::chrono::seconds(period_s);
    settings.repair_bytes_per_second = bytes_per_second;
    api.reconfigure(settings);
  }
  void add(const std::string& id) {
    REQUIRE(post({.id = id, .lease = R"({"renewalIntervalInSecs":28000,"durationInSecs":86000})"}).status == 204);
  }
  void pass(int span_s) { registry.advance(std::chrono::seconds(span_s)); }
  void hear_from(std::uint64_t node) {
    const model::Origin origin{.node = node, .boot = 1};
    if (beacon.tick++ == 0) registry.node().handle(core::PeerUp{origin}, registry.now());
    registry.node().handle(core::PeerMessage{origin, beacon}, registry.now());
  }
  bool repairs_after(int pause_s, ListKeeper& reader) {
    pass(pause_s);
    return reader.poll(*this);
  }
  /// Each reader polls once, within 30 s. Returns how many were repaired.
  int one_round(std::vector<ListKeeper>& readers, bool is_even = true) {
    int repairs = 0;
    const auto step = std::chrono::microseconds(is_even ? 30'000'000 : 3'000'000) / std::ssize(readers);
    for (ListKeeper& reader : readers) {
      registry.advance(step);
      repairs += reader.poll(*this) ? 1 : 0;
    }
    if (!is_even) pass(27);
    return repairs;
  }

  peer::Beacon beacon;
};

void corrupt(ListKeeper& reader) {
  reader.statuses = {{"kept", "UP"}, {"old", "UP"}};
}

bool is_right(const ListKeeper& reader) {
  return reader.statuses == std::map<std::string, std::string>{{"kept", "UP"}, {"new", "UP"}};
}

std::vector<ListKeeper> readers_at_one_address(const std::string& client, std::size_t count) {
  std::vector<ListKeeper> readers(count, ListKeeper(client));
  for (ListKeeper& reader : readers) reader.reconnect();
  return readers;
}

}  // namespace

TEST_CASE_METHOD(SettledServer, "a reader that can be told apart is repaired once in each period") {
  const std::string client = GENERATE("spring", "netflix", "jersey", "steeltoe", "python", "nameless");
  const int interval_s = GENERATE(5, 30);
  ListKeeper reader(client);
  if (GENERATE(false, true)) reader.habits.headers.emplace_back("X-Forwarded-For", "10.2.0.1");
  CAPTURE(client, interval_s);
  reader.poll(*this);
  for (const int earliest_s : {300, 540, 540}) {
    corrupt(reader);
    int waited_s = 0;
    for (; waited_s < 600 && !is_right(reader); waited_s += interval_s) repairs_after(interval_s, reader);
    CHECK(is_right(reader));
    CHECK(waited_s >= earliest_s);
  }
  CHECK(api.reader_counts().regular_repairs == 3);
  CHECK(api.reader_counts().repairs_in_doubt == 0);
}

TEST_CASE_METHOD(SettledServer, "readers that look alike are repaired at random, as often on average") {
  const std::string client = GENERATE("netflix", "jersey", "python");
  const bool is_even = GENERATE(false, true);
  CAPTURE(client, is_even);
  std::vector<ListKeeper> readers(40, ListKeeper(client));  // they share a connection, if they keep any
  one_round(readers, is_even);
  std::ranges::for_each(readers, corrupt);
  int repairs = 0, most = 0;
  for (int turn = 0; turn < 100; ++turn) {
    const int in_round = one_round(readers, is_even);
    repairs += in_round;
    most = std::max(most, in_round);
  }
  CHECK(std::ranges::count_if(readers, is_right) >= 38);
  CHECK(repairs == Approx(200).margin(50));
  CHECK(most < 12);
}

TEST_CASE_METHOD(SettledServer,
                 "clients that warn of a wrong hash, or can hang, never see one if their list is right") {
  ListKeeper reader(GENERATE("steeltoe", "python"));
  reader.statuses = {{"kept", "UP"}, {"new", "UP"}};
  for (int turn = 0; turn < 45; ++turn) {
    add("i" + std::to_string(turn + 1));
    send("DELETE", "/eureka/apps/BILLING/i" + std::to_string(turn));
    repairs_after(30, reader);
  }
  CHECK(api.reader_counts().regular_repairs >= 2);
  CHECK(api.reader_counts().repairs_in_doubt == 1);
  CHECK(reader.full_lists == 0);
}

TEST_CASE_METHOD(SettledServer, "scripts are never repaired, and nobody regularly if the period is 0") {
  ListKeeper script("curl");
  script.poll(*this);
  CHECK_FALSE(repairs_after(700, script));
  configure(0);
  ListKeeper reader("spring");
  reader.poll(*this);
  for (int turn = 0; turn < 45; ++turn) CHECK_FALSE(repairs_after(30, reader));
  CHECK(api.reader_counts().repair_period.count() == 0);
}

TEST_CASE_METHOD(SettledServer, "an unknown reader is repaired once, by its third fetch but not at its first") {
  configure(0);
  ListKeeper reader(GENERATE("spring", "netflix", "jersey", "steeltoe", "python", "nameless"));
  ListKeeper neighbour = reader;
  neighbour.reconnect();
  if (reader.habits.keeps_connection && GENERATE(false, true)) neighbour.poll(*this);
  corrupt(reader);
  CHECK_FALSE(repairs_after(1, reader));
  repairs_after(30, reader);
  repairs_after(30, reader);
  CHECK(is_right(reader));
  for (int turn = 0; turn < 10; ++turn) CHECK_FALSE(repairs_after(30, reader));
}

TEST_CASE_METHOD(SettledServer, "a reader that was away for nearly the retention is repaired at once") {
  configure(0);
  ListKeeper reader(GENERATE("spring", "netflix", "jersey", "steeltoe", "js"));
  reader.poll(*this);
  CHECK_FALSE(repairs_after(169, reader));
  CHECK(repairs_after(172, reader));
  CHECK_FALSE(repairs_after(30, reader));
}

TEST_CASE_METHOD(SettledServer, "a cookie or a proxy's header reveals a late reader on a shared connection") {
  configure(0);
  ListKeeper away(GENERATE("spring", "netflix"));
  ListKeeper steady = away;
  if (!away.habits.returns_cookies) {
    away.habits.headers.emplace_back("X-Forwarded-For", "10.2.0.1:40001");
    steady.habits.headers.emplace_back("X-Forwarded-For", "10.2.0.2:40002");
  }
  away.poll(*this);
  steady.poll(*this);
  for (int turn = 0; turn < 7; ++turn) CHECK_FALSE(repairs_after(30, steady));
  CHECK(repairs_after(1, away));
}

TEST_CASE_METHOD(SettledServer, "all readers at an address are repaired after it was away") {
  configure(0);
  std::vector<ListKeeper> readers = readers_at_one_address(GENERATE("jersey", "python"), GENERATE(2U, 20U));
  for (int turn = 0; turn < 4; ++turn) one_round(readers, false);
  std::ranges::for_each(readers, corrupt);
  pass(200);
  for (int turn = 0; turn < 4; ++turn) one_round(readers, false);
  CHECK(std::ranges::all_of(readers, is_right));
  CHECK(one_round(readers, false) == 0);
}

TEST_CASE_METHOD(SettledServer, "py-eureka-client is not repaired right after a failure") {
  ListKeeper reader("python");
  configure(0);
  for (int turn = 0; turn < 30; ++turn) repairs_after(30, reader);
  configure(600);
  CHECK_FALSE(repairs_after(GENERATE(35, 60, 200), reader));
  CHECK_FALSE(repairs_after(30, reader));
  const std::string version = reader.last.version;
  CHECK(repairs_after(30, reader));
  CHECK(reader.last.version != version);  // or it would ignore the repair
}

TEST_CASE_METHOD(SettledServer, "a repair stays due until it was served") {
  configure(0);
  ListKeeper reader(GENERATE("spring", "netflix", "jersey", "steeltoe"));
  for (int number = 0; number < 2'000; ++number) add("i" + std::to_string(number));  // too many for the loop
  reader.statuses = {{"old", "UP"}};
  reader.fetch(*this, "delta");
  pass(200);
  background.full = true;
  CHECK_FALSE(reader.poll(*this));
  background.full = false;
  reader.habits.checks_hash = false;
  CHECK((repairs_after(30, reader) || repairs_after(30, reader)));
}

TEST_CASE("a move is a reason for a repair only if the nodes have not stayed connected") {
  SettledServer one(1);
  SettledServer other(2);
  one.configure(0);
  other.configure(0);
  ListKeeper reader("spring");
  const auto repairs_at = [&](SettledServer& server, bool are_linked) {
    for (int second = 0; second < 30; ++second) {
      one.pass(1);
      other.pass(1);
      if (!are_linked) continue;
      one.hear_from(2);
      other.hear_from(1);
    }
    reader.reconnect();
    return reader.poll(server);
  };
  repairs_at(one, true);
  for (int turn = 0; turn < 6; ++turn) CHECK_FALSE(repairs_at(turn % 2 == 0 ? other : one, true));
  CHECK_FALSE(repairs_at(one, false));
  CHECK_FALSE(repairs_at(other, true));
  CHECK(repairs_at(one, true));
  CHECK_FALSE(repairs_at(other, true));
}

TEST_CASE_METHOD(SettledServer, "the readers of a dead node are repaired at the pace of the limit") {
  configure(600, ListKeeper("spring", "10.9.0.1").request(*this, "").body.size());  // one list a second
  std::vector<ListKeeper> readers = readers_at_one_address("spring", 120);
  std::ranges::for_each(readers, corrupt);
  CHECK(one_round(readers) == 0);
  for (int turn = 0; turn < 4; ++turn) CHECK(one_round(readers) <= 35);
  CHECK(std::ranges::all_of(readers, is_right));
  CHECK(api.reader_counts().postponed_repairs > 0);
}

TEST_CASE_METHOD(SettledServer, "an overloaded node goes on repairing, and first the readers in doubt") {
  for (int number = 0; number < 30; ++number) add("i" + std::to_string(number));
  pass(200);
  configure(30);
  std::vector<ListKeeper> readers = readers_at_one_address("spring", 80);
  one_round(readers);
  registry.node().handle(core::Backlog{true}, registry.now());
  const int regular = one_round(readers);
  CHECK(regular >= 4);
  CHECK(regular <= 8);
  for (std::size_t at = 0; at < readers.size(); at += 2) {  // as after a failover
    readers[at].reconnect();
    readers[at].cookie.clear();
  }
  one_round(readers);
  const std::uint64_t before = api.reader_counts().regular_repairs;
  one_round(readers);
  CHECK(api.reader_counts().repairs_in_doubt >= 4);
  CHECK(api.reader_counts().regular_repairs == before);
}

TEST_CASE_METHOD(SettledServer, "old cookies make no crowd of readers that fail over to their former node") {
  configure(0, ListKeeper("spring", "10.9.0.1").request(*this, "").body.size());
  std::vector<ListKeeper> readers = readers_at_one_address("spring", 30);
  one_round(readers);
  pass(200);
  for (ListKeeper& reader : readers) reader.reconnect();
  CHECK(one_round(readers, false) <= 5);
}

TEST_CASE_METHOD(SettledServer, "beyond the limit the period grows, and every reader still has its turn") {
  configure(60, ListKeeper("spring", "10.9.0.1").request(*this, "").body.size() / 3);
  std::vector<ListKeeper> readers = readers_at_one_address("spring", 80);
  for (int turn = 0; turn < 20; ++turn) one_round(readers);
  CHECK(api.reader_counts().repair_period.count() == Approx(300).margin(10));
  std::ranges::for_each(readers, corrupt);
  for (int turn = 0; turn < 12; ++turn) CHECK(one_round(readers) <= 12);
  CHECK(std::ranges::all_of(readers, is_right));
}

TEST_CASE_METHOD(SettledServer, "a cookie that cannot be read counts as none") {
  ListKeeper reader("spring");
  reader.cookie = GENERATE("muster-delta=", "muster-delta=0123456789abcdef", "muster-delta=1.2.3", "muster-delta=-1",
                           "muster-delta=ffffffffffffffff.1.1.1.1.1.1.1.1.1");
  corrupt(reader);
  CHECK_FALSE(reader.poll(*this));
  CHECK(repairs_after(30, reader));
}

TEST_CASE("the deltas of two nodes have different versions at the same revision") {
  EurekaServer one;
  EurekaServer other;
  CHECK(one.get("/eureka/apps/delta").body != other.get("/eureka/apps/delta").body);
}

TEST_CASE_METHOD(SettledServer, "after the log has overflowed, a peer's removal of an unknown instance adds nothing") {
  SettledServer other(2);
  other.add("gone");
  other.send("DELETE", "/eureka/apps/BILLING/gone");
  const core::EntryPtr gone = other.registry.node().ended({"billing", "gone"});
  core::Settings settings = of_node(1);
  settings.limits.changes = 2;
  registry.node().reconfigure(settings);
  peer::StoreRequest message;
  message.records = {{gone->key(), gone->record}};
  hear_from(2);
  registry.node().handle(core::PeerMessage{{.node = 2, .boot = 1}, message}, registry.now());
  for (const char* id : {"a", "b", "c"}) add(id);
  ListKeeper reader("curl");
  reader.fetch(*this, "delta");
  CHECK(reader.last.applications.at(0).instances.back().id == "gone");
  CHECK(reader.hash() == "UP_5_");
}

TEST_CASE_METHOD(SettledServer, "removals come last, but first for the client that knows instances by their port") {
  const std::string client = GENERATE("netflix", "js");
  ListKeeper reader(client);
  if (GENERATE(false, true))
    reader.habits.headers.insert(reader.habits.headers.end(), {{"Via", "gateway"}, {"User-Agent", "ReactorNetty/1.3"}});
  add("a");
  send("DELETE", "/eureka/apps/BILLING/new");
  add("b");
  reader.fetch(*this, "delta");
  CHECK(reader.last.applications.at(0).instances.at(client == "js" ? 0 : 2).id == "new");
}

}  // namespace muster::test
