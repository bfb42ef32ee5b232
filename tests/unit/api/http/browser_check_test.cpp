// Goal: a web page of another site cannot make a browser use this server, and no other client is blocked. Method:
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
  const api::FilterSettings settings{
      {}, {api::origin_of_url("https://Registry.example.com/eureka/")}, {"registry.example.com", "muster.example"}};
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
const std::string firefox = "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0";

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

TEST_CASE("behind a proxy, a refusal names the origin to add") {
  const Headers headers{{"Host", "muster"}, {"Origin", "http://ops.example:8080"}};
  CHECK_THAT(answer("PUT", "127.0.0.1", headers).body,
             Catch::Contains("add http://ops.example:8080 to the setting http.public_urls"));
}

TEST_CASE("the origin of a read is not checked") {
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

TEST_CASE("a browser must call the node by an address, a private name or a name of its own") {
  const std::string from = GENERATE("127.0.0.1", "::1", "192.0.2.10");
  const std::string method = GENERATE("GET", "HEAD", "PUT");
  const auto status = [&](const std::string& host) {
    Headers headers{{"Host", host}, {"User-Agent", firefox}};
    if (method == "PUT") headers.emplace_back("Origin", "http://" + host);
    return answer(method, from, headers).status;
  };
  for (const char* host : {"localhost", "LOCALHOST:1", "localhost.", "muster.localhost:8761", "127.0.0.1:8761",
                           "[::1]:8761", "10.0.0.1:8761", "muster-1:8761", "muster.shop.svc", "host.docker.internal",
                           "muster.shop.svc.cluster.local.:8761", "Registry.example.com.:8761"}) {
    INFO(host);
    CHECK(status(host) == 200);
  }
  for (const char* host : {"evil.example:8761", "localhost.evil.example", "evil.notlocal", "127.0.0.1.evil.example",
                           "a.registry.example.com", "ai.", "[", "[]", ""}) {
    INFO(host);
    CHECK(status(host) == 403);
  }
}

TEST_CASE("a page does not pass for a program by the headers that it can set") {
  Headers headers = GENERATE(values<Headers>({{{"Accept-Language", "*"}, {"Accept-Encoding", "gzip, deflate"}},
                                              {{"accept-language", ""}, {"Accept-Encoding", "identity"}},
                                              {{"Sec-Fetch-Site", "same-origin"}}}));
  headers.append_range(Headers{{"Host", "evil.example"}, {"User-Agent", "node"}});
  CHECK(answer("GET", outside, headers).status == 403);
}

TEST_CASE("a program that resembles a browser may use any name") {
  Headers headers = GENERATE(values<Headers>(
      {{{"User-Agent", "Mozilla/5.0 (Windows NT 10.0; Microsoft Windows 10.0.22631; en-US) PowerShell/7.4.6"}},
       {{"accept-language", "*"}, {"sec-fetch-mode", "cors"}, {"accept-encoding", "gzip, deflate"}},
       {{"accept-language", "*"}, {"user-agent", "Deno/2.1.4"}, {"accept-encoding", "gzip,br"}}}));
  headers.emplace_back("Host", "any.example");
  CHECK(answer("GET", outside, headers).status == 200);
}

TEST_CASE("a browser may use any name that HTTPS has verified at a proxy") {
  Headers headers{{"Host", "ops.example"}, {"User-Agent", firefox}, {"X-Forwarded-For", "10.0.0.1"}};
  CHECK(answer("GET", outside, headers).status == 403);
  headers.emplace_back("Sec-Fetch-Site", "same-origin");
  CHECK(answer("GET", outside, headers).status == 200);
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
