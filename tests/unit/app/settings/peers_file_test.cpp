// Goal: the files that list peers are accepted in the forms that people and programs write. Method: a table of texts.
#include <catch2/catch.hpp>

#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "server/app/settings/peers_file.hpp"
#include "server/app/settings/peers_file_watch.hpp"

using namespace muster::app;

TEST_CASE("a file of peers has one peer on each line") {
  const PeersFile read =
      parse_peers_file("# the nodes\nhttp://a:8761\n\n  b:1  \n\t# no more\nhttp://10.0.0.3:8761/eureka/\n[::1]:80");
  CHECK(read.peers == std::vector<std::string>{"http://a:8761", "b:1", "http://10.0.0.3:8761/eureka/", "[::1]:80"});
  CHECK(read.problems.empty());
  CHECK(parse_peers_file("").peers.empty());
}

TEST_CASE("a bad line in a file of peers does not affect the other lines") {
  CHECK(parse_peers_file("https://b", /*tls=*/false).peers.empty());
  CHECK(parse_peers_file("https://b", /*tls=*/true).peers.size() == 1);
  const PeersFile read = parse_peers_file("a\nftp://b\nc d\ne");
  CHECK(read.peers == std::vector<std::string>{"a", "e"});
  REQUIRE(read.problems.size() == 2);
  CHECK_THAT(read.problems[0], Catch::StartsWith("line 2: it must be a URL"));
  CHECK_THAT(read.problems[1], Catch::StartsWith("line 3: entry \"c d\" must be"));
}

TEST_CASE("the number of peers in a file is limited") {
  std::string text;
  for (int i = 0; i < 100; ++i) text += "node-" + std::to_string(i) + "\n";
  const PeersFile read = parse_peers_file(text);
  CHECK(read.peers.size() == 64);
  CHECK(read.problems == std::vector<std::string>{"line 65: more than 64 peers; the rest is ignored"});
}

TEST_CASE("a line in a file of peers may have a list and a comment") {
  const PeersFile read = parse_peers_file("http://a/eureka/,http://b/eureka/\nc:1, d # two more\n");
  CHECK(read.peers == std::vector<std::string>{"http://a/eureka/", "http://b/eureka/", "c:1", "d"});
  CHECK(read.problems.empty());
}

TEST_CASE("the problems of a file of peers show no password") {
  const PeersFile read = parse_peers_file(GENERATE("http://user:hunter2@a/", "user:hunter2@a", "http://user:hunter2",
                                                   "http://a/eureka/,http://user:hunter2@b/eureka/"));
  CHECK(read.peers.empty());
  REQUIRE(read.problems.size() == 1);
  CHECK(read.problems[0].find("hunter2") == std::string::npos);
}

TEST_CASE("a file of peers from any editor is read") {
  using namespace std::string_literals;
  const auto path = std::filesystem::temp_directory_path() / ("muster-saved-peers-" + std::to_string(::getpid()));
  boost::asio::io_context loop(1);
  Log log("error");
  PeersFileWatch watch(loop, log, false, [] {});
  std::ofstream(path) << GENERATE("\xef\xbb\xbf# the nodes\r\nx\r\ny\r\n"s, "x\ry\r"s, "\xff\xfex\0\r\0\n\0y\0"s);
  watch.set_path(path);
  CHECK(watch.peers() == std::vector<std::string>{"x", "y"});
  std::ofstream(path) << "x\0\n\0"s;
  CHECK_THAT(PeersFileWatch::problem_of(path), Catch::Contains("UTF-16"));
  std::filesystem::remove(path);
}

TEST_CASE("a file of peers settles when it is complete and stays the same") {
  const auto path = std::filesystem::temp_directory_path() / ("muster-peers-" + std::to_string(::getpid()));
  boost::asio::io_context loop(1);
  Log log("error");
  PeersFileWatch watch(loop, log, false, [] {});
  const auto settles = [&](const char* text) {
    std::ofstream(path) << text;
    for (unsigned i = 0; i <= PeersFileWatch::checks_to_settle; ++i) {
      watch.set_path(path);
      if (i < PeersFileWatch::checks_to_settle) CHECK_FALSE(watch.settled());
    }
    return watch.settled();
  };
  CHECK(settles("a:8761\nb:8761"));
  CHECK(settles("a:8761\nb:8761\n"));
  CHECK_FALSE(settles("a:8761\nb:87"));
  CHECK_FALSE(settles("a:87b:8761\nc:8761\n"));
  CHECK_FALSE(settles(""));
  CHECK(settles("a:8761\n"));
  std::filesystem::remove(path);
}
