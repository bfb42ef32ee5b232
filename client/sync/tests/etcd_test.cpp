// Goal: etcd's layouts and messages are read and written as real programs do. Method: examples, valid and invalid.
#include <catch2/catch.hpp>

#include "client/sync/etcd/layouts.hpp"
#include "client/sync/etcd/messages.hpp"

namespace muster::sync::etcd {
namespace {

using namespace std::chrono_literals;
using namespace std::string_literals;

TEST_CASE("the path of an etcd URL is the prefix") {
  CHECK((*make_go_zero_layout("/a/b"))->roots() == std::vector{"/a/b/"s});
  CHECK((*make_go_zero_layout("/./a/b"))->roots() == std::vector{"a/b/"s});
  CHECK((*make_go_zero_layout(""))->roots() == std::vector{""s});
}

TEST_CASE("only keys with a service and a slash are instances") {
  const auto layout = *make_go_zero_layout("");
  for (const char* key : {"orders", "/registry/pods/a", ""}) CHECK_FALSE(layout->read(key, "a:1")->has_value());
  CHECK(**layout->read("Order.rpc/7/8", "[::1]:80") ==
        Entry{.service = "Order.rpc", .id = "7/8", .host = "::1", .port = 80});
  CHECK_FALSE(layout->read("orders/7", ":80"));
}

TEST_CASE("each etcd layout finds the mark in its copies") {
  const auto layout = *(GENERATE(true, false) ? make_endpoints_layout : make_go_zero_layout)("/services");
  Entry copy{.service = "Orders", .host = "fd00::1", .port = 80, .origin = "east"};
  copy.id = copy_id("east", copy);
  const auto records = *layout->write(copy);
  REQUIRE(records.size() == 1);
  CHECK(records[0].key == "/services/Orders/muster-sync.east.fd00::1:80");
  CHECK(**layout->read(records[0].key, records[0].value) == copy);
}

TEST_CASE("endpoints are read as Go reads them") {
  const auto layout = *make_endpoints_layout("");
  const auto metadata = [&](const std::string& text) {
    return (**layout->read("a/1", R"({"addr":"h:1","Metadata":)" + text + "}")).metadata;
  };
  using Metadata = std::map<std::string, std::string>;
  CHECK(metadata("null").empty());
  CHECK(metadata(R"("v1")") == Metadata{{"metadata", "v1"}});
  CHECK(metadata(R"({"weight":5,"zone":"a","tags":[1]})") == Metadata{{"weight", "5"}, {"zone", "a"}});
  CHECK(metadata(std::string(100'000, '[') + std::string(100'000, ']')).empty());
  CHECK_FALSE(layout->read("a/1", R"({"Op":1,"Addr":"h:1"})"));
  for (const char* value : {"", "h:1", "[]", "{}", R"({"Addr":1})", R"({"Addr":"h"})", R"({"Addr":"h:70000"})"})
    CHECK_FALSE(layout->read("a/1", value));
}

TEST_CASE("instances of other frameworks are obstacles, and settings and damaged copies are not") {
  const auto layout = *(GENERATE(true, false) ? make_endpoints_layout : make_go_zero_layout)("/s");
  for (const char* value : {R"({"network":"tcp","address":"h:1"})", R"({"id":"1","endpoints":["grpc://h:1"]})",
                            R"({"nodes":[{"address":"h:1"}]})", R"({"Host":"h","Port":1})", "http://h:1/x"}) {
    INFO(value);
    CHECK(layout->obstacle("/s/Orders/1", value).value_or(Obstacle()).service == "Orders");
    CHECK_FALSE(layout->obstacle("/s/Orders/muster-sync.east.h:1", value));
    CHECK(layout->read("/s/h:1", value).error().problem == above_services);
  }
  CHECK(layout->obstacle("/s/a/tcp@h:1", "group=a"));
  CHECK(layout->obstacle("/s/a/1", "h:1").has_value() != layout->obstacle("/s/a/1", R"({"Addr":"h:1"})").has_value());
  for (const char* value : {"", "on", "{damaged", R"({"timeout":5})"}) CHECK_FALSE(layout->obstacle("/s/a/x", value));
  CHECK_FALSE((*make_endpoints_layout("/s"))->obstacle("/s/a/h:1", R"({"Op":1,"Addr":"h:1"})"));
}

TEST_CASE("a range has all keys of its prefix") {
  CHECK(range_of("/a/").begin == "/a/");
  CHECK(range_of("/a/").end == "/a0");
  CHECK(range_of("a\xff").end == "b");
  CHECK(range_of("").begin == "\0"s);
  CHECK(range_of("").end == "\0"s);
}

TEST_CASE("an instance at another depth is refused with the path for it") {
  const auto error = [](const char* path, const char* key) {
    return (*make_go_zero_layout(path))->read(key, "a:1").error();
  };
  CHECK(error("", "prod/order.rpc/1").message.ends_with("is order.rpc, end the URL with /./prod"));
  CHECK(error("/s", "/s/a/b/c/grpc://h:1").message.ends_with("is c, end the URL with /s/a/b"));
  CHECK(error("/s", "/s/a/b/1").problem.empty());
  for (const char* key : {"/s/orders/1", "/s/orders/grpc://h:1"}) {
    CHECK(error("/s/orders", key).message.ends_with("is orders, end the URL with /s"));
    CHECK(error("/s/orders", key).problem == above_services);
  }
  const auto layout = *make_go_zero_layout("/s");
  for (const char* key : {"/s/a/h:1", "/s/a/http://h:1/x", "/s/a/h:1/x", "/s/a/10.0.0.1/80", "/s/a/x/"})
    CHECK((**layout->read(key, "a:1")).service == "a");
  CHECK_FALSE(layout->read("/s/setting", "on")->has_value());
}

TEST_CASE("a lease depends on the identity and on its length") {
  CHECK(lease_id("a", 30s) == 4618729346271510435);  // two releases must agree
  CHECK(lease_id("a", 30s) != lease_id("b", 30s));
  CHECK(lease_id("a", 30s) != lease_id("a", 31s));
}

TEST_CASE("a line of a watch has puts, empty values and deletions") {
  const Reply reply = read_reply(R"({"result":{"header":{"revision":"9"},"events":[
      {"kv":{"key":"YQ==","value":"YmM=","mod_revision":"7"}}, {"kv":{"key":"YWJj","mod_revision":"8"}},
      {"type":"DELETE","kv":{"key":"YQ==","mod_revision":"9"}}]}})")
                          .value_or(Reply());
  REQUIRE(reply.pairs.size() == 3);
  CHECK(reply.pairs[0].key == "a");
  CHECK(reply.pairs[0].value == "bc");
  CHECK(reply.pairs[1].value == "");
  CHECK_FALSE(reply.pairs[2].value);
  CHECK(reply.pairs[2].revision == 9);
}

TEST_CASE("errors are read from responses and from streams") {
  for (const char* text : {R"({"error":"x","message":"x","code":14})", R"({"error":{"grpc_code":14,"message":"x"}})",
                           R"({"error":{"code":14,"message":"x"}})"})
    CHECK(read_reply(text).value_or(Reply()).code == 14);
}

TEST_CASE("the response of another server is no empty list") {
  for (const char* text : {"", "{}", "[]", "<html>", R"({"header":{"revision":"x"}})", R"({"header":{},"kvs":[1]})",
                           R"({"header":{},"kvs":[{"key":"?"}]})"})
    CHECK_FALSE(read_reply(text));
}

}  // namespace
}  // namespace muster::sync::etcd
