// Goal: each form of a peer's address has one meaning, and mistakes are refused. Method: tables of texts.
#include "proto/model/peer_address.hpp"

#include <string>

#include <catch2/catch.hpp>

using muster::model::parse_peer_address;
using muster::model::PeerAddress;
using muster::model::PeerAddressError;

TEST_CASE("an address of a node may be written in several forms") {
  const auto parsed = [](const std::string& text) { return std::get<PeerAddress>(parse_peer_address(text)); };
  CHECK(parsed("http://10.0.0.2:8080") == PeerAddress{"10.0.0.2", 8080});
  CHECK(parsed("HTTP://node-b:8761/eureka/") == PeerAddress{"node-b", 8761});
  CHECK(parsed("http://node_b/eureka/apps?x") == PeerAddress{"node_b", 8761});
  CHECK(parsed("node-b:1") == PeerAddress{"node-b", 1});
  CHECK(parsed("node-b:080/a b@c:0") == PeerAddress{"node-b", 80});
  CHECK(parsed("node-b") == PeerAddress{"node-b", 8761});
  CHECK(parsed("[::1]:80") == PeerAddress{"::1", 80});
  CHECK(parsed("http://[fe80::1%eth0]/") == PeerAddress{"fe80::1%eth0", 8761});
  CHECK(parsed("https://a") == PeerAddress{"a", 8761});
  CHECK(parsed(std::string(253, 'a')).host.size() == 253);
}

TEST_CASE("a text that is not the address of a node is refused with a reason") {
  const std::string text = GENERATE(
      as<std::string>{}, "", " ", "http://", "ftp://a", "a:", "a:0", "a:65536", "a:1x", "a b", "[::1", "[::1]x",
      "user@a", "http://a\n", ":8761", "[a\"b]:1", "[a]", "a:1:2", "::1", "::1:8762", "http://2001:db8::2:8761",
      " https://a", "a?x", "http://ftp://a", "a:00", "a#x", "://a", "http://a/eureka/,ftp://b", std::string(254, 'a'));
  CAPTURE(text);
  const auto error = std::get<PeerAddressError>(parse_peer_address(text));
  CHECK_FALSE(std::string(error.reason).empty());
}

TEST_CASE("a list of addresses is split if all its parts are valid") {
  using List = std::vector<std::string>;
  using muster::model::split_peer_addresses;
  CHECK(split_peer_addresses("a,b:1, [::1]:2 ,") == List{"a", "b:1", "[::1]:2"});
  for (const char* between : {",", ", ", " ", ";", ",\r\n"})
    CHECK(split_peer_addresses(std::string("http://a/eureka/") + between + "http://b/eureka/") ==
          List{"http://a/eureka/", "http://b/eureka/"});
  for (const char* whole : {"a", "", ",", "a b", "a,b c", "http://a/,http://user:pass,word@b/"})
    CHECK(split_peer_addresses(whole) == List{whole});
}
