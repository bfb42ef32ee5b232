// Goal: a web page of another site cannot make a browser write to this server, and no other client is blocked. Method:
// the test sends the headers of browsers, proxies and other clients to the check. The API behind the check always
// responds with 200.
#include <catch2/catch.hpp>

#include "server/api/access/request_filter.hpp"
#include "server/api/http/browser_check.hpp"
#include "tests/support/exchange.hpp"

namespace {

using namespace muster;

struct Api final : api::Handler {
  void handle(const api::Request&, api::Responder& responder) override { responder.respond({}); }
};

using Headers = std::vector<std::pair<std::string, std::string>>;

test::Answer answer(const std::string& method, const std::string& from, const Headers& headers) {
  const api::FilterSettings settings{{}, {api::origin_of_url("https://Registry.example.com/eureka/")}};
  Api api;
  api::Access access;
  api::RequestFilter filter(api, access, settings);
  test::Call call;
  call.method = method;
  call.headers = headers;
  call.caller_address = from;
  return test::send(filter, call);
}

const std::string outside = "192.0.2.10";

}  // namespace

TEST_CASE("a page of another site may not write") {
  const std::string method = GENERATE("POST", "PUT", "DELETE", "PATCH", "BREW");
  const Headers headers = GENERATE(values<Headers>({
      {{"Host", "muster:8761"}, {"Origin", "http://evil.example"}},
      {{"Host", "muster:8761"}, {"Origin", "http://muster"}},
      {{"Host", "muster:8761"}, {"Origin", "http://muster:80"}},
      {{"Host", "muster:8761"}, {"Origin", "null"}},
      {{"Host", "null"}, {"Origin", "null"}},
      {{"Host", "muster:8761"}, {"Origin", "chrome-extension://abc"}},
      {{"Origin", "http://evil.example"}},
      {{"Host", "muster:8761"}, {"Sec-Fetch-Site", "cross-site"}},
      {{"Host", "muster:8761"}, {"Sec-Fetch-Site", "same-site"}},
      {{"Host", "muster:8761"}, {"Origin", "http://muster:8761"}, {"Sec-Fetch-Site", "cross-site"}},
  }));
  const std::string from = GENERATE("192.0.2.10", "127.0.0.1");
  const test::Answer refused = answer(method, from, headers);
  CHECK(refused.status == 403);
  CHECK(refused.content_type == "application/problem+json");
  CHECK(refused.body.find("urn:muster:problem:foreign-origin") != std::string::npos);
}

TEST_CASE("a refusal names the setting that would allow the request") {
  const Headers headers = GENERATE(values<Headers>({{{"Host", "127.0.0.1"}, {"Origin", "https://console.example.com"}},
                                                    {{"Host", "evil.example"}, {"Origin", "http://evil.example"}},
                                                    {{"Host", "127.0.0.1"}, {"Sec-Fetch-Site", "cross-site"}}}));
  CHECK(answer("PUT", "127.0.0.1", headers).body.find("http.public_urls") != std::string::npos);
}

TEST_CASE("behind a proxy on loopback, a refusal names the origin to add") {
  const Headers headers{{"Host", "muster"}, {"Origin", "https://ops.example:8443"}, {"Sec-Fetch-Site", "same-origin"}};
  CHECK_THAT(answer("PUT", "127.0.0.1", headers).body,
             Catch::Contains("add https://ops.example:8443 to the setting http.public_urls"));
}

TEST_CASE("reads are not checked") {
  const std::string method = GENERATE("GET", "HEAD", "OPTIONS");
  CHECK(answer(method, "127.0.0.1", {{"Host", "a"}, {"Origin", "http://b"}, {"Sec-Fetch-Site", "cross-site"}}).status ==
        200);
}

TEST_CASE("a page of this node's own address may write") {
  const Headers headers = GENERATE(values<Headers>({
      {{"Host", "muster.example:8761"}, {"Origin", "http://muster.example:8761"}},
      {{"Host", "muster.example"}, {"Origin", "https://Muster.Example"}},
      {{"Host", "muster_upstream"}, {"Origin", "https://muster.example"}, {"Sec-Fetch-Site", "same-origin"}},
      {{"Host", "muster.example:8761"}, {"Sec-Fetch-Site", "none"}},
      {{"Host", "127.0.0.1:8761"}, {"Origin", "https://registry.example.com"}},
      {{"Host", "10.0.0.1:8761"}, {"Origin", "https://registry.example.com"}, {"Sec-Fetch-Site", "cross-site"}},
  }));
  CHECK(answer("POST", outside, headers).status == 200);
}

TEST_CASE("on loopback a browser must have asked for loopback, or for a public URL") {
  const std::string from = GENERATE("127.0.0.1", "127.0.0.9", "::1", "::ffff:127.0.0.1");
  const auto status = [&](const std::string& host) {
    return answer("PUT", from, {{"Host", host}, {"Origin", "http://" + host}}).status;
  };
  for (const char* host : {"localhost", "localhost:8761", "LOCALHOST:1", "localhost.", "muster.localhost:8761",
                           "127.0.0.1", "127.0.0.1:8761", "127.9.9.9:80", "[::1]", "[::1]:8761"}) {
    INFO(host);
    CHECK(status(host) == 200);
  }
  for (const char* host : {"evil.example:8761", "localhost.evil.example", "evillocalhost", "127.0.0.1.evil.example",
                           "10.0.0.1:8761", "[::2]:8761", "[", "[]", ""}) {
    INFO(host);
    CHECK(status(host) == 403);
  }
  CHECK(answer("PUT", from,
               {{"Host", "evil.example"}, {"Origin", "http://evil.example"}, {"Sec-Fetch-Site", "same-origin"}})
            .status == 403);
  CHECK(answer("PUT", from, {{"Host", "registry.example.com"}, {"Origin", "https://registry.example.com"}}).status ==
        200);
}

TEST_CASE("a client that is not a browser may use any name for a node") {
  const std::string from = GENERATE("127.0.0.1", "::1", "192.0.2.10");
  // The headers come from clients that use a container's name, a port mapping, nginx with an upstream, HTTP/1.0 without
  // Host, and Node's fetch.
  const Headers headers = GENERATE(values<Headers>({{{"Host", "muster-1:8761"}},
                                                    {{"Host", "host.docker.internal:18761"}},
                                                    {{"Host", "registry.example.com"}, {"X-Forwarded-For", "10.0.0.1"}},
                                                    {},
                                                    {{"Host", "muster"}, {"sec-fetch-mode", "cors"}}}));
  CHECK(answer("PUT", from, headers).status == 200);
}

TEST_CASE("the origin of a URL is what a browser sends") {
  using api::origin_of_url;
  CHECK(origin_of_url("https://Registry.Example.com") == "https://registry.example.com");
  CHECK(origin_of_url("https://registry.example.com:443/x?y") == "https://registry.example.com");
  CHECK(origin_of_url("http://registry.example.com:80") == "http://registry.example.com");
  CHECK(origin_of_url("http://registry.example.com:443/") == "http://registry.example.com:443");
  CHECK(origin_of_url("http://[::1]:8761/") == "http://[::1]:8761");
  for (const char* none : {"", "null", "registry.example.com", "ftp://registry", "http://", "https:///x"})
    CHECK(origin_of_url(none).empty());
}
