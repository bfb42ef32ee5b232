// Goal: the small readers that all programs share accept what people write, and refuse the rest with a reason.
// Method: tables of texts.
#include <array>
#include <string>

#include <catch2/catch.hpp>

#include "proto/model/base64.hpp"
#include "proto/model/duration.hpp"
#include "proto/model/percent.hpp"
#include "proto/model/url_parts.hpp"
#include "proto/v1/read_time.hpp"

namespace muster::model {

TEST_CASE("a URL is split although it lacks escapes") {
  const auto url = split_url("HTTPS://me:100%p@ss@[fe80::1%eth0]:8443/a b/{x}|[1]?q={y}@z#end").value();
  CHECK(url.scheme == "https");
  CHECK(url.user_info == "me:100%p@ss");
  CHECK(url.authority == "[fe80::1%eth0]:8443");
  CHECK(url.host == "fe80::1%eth0");
  CHECK(url.port == 8443);
  CHECK(url.rest == "/a b/{x}|[1]?q={y}@z");
  CHECK(split_url("http://my_host?q").value().host == "my_host");
  CHECK(split_url("https://[::1]").value().port == 443);
  CHECK(split_url("10.0.0.1:80/a://b").value().host == "10.0.0.1");
  CHECK(split_url("fe80::1:80").value().host == "fe80::1");
  CHECK(split_url("node").value().port == 0);
}

TEST_CASE("a URL whose port is unclear is refused with the cause") {
  const auto [text, cause] = GENERATE(table<std::string, std::string>({{"a:", "port is not"},
                                                                       {"http://a:0", "port is not"},
                                                                       {"[::1]:65536", "port is not"},
                                                                       {"[::1", "not closed"},
                                                                       {"[::1]80", "follow the bracket"},
                                                                       {"2001:db8::a", "needs brackets"}}));
  const auto url = split_url(text);
  REQUIRE_FALSE(url.has_value());
  CHECK_THAT(url.error(), Catch::Contains(cause));
}

TEST_CASE("escapes and Base64 give back every byte") {
  std::string bytes;
  for (int byte = 0; byte < 256; ++byte) {
    CHECK(percent_decode(percent_encode(bytes += static_cast<char>(byte))) == bytes);
    CHECK(from_base64(to_base64(bytes)) == bytes);
  }
  CHECK(percent_encode("a~ ä/") == "a~%20%C3%A4%2F");
  for (const char* wrong : {"%", "%4", "%4g", "%-1", "%+1"}) CHECK_FALSE(percent_decode(wrong));
  CHECK(to_base64("me:pw") == "bWU6cHc=");
  CHECK(from_base64("") == "");
  for (const char* wrong : {"=", "bWU6cHc", "b*U6"}) CHECK_FALSE(from_base64(wrong));
}

TEST_CASE("a duration has only the units that its reader names") {
  constexpr std::array<TimeUnit, 3> units{{{"ms", 1}, {"s", 1000}, {"m", 60'000}}};
  CHECK(parse_duration("1m1.5s2ms", units) == 61'502);
  CHECK(parse_duration("0", units) == 0);
  for (const char* wrong : {"", "5", "s", "1h", "-1s", "1s ", "1..5s"}) CHECK_FALSE(parse_duration(wrong, units));
}

TEST_CASE("a time has all the digits of RFC 3339") {
  CHECK(v1::read_rfc3339("2016-12-31T23:59:60Z") == 1'483'228'800'000);
  CHECK(v1::read_rfc3339("9999-12-31t23:59:59.9999999z") == 253'402'300'799'999);
  for (const char* wrong : {"26-11-24T09:00:00Z", "2026-1-24T09:00:00Z", "2026-02-29T09:00:00Z", "2026-11-24T09:00:61Z",
                            "2026-11-24T09:00:001Z", "2026-11-24T09:00:00+1:30", "2026-11-24T09:00:00+24:00"})
    CHECK_FALSE(v1::read_rfc3339(wrong));
}

}  // namespace muster::model
