// Goal: an error of the system at the start is never taken for damage. Method: each system call of a start fails in
// turn, once or from then on.
#include <cerrno>
#include <filesystem>
#include <set>
#include <string>

#include "server/store/damaged_files.hpp"
#include "server/store/data_directory.hpp"
#include "server/store/database.hpp"
#include "server/store/empty_mark.hpp"
#include "tests/unit/store/faults.hpp"
#include "tests/unit/store/store_support.hpp"

namespace muster::store::testing {
namespace {

/// The files of a node that was killed, with half of the rows in the WAL.
struct KilledDatabase {
  static constexpr std::size_t rows = 8;

  KilledDatabase() {
    const TemporaryDirectory running;
    for (const std::string half : {"first", "second"}) {
      Database database(running.path, /*is_damaged=*/false);
      REQUIRE_FALSE(database.put(
          rows / 2, [&](std::size_t at) { return Row{{half, std::to_string(at)}, std::string(3000, 'x')}; }));
      if (half == "second") std::filesystem::copy(running / "checked", directory / "checked");
    }
  }
  DatabaseReading read() {
    keys.clear();
    return read_database(directory.path, [this](const Row& row) { keys.insert(row.key); });
  }

  TemporaryDirectory directory;
  std::set<model::Key> keys;
};

}  // namespace

TEST_CASE_METHOD(KilledDatabase, "a database is read completely or not at all, whichever call fails") {
  const std::string call = GENERATE("pread64", "stat", "read");
  const int error = GENERATE(EIO, ESTALE);
  const bool lasts = GENERATE(false, true);
  for (int nth = 1;; ++nth) {
    CAPTURE(call, error, lasts, nth);
    Faults faults;
    lasts ? faults.fail_from(call, nth, error) : faults.fail(call, nth, error);
    const DatabaseReading reading = read();
    CHECK_FALSE(reading.damage);
    if (reading.inaccessible) {
      CHECK((lasts && call != "read"));  // only the count of the commits is read with that call
      CHECK_THAT(*reading.inaccessible, Catch::Contains(failure("", "read", error)) && Catch::Contains("`mv "));
    } else {
      CHECK(keys.size() == rows);
    }
    REQUIRE(faults.count(call) > 0);
    if (faults.count(call) < nth) break;
  }
  CHECK(unrecovered_files(directory.path).empty());
}

TEST_CASE_METHOD(KilledDatabase, "one failed read does not make the first write set the database aside") {
  for (int nth = 1;; ++nth) {
    Database database(directory.path, /*is_damaged=*/false);
    Faults faults;
    faults.fail("pread64", nth, EIO);
    database.put(1, [](std::size_t) { return Row{{"first", "0"}, "new"}; });
    CHECK_FALSE(database.take_damage());
    if (faults.count("pread64") < nth) break;
  }
  CHECK_FALSE(read().damage);
  CHECK(keys.size() == rows);
}

TEST_CASE_METHOD(KilledDatabase, "a node starts without a WAL that the operator has set aside, and reports the loss") {
  const std::string wal = database_files(directory.path).wal;
  std::filesystem::rename(wal, wal + ".unreadable");
  CHECK(read().damage);
  CHECK(keys.size() == rows / 2);
}

TEST_CASE("a node keeps its id through errors of reading") {
  const TemporaryDirectory directory;
  const auto start = [&] { return DataDirectory(directory.path).begin_boot(1000).node; };
  const std::uint64_t id = start();
  const int nth = GENERATE(1, 2);
  {
    Faults faults;
    faults.fail_from("read", nth, EIO);
    CHECK_THROWS_WITH(start(), Catch::Contains("cannot be read: Input/output error") && Catch::Contains("`mv "));
  }
  Faults faults;
  faults.fail("read", nth, EIO);
  CHECK(start() == id);
}

TEST_CASE("a mark of an empty start that cannot be read still counts") {
  const TemporaryDirectory directory;
  REQUIRE_FALSE(write_empty_mark(directory.path, EmptyMark{}));
  Faults faults;
  faults.fail_from("open", 1, ESTALE);
  CHECK(read_empty_mark(directory.path) == EmptyMark{.has_evidence = true});
}

TEST_CASE("a volume without locks is not blamed on another node") {
  const TemporaryDirectory directory;
  Faults faults;
  faults.fail_from("flock", 1, ENOLCK);
  CHECK_THROWS_WITH(DataDirectory(directory.path), Catch::Contains("lock: cannot be locked: No locks available"));
}

}  // namespace muster::store::testing
