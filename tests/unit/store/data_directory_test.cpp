// Goal: after a restart a node has the same id and a later boot number. Two processes never run as the same node at
// once. Method: real directories, and system calls that fail.
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "server/store/data_directory.hpp"
#include "tests/unit/store/faults.hpp"
#include "tests/unit/store/store_support.hpp"

using namespace muster::store;
using namespace muster::store::testing;

namespace {

muster::model::Origin boot(const std::string& path, muster::core::WallMs wall_ms) {
  DataDirectory directory(path);
  return directory.begin_boot(wall_ms);
}

}  // namespace

TEST_CASE("a restart keeps the id and raises the boot number, even if the clock was set back") {
  const TemporaryDirectory temporary;
  const std::string path = temporary / "made/when/missing";
  const auto first = boot(path, 1000);
  const auto second = boot(path, 2000);
  const auto third = boot(path, 500);
  CHECK(first.node != 0);
  CHECK(first.boot == 1000);
  CHECK(second.node == first.node);
  CHECK(second.boot == 2000);
  CHECK(third.node == first.node);
  CHECK(third.boot == 2001);
}

TEST_CASE("two processes cannot share a directory") {
  const TemporaryDirectory temporary;
  const DataDirectory first(temporary / "d");
  CHECK_THROWS_WITH(DataDirectory(temporary / "d"), Catch::Contains("another musterd uses it"));
}

TEST_CASE("a directory of another user is refused with the right reason") {
  const TemporaryDirectory temporary;
  const std::string path = temporary / "d";
  std::filesystem::create_directory(path);
  const auto everyone_reads = std::filesystem::perms(0555);
  for (const std::string& each : {path, std::filesystem::path(path).parent_path().string()})
    std::filesystem::permissions(each, everyone_reads);
  const uid_t user = ::geteuid();
  constexpr uid_t nobody = 65534;
  if (user == 0) REQUIRE(::seteuid(nobody) == 0);  // permissions do not apply to root
  CHECK_THROWS_WITH(DataDirectory(path), Catch::Contains("/lock: cannot be written: Permission denied"));
  if (user == 0) REQUIRE(::seteuid(user) == 0);
  std::filesystem::permissions(std::filesystem::path(path).parent_path(), std::filesystem::perms(0755));
}

TEST_CASE("leftovers of interrupted writes are removed") {
  const TemporaryDirectory temporary;
  const std::string path = temporary / "d";
  boot(path, 1000);
  std::ofstream(path + "/snapshot.new") << "half";
  std::ofstream(path + "/boot.new") << "";
  boot(path, 1000);
  CHECK_FALSE(std::filesystem::exists(path + "/snapshot.new"));
  CHECK_FALSE(std::filesystem::exists(path + "/boot.new"));
}

TEST_CASE("a full disk does not keep a node from starting again") {
  const TemporaryDirectory temporary;
  const std::string path = temporary / "d";
  const auto first = boot(path, 1000);
  std::filesystem::create_directories(path + "/boot.new/in-the-way");
  const auto second = boot(path, 2000);
  CHECK(second.node == first.node);
  CHECK(second.boot == 2000);
  CHECK(boot(path, 500).boot == 2001);
  // It needs more bytes than the old boot number.
  CHECK_THROWS_WITH(boot(path, 10'000), Catch::Contains("/boot.new: cannot be written"));
}

TEST_CASE("the boot number is written in place if a step up to the rename fails") {
  const TemporaryDirectory temporary;
  const auto first = boot(temporary.path, 1000);
  const std::string call = GENERATE("write", "fsync", "rename");
  CAPTURE(call);
  DataDirectory directory(temporary.path);
  muster::model::Origin second;
  {
    Faults faults;
    faults.fail(call, 1, ENOSPC);
    second = directory.begin_boot(2000);
  }
  CHECK(second.node == first.node);
  CHECK(content_of(temporary / "boot") == "2000\n");
}

TEST_CASE("a node does not start if its directory cannot be synced, unless the file system never can") {
  const TemporaryDirectory temporary;
  boot(temporary.path, 1000);
  DataDirectory directory(temporary.path);
  const auto problem_with = [&](int error) -> std::string {
    Faults faults;
    faults.fail("fsync", 2, error);  // the first is that of the file
    try {
      directory.begin_boot(2000);
    } catch (const std::runtime_error& refusal) {
      return refusal.what();
    }
    return {};
  };
  CHECK(problem_with(EIO) == "data_dir: " + temporary.path +
                                 ": cannot be written: Input/output error; check the disk, or give another directory");
  CHECK(problem_with(EINVAL).empty());
}

TEST_CASE("a damaged identity is set aside, and the node starts with a new id") {
  const TemporaryDirectory temporary;
  const std::string path = temporary / "d";
  const auto first = boot(path, 1000);
  const std::string name = GENERATE("node-id", "boot");
  const std::string damage = GENERATE(as<std::string>{}, "", std::string(17, '\0'), "12 monkeys", "\xff\xfe", "0\n");
  CAPTURE(name, damage);
  std::ofstream(path + "/" + name, std::ios::binary) << damage;
  DataDirectory directory(path);
  const auto second = directory.begin_boot(900);
  CHECK(second.node != first.node);
  CHECK(second.boot == 900);
  REQUIRE(directory.warnings().size() == 2);
  CHECK_THAT(directory.warnings()[0], Catch::Contains(path + "/" + name + " is damaged"));
  CHECK_THAT(directory.warnings()[1], Catch::Contains("starts with a new id"));
  CHECK(std::filesystem::exists(path + "/" + name + ".damaged"));
}

TEST_CASE("an old boot number is not used again if the newer one is lost") {
  const TemporaryDirectory temporary;
  const std::string path = temporary / "d";
  const auto first = boot(path, 1000);
  std::filesystem::remove(path + "/boot");
  CHECK(boot(path, 1000).node != first.node);
  std::ofstream(path + "/boot") << "18446744073709551615\n";  // no boot can have a greater number
  const auto third = boot(path, 1000);
  CHECK(third.boot == 1000);
  CHECK(boot(path, 1000).node == third.node);
}

TEST_CASE("a directory in place of a small file is set aside, also a second time") {
  const TemporaryDirectory temporary;
  const std::string path = temporary / "d";
  for (int time = 0; time < 2; ++time) {
    for (const char* name : {"/node-id", "/boot", "/clock", "/lock"}) {
      std::filesystem::remove(path + name);
      std::filesystem::create_directories(path + name + "/inside");
    }
    CHECK(boot(path, 1000).boot == 1000);
    CHECK(std::filesystem::exists(path + "/clock.damaged/inside"));
    CHECK(boot(path, 1000).boot == 1001);
  }
}

TEST_CASE("the error names the directory that cannot be created") {
  CHECK_THROWS_WITH(DataDirectory("/proc/nowhere/d"), Catch::Contains("data_dir: /proc/nowhere/d: cannot be created"));
}

TEST_CASE("without a directory every start is a new node") {
  CHECK(passing_identity(1000).node != passing_identity(1000).node);
  CHECK(passing_identity(1000).boot == 1000);
  CHECK(muster::model::node_name(0xabc) == "0000000000000abc");
}
