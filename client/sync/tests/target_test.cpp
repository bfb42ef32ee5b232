// Goal: a URL is read or refused with a reason, and gives its link a name of its own. Method: a table of URLs.
#include "client/sync/program/target.hpp"

#include <catch2/catch.hpp>

#include "client/sync/program/link_name.hpp"

namespace muster::sync::test {
namespace {

Result<Target> url_of(std::string_view text) {
  return read_url(text, {{"etcd", 2379, nullptr, {}}});
}

}  // namespace

TEST_CASE("a URL has several servers and a path") {
  const auto target = url_of("etcd://a,10.0.0.1:1,[::1]/my%20services/");
  REQUIRE(target);
  REQUIRE(target->servers.size() == 3);
  CHECK(target->servers[1].port == 1);
  CHECK(target->servers[2].host == "::1");
  CHECK(target->servers[2].port == 2379);
  CHECK(target->path == "/my services");
}

TEST_CASE("a wrong URL is refused, without its password") {
  const std::string url = GENERATE("etcd", "http://a", "etcd://", "etcd://a,/x", "etcd://a:0", "etcd://a:65536",
                                   "etcd://::1", "etcd://a/%4", "etcd://a/%00", "etcd://a/x?y", "etcd://u:sec/ret@a");
  const auto target = url_of(url);
  INFO(url);
  REQUIRE_FALSE(target);
  CHECK(target.error().message.find("sec") == std::string::npos);
}

TEST_CASE("the default name of a link depends on servers, path and layout, but not on the order of servers") {
  const auto name = [](const std::string& url, const char* layout = "l") {
    return default_link_name(*url_of(url), layout);
  };
  CHECK(name("etcd://a,b/Shop").starts_with("etcd-shop-"));
  CHECK(name("etcd://a,b/Shop") == name("etcd://b:2379,a/Shop/"));
  for (const char* url : {"etcd://a,c/Shop", "etcd://a,b/shop"}) CHECK(name(url) != name("etcd://a,b/Shop"));
  CHECK(name("etcd://localhost/x") == name("etcd://127.0.0.1/x"));
  CHECK(name("etcd://a") != name("etcd://a", "m"));
  CHECK(is_link_name(name("etcd://a/größe" + std::string(99, 'x'))));
}

}  // namespace muster::sync::test
