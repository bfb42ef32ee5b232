// Goal: clients of all languages follow the same rules. Method: the cases that all languages run.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "client/cpp/src/registry/caller.hpp"
#include "client/cpp/src/registry/json.hpp"
#include "client/cpp/src/registry/membership.hpp"
#include "client/cpp/src/registry/names.hpp"
#include "client/cpp/tests/registry/cases.hpp"
#include "client/cpp/tests/registry/world.hpp"
#include "muster/list.hpp"

namespace muster::registry::testing {

namespace {

Case text_or_null(const Result<std::string>& text) {
  return text ? Case(*text) : Case();
}

Case text_or_null(const std::string& text) {
  return text.empty() ? Case() : Case(text);
}

Case port_or_null(int port) {
  return port == 0 ? Case() : Case(port);
}

std::string repeated(const std::string& text, int times) {
  std::string all;
  while (times-- > 0) all += text;
  return all;
}

Case fields_of(const Endpoint& endpoint) {
  return {{"id", endpoint.id},
          {"status", to_text(endpoint.status)},
          {"address", text_or_null(endpoint.address)},
          {"port", port_or_null(endpoint.port)},
          {"secure_port", port_or_null(endpoint.secure_port)},
          {"zone", text_or_null(endpoint.zone)},
          {"weight", endpoint.weight},
          {"lease_ms", endpoint.lease.count()}};
}

std::shared_ptr<const Listed> instance_named(const std::string& id, const std::string& registered_at = "") {
  auto made = std::make_shared<Listed>();
  made->endpoint.id = id;
  made->registered_at = registered_at;
  return made;
}

Instances instances_named(const Case& ids) {
  Instances made;
  for (const std::string id : ids) made[id] = instance_named(id);
  return made;
}

}  // namespace

TEST_CASE("node_urls: URLs of nodes are valid or not") {
  each_case("node_urls", [](const Case& one, double) {
    CHECK(text_or_null(node_url(one.at("url").get<std::string>())) == one.at("node"));
  });
}

TEST_CASE("a document with too many levels is not read") {
  const auto nested = [](int levels) { return repeated("[", levels) + "\"[\\\"[\"" + repeated("]", levels); };
  CHECK(parse_json(nested(1100)));
  CHECK(!parse_json(nested(1101)));
  CHECK(!parse_json(nested(100'000)));
}

TEST_CASE("names: names of services and ids of instances are valid or not") {
  each_case("names", [](const Case& one, double) {
    const int times = one.value("times", 1);
    if (one.contains("service")) {
      CHECK(text_or_null(service_key(repeated(one.at("service"), times))) == one.at("key"));
    } else {
      const std::string id = repeated(one.at("instance"), times);
      CHECK((check_instance_id(id) ? Case(id) : Case()) == one.at("key"));
    }
  });
}

TEST_CASE("responses: a response is a success, a problem, or a failure of the node") {
  each_case("responses", [](const Case& one, double) {
    const auto reply = classify("node", response(one.at("status"), one.at("body")), one.value("if_none_match", false));
    const std::string result = !reply ? "failure" : reply->status >= 400 ? "problem" : "success";
    CHECK(result == one.at("result").get<std::string>());
    CHECK((reply ? reply->problem : "") == one.value("kind", ""));
  });
}

TEST_CASE("retry_after: a node that sends this header gets no requests for a time") {
  each_case("retry_after", [](const Case& one, double random) {
    Settings settings = two_nodes();
    settings.nodes.pop_back();
    World world(settings, [&](const HttpRequest&) {
      HttpResponse answer = response(one.at("status"), "");
      answer.retry_after = one.at("retry_after");
      return answer;
    });
    world.random = random;
    Question question;
    question.path = "/";
    Stop stop;
    CHECK(!world.run(world.engine.caller.ask(question, stop)));
    const int delay = one.at("delay_ms");
    CHECK(world.engine.nodes.must_wait("http://a:1") == (delay > 0));
    CHECK(world.engine.nodes.show().quarantined.at("http://a:1").count() == (delay > 0 ? delay : 500));
  });
}

TEST_CASE("the client reports once that no node responds") {
  World world(two_nodes(), [](const HttpRequest&) { return response(0, ""); });
  Question question;
  question.path = "/";
  Stop stop;
  for (int times = 0; times < 2; ++times) CHECK(!world.run(world.engine.caller.ask(question, stop)));
  REQUIRE(world.log.size() == 1);
  CHECK_THAT(world.log[0], Catch::Contains("http://a:1, http://b:1"));
}

TEST_CASE("the log says when no node responds any more, and when one does again, but at most three times a minute") {
  int status = 204;
  World world(two_nodes(), [&](const HttpRequest&) { return response(status, ""); });
  Question question;
  question.path = "/";
  Stop stop;
  const auto ask = [&](int answer) {
    world.now += std::chrono::seconds(5);
    status = answer;
    CHECK(static_cast<bool>(world.run(world.engine.caller.ask(question, stop))) == (answer != 0));
  };
  for (const int answer : {204, 0, 0, 204, 0, 204, 0, 204, 0, 204, 0, 0}) ask(answer);
  CHECK(world.log.size() == 6);
  for (const int answer : {0, 0, 0}) ask(answer);
  REQUIRE(world.log.size() == 7);
  CHECK_THAT(world.log[0], Catch::Contains("no node responded"));
  CHECK(world.log[1] == "http://a:1 responds, after 10 s without a response of any node");
  CHECK_THAT(world.log[6], Catch::Contains("no node responded"));
}

TEST_CASE("instances: lists have the same fields in all languages") {
  each_case("instances", [](const Case& one, double) {
    const auto found = read_instances(one.at("document"));
    const Case& wanted = one.at("endpoints");
    REQUIRE(static_cast<bool>(found) == wanted.is_array());
    if (!found) return;
    REQUIRE(found->size() == wanted.size());
    std::size_t at = 0;
    for (const auto& [id, instance] : *found) {
      const Case fields = fields_of(instance->endpoint);
      for (const auto& [name, value] : wanted[at++].items()) CHECK(fields.at(name) == value);
    }
  });
}

TEST_CASE("suspicious_responses: a response that lacks many instances is suspicious") {
  each_case("suspicious_responses", [](const Case& one, double) {
    std::map<std::string, Duration> preserved;
    for (const std::string id : one.value("preserved", Case::array())) preserved[id] = Duration(0);
    const Membership members(instances_named(one.at("list")), preserved, one.value("outdated", false));
    Instances response = instances_named(one.at("response"));
    for (const std::string id : one.value("anew", Case::array())) response[id] = instance_named(id, "later");
    CHECK(members.suspicious(response) == one.at("suspicious"));
  });
}

}  // namespace muster::registry::testing
