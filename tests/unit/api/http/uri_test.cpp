// Goal: request targets are parsed as their clients intended, in the encoding of every language, and invalid ones are
// refused. Method: a table of targets with their segments and parameters.
#include <catch2/catch.hpp>

#include "server/api/http/uri.hpp"

namespace {

using muster::api::parse_target;
using Segments = std::vector<std::string_view>;

Segments segments_of(std::string_view target) {
  const auto parsed = parse_target(target);
  REQUIRE(parsed);
  return parsed->segments;
}

}  // namespace

TEST_CASE("superfluous slashes are ignored") {
  CHECK(segments_of("/eureka/apps") == Segments{"eureka", "apps"});
  CHECK(segments_of("//eureka//apps/") == Segments{"eureka", "apps"});
  CHECK(segments_of("/").empty());
  CHECK(segments_of("").empty());
  CHECK(segments_of("/a/./..") == Segments{"a", ".", ".."});
  CHECK(segments_of("/a%2Fb/%zz;x=1") == Segments{"a%2Fb", "%zz;x=1"});
  CHECK(parse_target("//a/b//?c=d")->path == "//a/b//");
}

TEST_CASE("bad escapes and bad text in a query are refused") {
  for (const char* target : {"/a?b=%", "/a?%ff=1", "/a?b=%0g", "/a?b=%00"}) {
    INFO(target);
    CHECK_FALSE(parse_target(target));
  }
}

TEST_CASE("query parameters keep their order, and the first value wins") {
  const auto parsed = parse_target("/m?a=1&a=2&e=&f&g=a%20b+c%26&h=x=y&&=z?w");
  REQUIRE(parsed);
  const std::vector<std::pair<std::string, std::string>> expected{{"a", "1"},      {"a", "2"},   {"e", ""},  {"f", ""},
                                                                  {"g", "a b c&"}, {"h", "x=y"}, {"", "z?w"}};
  CHECK(parsed->query == expected);
  CHECK(parsed->parameter("a") == std::string_view("1"));
  CHECK(parsed->parameter("f") == std::string_view(""));
  CHECK_FALSE(parsed->parameter("x"));
}

TEST_CASE("decoding an encoded text gives the text again") {
  std::string all;
  for (int c = 0; c < 256; ++c) all.push_back(static_cast<char>(c));
  CHECK(muster::api::percent_decode(muster::api::percent_encode(all)) == all);
  CHECK(muster::api::percent_encode("a:b/c~d") == "a%3Ab%2Fc~d");
}
