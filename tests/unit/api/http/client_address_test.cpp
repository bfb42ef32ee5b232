// Goal: behind a trusted proxy the server knows the client's address, and no client can forge one. Method: the test
// sends the headers of proxies, and checks which caller the API sees.
#include <catch2/catch.hpp>

#include "server/api/access/request_filter.hpp"
#include "tests/support/exchange.hpp"

namespace {

using namespace muster;

struct Api final : api::Handler {
  core::CallerPtr caller;
  void handle(const api::Request& request, api::Responder& responder) override {
    caller = request.caller;
    responder.respond({});
  }
};

using Headers = std::vector<std::pair<std::string, std::string>>;

/// The address that an API sees. Begins with "proxy " if the client's address is unknown.
std::string seen(api::Access& access, const std::string& from, const Headers& headers) {
  api::FilterSettings settings;
  for (const char* network : {"127.0.0.1", "10.1.0.0/16", "2001:db8:1::/48"})
    settings.trusted_proxies.push_back(model::parse_ip_network(network).value());
  Api api;
  api::RequestFilter filter(api, access, settings);
  test::Call call;
  call.method = "PUT";
  call.headers = headers;
  call.caller_address = from;
  test::send(filter, call);
  return (api.caller->behind_proxy ? "proxy " : "") + api.caller->address;
}

/// The same at a node that has had no request before.
std::string seen(const std::string& from, const Headers& headers) {
  api::Access access;
  return seen(access, from, headers);
}

}  // namespace

TEST_CASE("without a proxy the caller is the client") {
  CHECK(seen("192.0.2.10", {}) == "192.0.2.10");
  CHECK(seen("127.0.0.1", {{"Host", "a"}}) == "127.0.0.1");
  CHECK(seen("127.0.0.1", {{"X-Request-Id", "1"}, {"X-Forward", "a"}, {"Viaduct", "a"}}) == "127.0.0.1");
}

TEST_CASE("a trusted proxy names the client") {
  const auto [name, value, client] = GENERATE(table<std::string, std::string, std::string>({
      {"X-Forwarded-For", "192.0.2.7", "192.0.2.7"},
      {"x-forwarded-for", "192.0.2.7:4711", "192.0.2.7"},
      {"X-Forwarded-For", "2001:db8::7", "2001:db8::7"},
      {"X-Forwarded-For", "[2001:db8::7]:4711", "2001:db8::7"},
      {"X-Forwarded-For", "::ffff:192.0.2.7", "192.0.2.7"},
      // Clients can add false addresses only to the left of those that the proxies add.
      {"X-Forwarded-For", "198.51.100.1, 192.0.2.7", "192.0.2.7"},
      {"X-Forwarded-For", "nonsense,192.0.2.7 , 10.1.2.3,2001:db8:1::1", "192.0.2.7"},
      {"X-Forwarded-For", "192.0.2.7, , 10.1.2.3", "192.0.2.7"},
      // All addresses are proxies: the first of them sent the request.
      {"X-Forwarded-For", "10.1.2.3, 10.1.2.4", "10.1.2.3"},
      {"Forwarded", "for=192.0.2.7", "192.0.2.7"},
      {"Forwarded", "For=\"[2001:db8::7]:4711\"", "2001:db8::7"},
      {"Forwarded", "for=198.51.100.1, proto=https;for=192.0.2.7;by=10.1.2.3, for=\"10.1.2.3:80\"", "192.0.2.7"},
      {"Forwarded", "for=\"a,b;for=198.51.100.1\", for=192.0.2.7", "192.0.2.7"},
  }));
  INFO(name << ": " << value);
  CHECK(seen("10.1.0.1", {{name, value}}) == client);
  CHECK(seen("192.0.2.10", {{name, value}}) == "proxy 192.0.2.10");
}

TEST_CASE("several lines of a header are one list") {
  CHECK(seen("127.0.0.1", {{"X-Forwarded-For", "198.51.100.1"}, {"A", "b"}, {"X-Forwarded-For", "192.0.2.7"}}) ==
        "192.0.2.7");
  CHECK(seen("127.0.0.1", {{"X-Forwarded-For", "192.0.2.7"}, {"X-Forwarded-For", "10.1.0.1"}}) == "192.0.2.7");
}

TEST_CASE("if a proxy does not name its client, the client is unknown") {
  const Headers headers = GENERATE(values<Headers>({{{"X-Forwarded-For", ""}},
                                                    {{"X-Forwarded-For", "unknown"}},
                                                    {{"X-Forwarded-For", "192.0.2.7, unknown"}},
                                                    {{"X-Forwarded-For", "192.0.2.7, [, ]"}},
                                                    {{"Forwarded", "for=_hidden"}},
                                                    {{"Forwarded", "for=192.0.2.7, proto=https"}},
                                                    {{"X-Real-IP", "192.0.2.7"}},
                                                    {{"x-forwarded-proto", "http"}},
                                                    {{"X-Forwarded-Host", "registry"}},
                                                    {{"X-Envoy-Attempt-Count", "1"}},
                                                    {{"Via", "1.1 squid"}}}));
  CHECK(seen("127.0.0.1", headers) == "proxy 127.0.0.1");
}

TEST_CASE("a client cannot forge its address with a header that the proxy passes on unchanged") {
  CHECK(seen("127.0.0.1", {{"Forwarded", "for=198.51.100.1"}, {"X-Forwarded-For", "192.0.2.7"}}) == "proxy 127.0.0.1");
  CHECK(seen("127.0.0.1", {{"Forwarded", "for=192.0.2.7"}, {"X-Forwarded-For", "192.0.2.7"}}) == "192.0.2.7");
}

TEST_CASE("a client cannot hide behind a header that the proxy does not set") {
  const Headers both{{"Forwarded", "for=192.0.2.1"}, {"X-Forwarded-For", "192.0.2.2"}};
  api::Access access;
  seen(access, "10.1.0.1", {both[0]});
  seen(access, "10.1.0.2", {both[1]});
  CHECK(seen(access, "10.1.0.1", both) == "192.0.2.1");
  CHECK(seen(access, "10.1.0.2", both) == "192.0.2.2");
  CHECK(seen(access, "10.1.0.2", {{"Forwarded", "\""}, both[1]}) == "192.0.2.2");
  CHECK(seen(access, "10.1.0.3", both) == "proxy 10.1.0.3");
  seen(access, "10.1.0.1", {both[1]});  // two proxies at one address
  CHECK(seen(access, "10.1.0.1", both) == "proxy 10.1.0.1");
}

TEST_CASE("nothing that a client sends hides what the proxy appends") {
  const std::string sent = GENERATE("\"", "for=198.51.100.1;by=\"", "for=\"a\"", "\"\\", "[", ",", "10.1.0.9");
  INFO(sent);
  CHECK(seen("127.0.0.1", {{"X-Forwarded-For", sent + ", 192.0.2.7"}}) == "192.0.2.7");
  CHECK(seen("127.0.0.1", {{"Forwarded", sent + ", for=192.0.2.7"}}) == "192.0.2.7");
  CHECK(seen("127.0.0.1", {{"Forwarded", sent + ", for=\"[2001:db8::7]\";host=\"a\\\",for=::1\""}}) == "2001:db8::7");
}
