// Goal: the database hides no failure of the disk, and trusts nothing that such a failure has left.
// Method: system calls fail under the real SQLite.
#include "server/store/database.hpp"

#include <fcntl.h>

#include <cerrno>

#include "server/store/data_directory.hpp"
#include "tests/unit/store/faults.hpp"
#include "tests/unit/store/store_support.hpp"

namespace muster::store::testing {
namespace {

struct FreshDatabase {
  Problem put(const std::string& id, std::size_t bytes = 10) {
    return database.put(1, [&](std::size_t) { return Row{{"db", id}, std::string(bytes, 'x')}; });
  }
  void fail_to_put(const std::string& id) {
    Faults faults;
    faults.fail_data_syncs_from(1, EIO);
    REQUIRE(put(id));
  }

  TemporaryDirectory directory;
  const DatabaseFiles files = database_files(directory.path);
  Database database{directory.path, /*is_damaged=*/false};
};

}  // namespace

TEST_CASE_METHOD(FreshDatabase, "database: no commit is appended to a WAL whose sync has failed") {
  REQUIRE_FALSE(put("first-row"));
  fail_to_put("unsynced-row");
  REQUIRE(content_of(files.wal).find("unsynced-row") != std::string::npos);
  REQUIRE_FALSE(put("unsynced-row"));
  CHECK(content_of(files.database).find("unsynced-row") != std::string::npos);
  CHECK_FALSE(database.take_damage());
}

TEST_CASE_METHOD(FreshDatabase, "database: it stays locked when a reload checks the directory") {
  REQUIRE_FALSE(put("first"));
  CHECK(DataDirectory::problem_of(directory.path).empty());
  const FileDescriptor file(::open(files.database.c_str(), O_RDONLY | O_CLOEXEC));
  struct flock lock{};
  lock.l_type = F_RDLCK;
  REQUIRE(::fcntl(file.get(), F_OFD_GETLK, &lock) == 0);  // unlike F_GETLK, it sees the locks of this process
  CHECK(lock.l_type == F_WRLCK);
}

TEST_CASE_METHOD(FreshDatabase, "database: a volume that fails for a while has not removed it") {
  if (GENERATE(false, true)) REQUIRE_FALSE(put("first"));
  {
    Faults faults;
    faults.fail_from("stat", 1, ESTALE);
    CHECK(put("second"));
  }
  CHECK_FALSE(put("second"));
  CHECK_FALSE(database.take_damage());
}

TEST_CASE_METHOD(FreshDatabase, "database: a damaged header that forbids writes does not stop them for good") {
  REQUIRE_FALSE(Database(directory.path, /*is_damaged=*/false).put(0, {}));
  std::string content = content_of(files.database);
  content.at(18) = 3;
  put_file(files.database, content);
  CHECK(put("first"));
  CHECK(database.take_damage());
  CHECK_FALSE(put("first"));
}

TEST_CASE_METHOD(FreshDatabase, "database: a failed checkpoint is reported") {
  REQUIRE_FALSE(put("first"));
  {
    Faults faults;
    faults.fail_data_syncs_from(2, EIO);  // the first is that of the commit
    CHECK_THAT(put("large", 5'000'000).value_or(""), Catch::Contains("cannot be written"));
  }
  CHECK_FALSE(put("later"));
}

TEST_CASE_METHOD(FreshDatabase, "database: files that are removed during a failure count as damage") {
  REQUIRE_FALSE(put("first"));
  fail_to_put("second");
  std::filesystem::remove(files.wal);
  if (GENERATE(false, true)) std::filesystem::remove_all(directory / "checked");
  CHECK_THAT(put("second").value_or(""), Catch::Contains("has lost writes"));
  CHECK(database.take_damage());
  CHECK_FALSE(put("second"));
}

TEST_CASE_METHOD(FreshDatabase, "database: the name of the count is synced before the first commit") {
  std::filesystem::create_directory(directory / "checked");
  Faults faults;
  faults.fail("fsync", 2, EIO);  // the first is that of its content
  CHECK_THAT(put("first").value_or(""), Catch::Contains("checked: cannot be written"));
  CHECK_FALSE(put("first"));
}

}  // namespace muster::store::testing
