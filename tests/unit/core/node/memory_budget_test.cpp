// Goal: a full registry refuses growth, lets rollouts go on, and frees what has left. Method: single commands to a node
// that has room for 100 instances.
#include <span>

#include "server/core/encoding/extensions.hpp"
#include "server/core/values/record_memory.hpp"
#include "tests/unit/core/node_world.hpp"

namespace muster::core::test {
namespace {

Register sized(const std::string& service, int number, std::size_t metadata_bytes = 4000,
               const char* address = "10.0.0.1") {
  model::Instance instance;
  instance.address = instance.host_name = address;
  instance.metadata = {{"text", std::string(metadata_bytes, 'x')}};
  return {.key = {service, std::to_string(1000 + number)}, .payload = model::pack(instance), .lease = {3000, 9000}};
}

std::size_t bytes_of_one() {
  World world;
  return memory_of(*world.send(sized("a", 0)).state.entry);
}

std::size_t bytes_of_service() {
  World world;
  world.send(sized("bulk", 0));
  return world.node.gauges().instance_bytes - bytes_of_one();
}

Settings with_room_for(std::size_t instances, std::size_t services = 0) {
  Settings settings;
  const std::size_t one = bytes_of_one();
  const std::size_t of_services = services * bytes_of_service();
  const std::size_t ten_removed = 11 * one;  // their tombstones count too
  settings.limits.memory = {instances * one + of_services, instances * one * 3 / 2 + of_services, ten_removed,
                            ten_removed};
  return settings;
}

/// Has 20 instances of `orders`, one of `single`, and 79 of `bulk`.
struct FullWorld : World {
  FullWorld() : World(with_room_for(100, 3)) { REQUIRE(add("orders", 20) + add("single", 1) + add("bulk", 79) == 100); }

  /// Returns how many were accepted.
  int add(const std::string& service, int count) {
    int accepted = 0;
    for (int i = 0; i < count; ++i) {
      const Register command = sized(service, ++last);
      if (send(command).result != Result::created) continue;
      live[service].push_back(command.key);
      ++accepted;
    }
    return accepted;
  }
  void remove(const std::string& service, int count) {
    std::vector<Key>& keys = live[service];
    for (int i = 0; i < count; ++i, keys.erase(keys.begin())) REQUIRE(send(Cancel{keys.front()}).result == Result::ok);
  }
  /// A peer reports that the oldest instances are unreachable.
  void crash(const std::string& service, std::size_t count) {
    const model::Origin other{2, 1};
    node.handle(PeerUp{other}, now);
    for (const Key& key : std::span(live[service]).first(count)) {
      Record record = node.instance(key).entry->record;
      auto finding = std::make_shared<Unreachable>();
      finding->home = finding->version = record.home.version;
      ++finding->version.clock;
      finding->version.origin = other;
      record.unreachable = std::move(finding);
      node.handle(PeerMessage{other, peer::StoreRequest{.records = {{key, std::move(record)}}}}, now);
    }
  }

  std::map<std::string, std::vector<Key>> live;
  int last = 0;
};

using NamedWrite = Command (*)(const Key& key, const std::string& name);

std::vector<NamedWrite> writes_with_new_names() {
  using Name = const std::string&;
  return {
      [](const Key& key, Name name) -> Command {
        return UndoMetadata{key, {name, name + "a", name + "b", name + "c"}};
      },
      [](const Key& key, Name name) -> Command { return PatchMetadata{key, {{name, std::string(200, 'x')}}, true}; },
      [](const Key& key, Name name) -> Command { return PatchMetadata{key, {{name, std::nullopt}}}; },
      [](const Key& key, Name name) -> Command { return ClearOverride{.key = key, .reason = name}; },
      [](const Key& key, Name name) -> Command {
        return ClearOverride{.key = key, .owner = name + std::string(60, 'x')};
      },
      [](const Key& key, Name name) -> Command {
        return SetOverride{.key = key, .reason = std::string(500, 'x'), .owner = name};
      }};
}

}  // namespace

TEST_CASE("services and indexes count towards the share of the instances only beyond a share of their own") {
  const auto accepted_with = [](std::size_t overhead_bytes) {
    Settings settings;
    settings.limits.memory = {.registry_bytes = 100'000, .rollout_bytes = 150'000, .overhead_bytes = overhead_bytes};
    World world(settings);
    int number = 0;
    while (world.send(sized("s" + std::to_string(number), 0, /*metadata_bytes=*/0)).result == Result::created) ++number;
    return world.node.gauges();
  };
  const Gauges with_room = accepted_with(1'000'000);
  CHECK(with_room.content_bytes / 1000 == 100);
  CHECK(with_room.counted_bytes == with_room.content_bytes);
  CHECK(with_room.instance_bytes > 250'000);
  const Gauges without_room = accepted_with(50'000);
  CHECK(without_room.instance_bytes / 10'000 == 15);
  CHECK(without_room.counted_bytes == without_room.instance_bytes - 50'000);
}

TEST_CASE("a rollout exceeds the shares of the content and of the overhead by only a fifteenth") {
  Settings settings;
  settings.limits.memory = {.registry_bytes = 100'000, .rollout_bytes = 150'000, .overhead_bytes = 100'000};
  World world(settings);
  const auto accepts = [&](int service, int number) {
    return world.send(sized("s" + std::to_string(service), number, /*metadata_bytes=*/0)).result == Result::created;
  };
  int services = 0;
  while (accepts(services, 0)) ++services;
  for (int service = 0; service < services; ++service) accepts(service, 1);
  CHECK(world.node.gauges().instance_bytes / 10'000 == 21);
}

TEST_CASE("the content of an instance counts as much as in 0.5.0, by which operators have sized their nodes") {
  World world;
  const Register command = sized("a", 0);
  world.send(command);
  const std::size_t registered = 750 + command.key.id.size() + command.payload.size();
  CHECK(world.node.gauges().content_bytes == registered);
  world.send(PatchMetadata{command.key, {{"key", "value"}}});
  CHECK(world.node.gauges().content_bytes == registered + 150 + 8);
  world.send(Cancel{command.key});
  CHECK(world.node.gauges().content_bytes == 0);
}

TEST_CASE("a flood of copies leaves room for other copies and for the cluster's own instances") {
  Settings settings;
  if (GENERATE(true, false))
    settings = with_room_for(100);
  else
    settings.limits.instances = 100;
  World world(settings);
  const auto copy = [](const std::string& service, int number, std::size_t metadata_bytes = 4000) {
    Register command = sized(service, number, metadata_bytes);
    command.takes_only_spare_room = true;
    return command;
  };
  const auto flood = [&](const auto& make) {
    int count = 0;
    while (world.send(make(count)).result == Result::created) ++count;
    return count;
  };
  CHECK(flood([&](int number) { return copy("flood", number); }) == 38);
  CHECK(flood([&](int number) { return copy("other", number); }) == 19);
  CHECK(flood([&](int number) { return copy("name-" + std::to_string(number), 0); }) > 10);
  for (int number = 0; number < 5; ++number) {  // a rollout, while no room is spare
    REQUIRE(world.send(Cancel{copy("other", number).key}).result == Result::ok);
    CHECK(world.send(copy("other", 100 + number)).result == Result::created);
    CHECK(world.send(copy("other", 200)).result == Result::limit_reached);
  }
  CHECK(flood([&](int number) { return sized("own", number); }) >= 25);
  Register down = copy("flood", 0, 3990);
  down.reported = Status::down;
  CHECK(world.send(down).state.entry->visible == Status::down);
}

TEST_CASE("a full registry refuses new services until instances leave") {
  FullWorld world;
  const Outcome refused = world.send(sized("new", 0));
  CHECK(refused.result == Result::limit_reached);
  CHECK(refused.limit == memory_limit_name);
  CHECK(world.node.counters().memory_refusals == 1);
  world.remove("bulk", 1);
  CHECK(world.add("new", 5) == 2);  // the second is its reserve
}

TEST_CASE("in a full registry, each service has a reserve that no other can take") {
  FullWorld world;
  CHECK(world.add("bulk", 100) == 20);
  CHECK(world.add("orders", 100) == 6);
  CHECK(world.add("single", 100) == 1);
}

TEST_CASE("rollouts in either order keep their room while another service grows") {
  FullWorld world;
  for (int round = 0; round < 20; ++round) {
    world.remove("orders", 20);
    world.add("bulk", 50);
    REQUIRE(world.add("orders", 20) == 20);
    REQUIRE(world.add("single", 1) == 1);
    world.add("bulk", 50);
    world.remove("single", 1);
  }
  CHECK(world.node.gauges().instances <= 150);
}

TEST_CASE("without any room, only replacements are accepted, and only for a while") {
  FullWorld world;
  world.node.reconfigure(with_room_for(0));
  CHECK(world.add("orders", 1) == 0);
  CHECK(world.send(PatchMetadata{world.live["orders"][0], {{"weight", "5"}}}).limit == memory_limit_name);
  world.remove("orders", 3);
  CHECK(world.add("bulk", 1) == 0);
  CHECK(world.send(sized("orders", 900, 36000)).limit == memory_limit_name);
  CHECK(world.send(sized("orders", 901, 4010)).result == Result::created);
  CHECK(world.add("orders", 5) == 2);
  world.remove("single", 1);
  world.pass(11min);
  CHECK(world.add("single", 1) == 0);
}

TEST_CASE("a live instance of a full registry can do everything but grow") {
  FullWorld world;
  const Key key = sized("orders", 1).key;
  CHECK(world.send(Renew{.key = key}).result == Result::unchanged);
  CHECK(world.send(sized("orders", 1)).result == Result::unchanged);
  CHECK(world.send(sized("orders", 1, 4100)).result == Result::ok);
  CHECK(world.send(sized("orders", 1, 5000)).limit == memory_limit_name);
  CHECK(world.send(PatchMetadata{key, {{"weight", "5"}}}).result == Result::ok);
  CHECK(world.send(PatchMetadata{key, {{"more", std::string(1000, 'x')}}}).limit == memory_limit_name);
  CHECK(world.send(drain(key.id)).result == Result::ok);
  CHECK(world.send(sized("orders", 1, 10)).result == Result::ok);
}

TEST_CASE("without any room, weights can be set until their own reserve is used up") {
  FullWorld world;
  Settings exhausted = with_room_for(0);
  exhausted.limits.memory.small_changes_bytes = 1000;
  world.node.reconfigure(exhausted);
  const auto is_disabled = [&](const Key& key) {
    return world.send(PatchMetadata{key, {{"weight", "0"}, {"enabled", "false"}}}).result == Result::ok;
  };
  CHECK(std::ranges::count_if(world.live["orders"], is_disabled) == 2);
}

TEST_CASE("a full registry does not keep an instance UP at an address that it has left") {
  FullWorld world;
  CHECK(world.send(sized("orders", 1, 6000, "10.0.0.2")).result == Result::ok);
  world.node.reconfigure(with_room_for(0));
  const bool has_moved = GENERATE(false, true);
  Register first = sized("orders", 2), larger = sized("orders", 2, 6000, has_moved ? "10.0.0.3" : "10.0.0.1");
  first.lease = larger.lease = {10, 30};
  first.dirty_ms = world.node.instance(first.key).entry->record.registration->dirty_ms + 1;
  larger.dirty_ms = *first.dirty_ms + 1;
  REQUIRE(world.send(first).result == Result::ok);
  for (const Status status : {Status::up, Status::down, Status::up}) {
    world.pass(8s);
    larger.reported = status;
    CHECK(world.send(Renew{.key = first.key, .dirty_ms = larger.dirty_ms}).result == Result::client_is_newer);
    CHECK(world.send(larger).limit == memory_limit_name);
    CHECK(world.node.instance(first.key).entry->visible == (has_moved ? Status::up : status));
  }
  world.pass(10s);
  CHECK((world.node.ended(first.key) != nullptr) == has_moved);
  CHECK(executed(world.send(larger).result) == has_moved);
}

TEST_CASE("patches count towards the size of the registry, and leave it with their instance") {
  World world;
  const Key key = world.send(sized("a", 0)).state.entry->key();
  world.send(PatchMetadata{key, {{"more", std::string(1000, 'x')}}});
  CHECK(world.node.gauges().instance_bytes > bytes_of_one() + 1000);
  world.send(Cancel{key});
  CHECK(world.node.gauges().instance_bytes == 0);
}

TEST_CASE("no write with ever new names makes the records outgrow their shares") {
  const auto write = GENERATE(from_range(writes_with_new_names()));
  const bool is_orphaned = GENERATE(false, true);
  Settings settings = with_room_for(10);
  MemoryLimits& limits = settings.limits.memory;
  limits.small_changes_bytes = limits.orphan_bytes = 10'000;
  World world(settings);
  constexpr int instances = 30;
  constexpr std::size_t small_drains_bytes = std::size_t{instances} * 1000;
  for (int number = 0; number < instances; ++number) world.send(sized("orders", number, 0));
  for (int number = 0; number < instances; ++number) {
    const Key key = sized("orders", number).key;
    if (is_orphaned) world.send(drain(key.id)), world.send(Cancel{key});
    for (int name = 0; name < 20; ++name) world.send(write(key, std::to_string(name)));
  }
  CHECK(world.node.gauges().instance_bytes < limits.rollout_bytes + limits.small_changes_bytes + small_drains_bytes);
  CHECK(world.node.gauges().orphan_bytes < 2 * limits.orphan_bytes);
  if (!is_orphaned) CHECK(executed(world.send(drain(sized("orders", instances - 1).key.id)).result));
}

const ExtensionFamily* family_of_extension(std::string_view name) {
  for (const auto* kind :
       {&family::patch_log, &family::check_definitions, &family::check_results, &family::late_check_removals,
        &family::ended_reasons, &family::ended_purposes, &family::wall_times})
    if (name.starts_with(kind->prefix)) return kind;
  return nullptr;
}

TEST_CASE("each extension that a write leaves is declared, counted, and within its bound") {
  World world;
  const Key key = world.send(sized("orders", 0)).state.entry->key();
  for (const auto& write : writes_with_new_names())
    for (int name = 0; name < 70; ++name) world.send(write(key, std::to_string(name)));
  const Record record = world.node.instance(key).entry->record;
  std::map<const ExtensionFamily*, std::size_t> counts;
  for (const auto& [name, entry] : *record.extensions)
    if (name != ledger_extension) ++counts[family_of_extension(name)];
  REQUIRE_FALSE(counts.contains(nullptr));
  for (const auto& [kind, count] : counts)
    CHECK(count <= kind->count_max + kind->per_patched_key * record.metadata_overrides->size());
  CHECK(world.node.gauges().instance_bytes > record.extensions->size() * sizeof(model::Extensions::value_type));
}

TEST_CASE("without room for its note, an undo is refused only if a missing peer may have the patch") {
  FullWorld world;
  const Key key = world.live["orders"][0];
  REQUIRE(world.send(PatchMetadata{key, {{"weight", "5"}}}).result == Result::ok);
  Settings exhausted = with_room_for(0);
  exhausted.peers = GENERATE(0U, 2U);
  world.node.reconfigure(exhausted);
  CHECK(executed(world.send(UndoMetadata{key, {"unknown"}}).result) == (exhausted.peers == 0));
  CHECK(world.send(UndoMetadata{key, {"weight"}}).result == Result::ok);
}

TEST_CASE("a crashed instance gives its room to one replacement of its service") {
  FullWorld world;
  const bool is_exhausted = GENERATE(false, true);
  Settings settings = with_room_for(is_exhausted ? 0 : 100);
  settings.limits.memory.crash_reserve_bytes = 10 * bytes_of_one();
  world.node.reconfigure(settings);
  for (const char* service : {"orders", "single"}) world.add(service, 100);
  for (int round = 0; round < 3; ++round) {
    world.crash("orders", 8);
    CHECK(world.add("single", 1) == 0);
    CHECK(world.add("orders", 100) == 8);
    world.remove("orders", 8);
    CHECK(world.add("orders", 1) == 0);
  }
  world.crash("orders", 20);
  CHECK(world.add("orders", 100) == (is_exhausted ? 10 : 20));
}

TEST_CASE("tombstones and their changes are dropped early when they take too much memory") {
  FullWorld world;
  const std::weak_ptr<const Entry> first = (world.remove("bulk", 1), world.node.ended(sized("bulk", 22).key));
  const std::uint64_t revision = world.node.revision();
  world.remove("bulk", 9);
  CHECK_FALSE(first.expired());
  world.remove("bulk", 30);
  CHECK(first.expired());
  CHECK(world.node.gauges().tombstones == 10);
  CHECK_FALSE(world.node.changes("bulk", revision));
  CHECK(world.node.delta()->entries.size() == 60 + 10);
}

TEST_CASE("cached lists can be freed while a snapshot is written") {
  FullWorld world;
  const Snapshot snapshot = world.node.snapshot();
  const std::weak_ptr<const void> cached =
      world.node.registry()->segments.front()->bodies.put(0, std::make_shared<const std::string>("a list"));
  REQUIRE_FALSE(cached.expired());
  world.node.drop_views();
  CHECK(cached.expired());
  CHECK(snapshot.live.size == 100);
}

TEST_CASE("a node restores more than it would accept, and all services can still roll out") {
  FullWorld before;
  const Key left = before.live["single"][0];
  const bool is_emptied = GENERATE(false, true);
  if (is_emptied) before.remove("single", 1);
  World world(with_room_for(70));
  for (const SegmentPtr& segment : before.node.registry()->segments)
    for (const EntryPtr& entry : segment->entries) world.node.restore({entry->key(), entry->record});
  if (is_emptied) world.node.restore({left, before.node.ended(left)->record});
  world.node.restored(before.node.known(), {});
  world.pass(1s);
  CHECK(world.node.gauges().instances == (is_emptied ? 99 : 100));
  CHECK(world.send(sized("new", 0)).limit == memory_limit_name);
  CHECK(world.send(sized("single", 0)).result == Result::created);
}

}  // namespace muster::core::test
