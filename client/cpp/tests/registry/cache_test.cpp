// Goal: clients of all languages read and write the same cache files. Method: the cases that all languages run, and
// files in a folder of the test.
#include <sys/stat.h>

#include <catch2/catch.hpp>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <optional>

#include "client/cpp/src/registry/cache_file.hpp"
#include "client/cpp/src/registry/cache_place.hpp"
#include "client/cpp/tests/registry/cases.hpp"
#include "client/cpp/tests/registry/folder.hpp"

namespace muster::registry::testing {

namespace fs = std::filesystem;

namespace {

/// Sets an environment variable while it exists.
class Variable {
 public:
  Variable(const char* name, const std::string& value) : name_(name) {
    if (const char* before = std::getenv(name)) before_ = before;
    ::setenv(name, value.c_str(), 1);
  }
  ~Variable() { before_ ? ::setenv(name_, before_->c_str(), 1) : ::unsetenv(name_); }
  Variable(const Variable&) = delete;
  Variable& operator=(const Variable&) = delete;

 private:
  const char* name_;
  std::optional<std::string> before_;
};

}  // namespace

TEST_CASE("cache_names: the file of a service") {
  each_case("cache_names", [](const Case& one, double) {
    CHECK(cache_name(one.at("service").get<std::string>()) == one.at("file").get<std::string>());
  });
}

TEST_CASE("cache_places: the folder and the cluster of a client") {
  each_case("cache_places", [](const Case& one, double) {
    const Variable home("HOME", one.value("HOME", ""));
    const Variable caches("XDG_CACHE_HOME", one.value("XDG_CACHE_HOME", ""));
    const CachePlace place = cache_place({.nodes = one.at("nodes").get<std::vector<std::string>>(),
                                          .cache_dir = one.value("cache_dir", ""),
                                          .token = one.value("token", ""),
                                          .token_file = one.value("token_file", "")});
    CHECK((place.folder.empty() ? Case() : Case(place.folder + "/*" + place.suffix)) == one.at("files"));
  });
}

TEST_CASE("cache_contents: a file is valid or not") {
  each_case("cache_contents", [](const Case& one, double) {
    const auto document = unpacked(one.at("content").get<std::string>(), one.at("kind").get<std::string>());
    CHECK((document ? **document : Case()) == one.at("document"));
  });
}

TEST_CASE("cache_cleanup: a starting client removes old files of clients only") {
  each_case("cache_cleanup", [](const Case& one, double) {
    const Folder folder;
    const fs::path file = folder.path / one.at("file").get<std::string>();
    std::ofstream(file).close();
    fs::last_write_time(file, fs::file_time_type::clock::now() - std::chrono::seconds(one.at("age_s").get<int>()));
    clean_cache(folder.path.string());
    CHECK(fs::exists(file) != one.at("removed").get<bool>());
  });
}

TEST_CASE("a file that was written can be read, and no other file stays") {
  const Folder folder;
  const std::string inner = (folder.path / "new" / "folder").string();
  for (const char* document : {"{\"nodes\":[]}", "{\"nodes\":[\"http://a:1\"]}"}) {
    REQUIRE(write_cache_file(inner, "nodes.jsonl", "nodes", document));
    const auto read = read_cache_file(inner + "/nodes.jsonl", "nodes");
    REQUIRE(read);
    CHECK((*read)->dump() == document);
  }
  CHECK(std::distance(fs::directory_iterator(inner), fs::directory_iterator()) == 1);
  CHECK((fs::status(inner + "/nodes.jsonl").permissions() & fs::perms::all) ==
        (fs::perms::owner_read | fs::perms::owner_write));
}

TEST_CASE("a pipe in place of a file is an error, and nobody waits for it") {
  const Folder folder;
  const std::string path = (folder.path / "nodes.jsonl").string();
  REQUIRE(::mkfifo(path.c_str(), 0600) == 0);
  CHECK(!read_cache_file(path, "nodes"));
}

TEST_CASE("a folder that cannot be written is an error that says why") {
  const auto written = write_cache_file("/proc/muster", "nodes.jsonl", "nodes", "{}");
  REQUIRE(!written);
  CHECK(!written.error().message.empty());
}

}  // namespace muster::registry::testing
