// Goal: registrations are accepted or refused with the status codes and texts that Eureka clients know. Method: bodies
// and media types that were recorded from clients and a real server.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "fixture.hpp"
#include "server/api/http/content.hpp"
#include "tests/support/strict_decoder.hpp"

namespace {

using namespace muster;

const test::Headers as_json = {{"Content-Type", "application/json"}, {"Accept", "application/json"}};

std::string xml_body() {
  return "<instance><instanceId>x1</instanceId><hostName>h</hostName><app>BILLING</app><ipAddr>10.0.0.7</ipAddr>"
         "<dataCenterInfo><name>MyOwn</name></dataCenterInfo></instance>";
}

test::Answer post(test::EurekaServer& server, std::string body, test::Headers headers = as_json) {
  return server.send("POST", "/eureka/apps/billing", std::move(headers), std::move(body));
}

/// The reason for a refusal. The body and the header must give the same one.
std::string reason(const test::Answer& answer) {
  CHECK(answer.status == 400);
  CHECK(answer.content_type == "application/json");
  const std::string text = nlohmann::json::parse(answer.body).at("error");
  CHECK(answer.header("X-Muster-Error") == text);
  return text;
}

/// A registration that has only these fields.
std::string only(const std::string& fields) {
  return R"({"instance":{)" + fields + "}}";
}

}  // namespace

TEST_CASE("a registration gets 204 without a body, in JSON and XML, plain and compressed") {
  test::EurekaServer server;
  const std::string json = test::Body{}.json();
  for (const char* type : {"application/json", "application/json;charset=UTF-8", "application/json; charset=utf-8",
                           "application/json;charset=ISO-8859-1", "APPLICATION/JSON"}) {
    INFO(type);
    const auto answer = post(server, json, {{"Content-Type", type}});
    CHECK(answer.status == 204);
    CHECK(answer.body.empty());
  }
  CHECK(post(server, json, {}).status == 204);
  CHECK(post(server, xml_body(), {}).status == 204);
  CHECK(post(server, xml_body(), {{"Content-Type", "application/xml"}}).status == 204);
  CHECK(post(server, xml_body(), {{"Content-Type", "*/*"}}).status == 204);
  CHECK(post(server, api::gzip(json), {{"Content-Type", "application/json"}, {"Content-Encoding", "gzip"}}).status ==
        204);
  CHECK(post(server, json, {{"Content-Type", "application/json"}, {"Content-Encoding", "gzip"}}).status == 204);
  CHECK(server.registry.node().gauges().instances == 2);
}

TEST_CASE("an XML declaration of ISO-8859-1 is respected") {
  test::EurekaServer server;
  std::string body = xml_body();
  body.replace(body.find("</instance>"), 0, "<metadata><k>\xe4</k></metadata>");
  CHECK(post(server, body, {{"Content-Type", "application/xml;charset=ISO-8859-1"}}).status == 204);
  const auto read = server.get("/eureka/apps/billing/x1");
  CHECK(test::decode_instance(read.body, api::eureka::Format::json).metadata.at("k") == "\xc3\xa4");
}

TEST_CASE("the first character of a registration determines its format, not the Content-Type") {
  test::EurekaServer server;
  for (const char* type :
       {"application/json;charset=UTF-16", "application/json;charset=bogus", "application/json; charset=\"utf-8\"",
        "application/vnd.x+json", "text/json", "text/plain;charset=UTF-8", "text/xml", "application/xml",
        "application/x-www-form-urlencoded", "*/*", "garbage", ""}) {
    INFO(type);
    CHECK(post(server, test::Body{}.json(), {{"Content-Type", type}}).status == 204);
    CHECK(post(server, xml_body(), {{"Content-Type", type}}).status == 204);
  }
  CHECK(server.registry.node().gauges().instances == 2);
}

TEST_CASE("an unknown encoding is refused, unless the body is plain text") {
  test::EurekaServer server;
  for (const char* body : {"\x1b\x03", ""}) CHECK(post(server, body, {{"Content-Encoding", "br"}}).status == 415);
  CHECK(server.registry.node().gauges().instances == 0);
  CHECK(post(server, test::Body{}.json(), {{"Content-Encoding", "UTF-8"}}).status == 204);
  CHECK(post(server, xml_body(), {{"Content-Encoding", "br"}}).status == 204);
}

TEST_CASE("missing fields are named in the order and the words of the real server") {
  test::EurekaServer server;
  const std::string id = R"("instanceId":"v1",)";
  const std::string host = R"("hostName":"h",)";
  const std::string ip = R"("ipAddr":"10.0.0.1",)";
  const std::string app = R"("app":"BILLING",)";
  const std::string center =
      R"("dataCenterInfo":{"@class":"com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo","name":"MyOwn"})";
  const auto text = [&](const std::string& fields) { return reason(post(server, only(fields))); };
  CHECK(text(app + center) == "Missing instanceId; send instance.instanceId");
  CHECK(text(id + app + center) == "Missing hostname; send instance.hostName");
  CHECK(text(id + R"("hostName":"",)" + app + center) == "Missing hostname; send instance.hostName");
  CHECK(text(id + host + app + center) == "Missing ip address; send instance.ipAddr");
  CHECK(text(id + host + ip + R"("app":"",)" + center) == "Missing appName; send instance.app");
  CHECK(text(id + host + ip + R"("app":"other",)" + center) ==
        "Mismatched appName, expecting BILLING but was OTHER; send the same name in the path and in instance.app");
  CHECK(text(id + host + ip + R"("app":"BILLING")") == "Missing dataCenterInfo; send instance.dataCenterInfo");
  CHECK(text(id + host + ip + app +
             R"("dataCenterInfo":{"@class":"com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo"})") ==
        "Missing dataCenterInfo Name; send instance.dataCenterInfo.name");
  CHECK(post(server, only(host + ip + app + center)).status == 204);
}

TEST_CASE("the error for a body that cannot be read has the words of the real server, and the reason") {
  test::EurekaServer server;
  for (const char* body : {"", "  ", "null", "true", "1", "\"x\"", "[]", "{broken", "{'instance':{}}", "/* c */{}",
                           R"({"instance":[]})", R"({"instance":null})", R"({"instance":"x"})"}) {
    INFO(body);
    CHECK(reason(post(server, body)).starts_with("cannot parse request body: "));
  }
  CHECK(reason(post(server, only(R"("app":"BILLING","port":{"$":"eighty"})"))) ==
        "cannot parse request body: instance.port.$ is not a port; send a whole number from 0 to 65535");
}

TEST_CASE("errors are JSON, except for clients that accept only XML") {
  test::EurekaServer server;
  const auto answer = [&](test::Headers headers) {
    headers.emplace_back("Content-Type", "application/json");
    return post(server, R"({"instance":{"app":"BILLING","port":"<"}})", std::move(headers));
  };
  for (const char* accept : {"", "*/*", "application/json", "application/xml, application/json;q=0.1"}) {
    INFO(accept);
    CHECK(reason(answer({{"Accept", accept}})).find("instance.port.$") != std::string::npos);
  }
  const auto xml = answer({{"Accept", "application/xml"}});
  CHECK(xml.status == 400);
  CHECK(xml.content_type == "application/xml");
  CHECK(xml.body.starts_with("<error><message>cannot parse request body: instance.port.$ "));
}

TEST_CASE("the reason for a refusal is short, even if the client sent a long text") {
  test::EurekaServer server;
  test::Body body;
  body.app = std::string(3000, 'a') + "\u7528";
  CHECK(reason(post(server, body.json())).size() <= 500);
}

TEST_CASE("a field over a limit is refused with its Eureka name") {
  api::eureka::Settings settings;
  settings.body_bytes_max = 20'000;
  test::EurekaServer server(settings);
  test::Body body;
  body.vip = std::string(3000, 'v');
  CHECK(reason(post(server, body.json())) == "instance.vipAddress is 3000 bytes long; at most 2048 are allowed");
  body = {};
  body.metadata = R"({"owner":")" + std::string(5000, 'o') + R"("})";
  CHECK(reason(post(server, body.json())) == "instance.metadata.owner is 5000 bytes long; at most 4096 are allowed");
  CHECK(post(server, std::string(20'001, ' ')).status == 413);
  CHECK(post(server, api::gzip(std::string(20'001, ' ')),
             {{"Content-Type", "application/json"}, {"Content-Encoding", "gzip"}})
            .status == 413);
}

TEST_CASE("a full registry names the limit that was reached") {
  core::Settings settings = test::NodeRegistry::default_settings();
  settings.limits.instances = 1;
  test::NodeRegistry registry(settings);
  test::InlineBackground background;
  api::Access access;
  core::SendAway send_away;
  api::eureka::EurekaApi api(registry, background, access, send_away, {}, [] { return api::eureka::Replicas{}; });
  test::Call call;
  call.method = "POST";
  call.target = "/eureka/apps/BILLING";
  call.headers = as_json;
  call.body = test::Body{}.json();
  CHECK(test::send(api, call).status == 204);
  CHECK(test::send(api, call).status == 204);
  test::Body second;
  second.id = "other";
  call.body = second.json();
  const auto answer = test::send(api, call);
  CHECK(answer.status == 503);
  CHECK(answer.header("X-Muster-Limit"));
  CHECK(answer.body.find(*answer.header("X-Muster-Limit")) != std::string::npos);
}

TEST_CASE("an older registration within a minute is ignored, but gets the same response as a new one") {
  test::EurekaServer server;
  test::Body newer;
  newer.dirty = "1760000000010";
  newer.status = "DOWN";
  REQUIRE(server.post(newer).status == 204);
  CHECK(server.post({}).status == 204);
  const auto read = server.get("/eureka/apps/BILLING/n1.example:billing:9000");
  CHECK(test::decode_instance(read.body, api::eureka::Format::json).texts.at("status") == "DOWN");
}

TEST_CASE("an override may come with the registration") {
  test::EurekaServer server;
  std::string body = test::Body{}.json();
  body.replace(body.find(R"("overriddenStatus":"UNKNOWN")"), 28, R"("overriddenstatus":"OUT_OF_SERVICE")");
  REQUIRE(post(server, body).status == 204);
  const auto read = server.get("/eureka/apps/BILLING/n1.example:billing:9000");
  CHECK(test::decode_instance(read.body, api::eureka::Format::json).texts.at("status") == "OUT_OF_SERVICE");
}
