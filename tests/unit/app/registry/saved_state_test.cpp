#include <catch2/catch.hpp>

#include "proto/peer/decode.hpp"
#include "proto/peer/encode.hpp"
#include "server/app/registry/saved_state.hpp"
#include "server/store/snapshot_directory.hpp"
#include "tests/unit/proto/peer_samples.hpp"
#include "tests/unit/store/store_support.hpp"

// Goal: a snapshot keeps every record, and an unusable one costs only itself. Method: snapshots of a node, and files
// whose chunks the test writes.
namespace muster::app {
namespace {

constexpr core::WallMs saved_at_ms = 1'795'000'002'000;

std::unique_ptr<core::Node> node_restored_from(const std::deque<peer::KeyedRecord>& records) {
  auto node = std::make_unique<core::Node>(core::Settings{}, core::Now{std::chrono::seconds(1), saved_at_ms}, 1);
  node->restore_all(records);
  node->restored(test::a_vector(), {});
  return node;
}

peer::KeyedRecord record_with_id(const std::string& id) {
  return {{"orders", id}, test::registered_record().record};
}

std::vector<std::string> ids_in(const auto& records) {
  std::vector<std::string> ids(records.size());
  std::transform(records.begin(), records.end(), ids.begin(), [](const auto& item) { return item.key.id; });
  return ids;
}

}  // namespace

TEST_CASE("a snapshot keeps extensions and unusual keys") {
  peer::KeyedRecord extended = record_with_id("extended");
  extended.record.extensions = test::full_record().record.extensions;
  const auto node = node_restored_from({extended, record_with_id("odd\uffff"), record_with_id("plain")});
  const store::testing::TemporaryDirectory directory;
  store::SnapshotWriter file(directory.path);
  write_saved_state(node->snapshot(), file);
  const store::Problem problem = std::move(file).commit();
  REQUIRE_FALSE(problem);

  Log log("error");
  const SavedState saved = read_saved_state(directory.path, saved_at_ms, log);
  CHECK(saved.unusable == 0);
  CHECK(saved.records.size() == 3);  // the extensions are in their record again
  const auto again = node_restored_from(saved.records);
  CHECK(again->gauges().instances == 3);
  CHECK(again->content_root() == node->content_root());

  store::testing::Collected sink;
  store::read_snapshot(directory.path, sink);
  std::string kinds;
  for (const std::string& chunk : sink.chunks) kinds += chunk.front();
  REQUIRE(kinds == "KFRBUL");
  CHECK(ids_in(peer::decode_records(sink.chunks[2].substr(1)).records) ==
        store::testing::Names{"extended", "odd\uffff", "plain"});
}

TEST_CASE("unusable records of a snapshot are left out, and the file is kept") {
  peer::KeyedRecord removed = test::full_record();
  removed.key.id = "removed";
  const std::vector<peer::KeyedRecord> run{record_with_id("a"), record_with_id("bad\n"), removed};
  std::string cut_off = peer::encode_records(std::vector{record_with_id("b"), record_with_id("lost")});
  cut_off.pop_back();
  const std::string vector = peer::encode_vector({});
  const store::testing::TemporaryDirectory directory;
  REQUIRE_FALSE(store::testing::write_snapshot(
      directory.path,
      {"K" + vector, "F" + vector, "R" + peer::encode_records(run), "B" + peer::encode_removed_by(run), "R" + cut_off,
       "L" + peer::encode(peer::Repair{0, {record_with_id(""), record_with_id("c")}, {}}), "Lnonsense",
       "Za chunk of a later version"}));
  Log log("error");
  const SavedState saved = read_saved_state(directory.path, saved_at_ms, log);
  REQUIRE(ids_in(saved.records) == store::testing::Names{"a", "removed", "b", "c"});
  CHECK(saved.records[1].record.tombstone->evicted_by == "ops");
  CHECK(saved.unusable == 4);

  const std::string original = store::testing::content_of(store::generation_path(directory.path, 1));
  CHECK(read_saved_state(directory.path, saved_at_ms, log).records.size() == 4);
  for (int i = 0; i < 3; ++i) REQUIRE_FALSE(store::testing::write_snapshot(directory.path, {"K" + vector}));
  CHECK(store::testing::content_of(store::damaged_path(directory.path, 1)) == original);
}

}  // namespace muster::app
