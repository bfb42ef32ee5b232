// Goal: after a start without data, only readers with a list of an earlier life wait for their deltas.
// Method: readers with chosen addresses and connections read from a real core.
#include <catch2/catch.hpp>

#include "tests/unit/api/eureka/list_keeper.hpp"

namespace muster::test {
namespace {

struct EmptyServer : EurekaServer {
  EmptyServer() : EurekaServer({}, NodeRegistry::default_settings(), /*has_data=*/false) {}
  bool refuses(ListKeeper reader) { return reader.request(*this, "delta").status == 503; }
  ListKeeper with_list(ListKeeper reader) {
    REQUIRE(reader.fetch(*this, ""));
    return reader;
  }
};

ListKeeper netflix_at(const char* address) {
  return ListKeeper("netflix", address);
}

}  // namespace

TEST_CASE_METHOD(EmptyServer, "a reader of an earlier life waits for 40 s, also if an instance has registered first") {
  if (GENERATE(false, true)) post({});
  CHECK(refuses(netflix_at("10.1.0.1")));
  registry.advance(std::chrono::seconds(39));
  CHECK(refuses(netflix_at("10.1.0.1")));
  registry.advance(std::chrono::seconds(2));
  CHECK_FALSE(refuses(netflix_at("10.1.0.1")));
}

TEST_CASE_METHOD(EmptyServer, "no reader of a new registry waits") {
  with_list(netflix_at("10.1.0.1"));
  CHECK_FALSE(refuses(netflix_at("10.1.0.1")));
  CHECK_FALSE(refuses(ListKeeper("curl", "127.0.0.1")));
  post({});
  with_list(netflix_at("10.1.0.1"));
  CHECK_FALSE(refuses(netflix_at("10.1.0.2")));  // the same reader, through another balancer
}

TEST_CASE_METHOD(EmptyServer, "a new reader gets deltas while earlier ones wait, but frees none at its address") {
  CHECK(refuses(netflix_at("10.1.0.1")));
  with_list(netflix_at("10.1.0.1"));
  CHECK(refuses(netflix_at("10.1.0.1")));

  with_list(netflix_at("10.1.0.2"));
  CHECK_FALSE(refuses(netflix_at("10.1.0.2")));

  const ListKeeper connected = with_list(netflix_at("10.1.0.3"));
  CHECK_FALSE(refuses(connected));
  CHECK(refuses(netflix_at("10.1.0.3")));

  const ListKeeper earlier("spring", "10.1.0.4");
  const ListKeeper on_same_connection = with_list(earlier);
  CHECK(refuses(earlier));
  CHECK_FALSE(refuses(on_same_connection));
}

TEST_CASE_METHOD(EmptyServer, "a proxy on the node's host is no reason to serve a partial list") {
  SECTION("it adds no header") {
    CHECK(refuses(ListKeeper(GENERATE("spring", "netflix", "python", "js", "steeltoe"), "127.0.0.1")));
  }
  SECTION("it adds one") {
    ListKeeper reader("nameless", "127.0.0.1");
    reader.habits.headers.emplace_back(GENERATE("X-Forwarded-For", "X-Real-IP", "Via"), "10.1.0.1");
    post({});
    CHECK(refuses(reader));
  }
}

}  // namespace muster::test
