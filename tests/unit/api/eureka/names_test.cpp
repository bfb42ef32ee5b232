// Goal: if a name or id is accepted at registration, every later request finds the instance, however the client encodes
// the path. Names that no path can contain are refused at registration. Method: many unusual names, some of them random
// mixes of characters with a meaning in paths, in each encoding that clients use.
#include <catch2/catch.hpp>

#include <map>
#include <random>
#include <set>

#include "fixture.hpp"
#include "proto/model/escape.hpp"
#include "server/api/http/uri.hpp"

namespace {

using namespace muster;

using Encode = std::string (*)(std::string_view);

std::string encoded(std::string_view text) {
  return api::percent_encode(text);
}

std::string encoded_twice(std::string_view text) {
  return api::percent_encode(api::percent_encode(text));
}

/// Encodes like Python's urllib.quote.
std::string encoded_but_for_slashes(std::string_view text) {
  std::string out = api::percent_encode(text);
  for (auto at = out.find("%2F"); at != std::string::npos; at = out.find("%2F", at)) out.replace(at, 3, "/");
  return out;
}

/// Encodes like .NET's WebUtility.UrlEncode.
std::string encoded_as_a_form(std::string_view text) {
  std::string out = api::percent_encode(text);
  for (auto at = out.find("%20"); at != std::string::npos; at = out.find("%20", at)) out.replace(at, 3, "+");
  return out;
}

std::string as_it_is(std::string_view text) {
  return std::string(text);
}

constexpr std::pair<const char*, Encode> encodings[] = {{"encoded", encoded},
                                                        {"encoded twice", encoded_twice},
                                                        {"slashes left", encoded_but_for_slashes},
                                                        {"as a form", encoded_as_a_form},
                                                        {"as it is", as_it_is}};

/// Whether the path would end within the name, at '?' or '#', because the client does not encode it.
bool is_cut_off(Encode encode, std::string_view text) {
  return encode == as_it_is && text.find_first_of("?#") != std::string_view::npos;
}

std::string quoted(std::string_view text) {
  std::string out;
  model::append_json_escaped(out, text);
  return out;
}

test::Answer register_instance(test::EurekaServer& server, const std::string& path_app, std::string_view app,
                               std::string_view id) {
  test::Body body;
  body.app = quoted(app);
  body.id = quoted(id);
  return server.send("POST", "/eureka/apps/" + path_app, {{"Content-Type", "application/json"}}, body.json());
}

/// Sends every kind of later request for a registered instance.
void check_reachable(test::EurekaServer& server, const std::string& app, const std::string& id) {
  const std::string path = "/eureka/apps/" + app + "/" + id;
  CHECK(server.send("PUT", path + "?status=UP").status == 200);
  CHECK(server.get(path).status == 200);
  CHECK(server.get("/eureka/instances/" + id).status == 200);
  CHECK(server.send("PUT", path + "/status?value=OUT_OF_SERVICE").status == 200);
  CHECK(server.get(path).body.find(R"("status":"OUT_OF_SERVICE")") != std::string::npos);
  CHECK(server.send("DELETE", path + "/status").status == 200);
  CHECK(server.send("PUT", path + "/metadata?k=v").status == 200);
  CHECK(server.send("DELETE", path).status == 200);
  CHECK(server.get(path).status == 404);
  CHECK(server.get(path).body.empty());
}

std::set<std::string> odd_ids() {
  std::set<std::string> ids = {"http://n1:80/app/",
                               "http:/n1",
                               "C:\\svc\\n1",
                               "n1:\u7528\u6237:80",
                               "100%",
                               "%41",
                               "a%2Fb",
                               "a%252Fb",
                               "a b",
                               "a+b",
                               "a;x=1",
                               "a;b/c",
                               "/a",
                               "a//b/",
                               "status",
                               "metadata",
                               "a/status/b",
                               "a?b#c",
                               "a&b=c",
                               "[::1]:80",
                               "\"<&>\"",
                               " ",
                               "\u00e9\U0001F600",
                               "a/status",
                               ".",
                               "..",
                               "a/../b",
                               "x/metadata",
                               "/",
                               "\uffff",
                               "a\nb"};
  const std::string_view parts[] = {"a", "b", "/", "\\", "%",      "41", "2F", "+",
                                    ";", ":", ".", " ",  "\u7528", "?",  "#",  "&"};
  std::mt19937 random(7);
  for (int i = 0; i < 400; ++i) {
    std::string id;
    for (auto left = 1 + random() % 7; left > 0; --left) id.append(parts[random() % std::size(parts)]);
    ids.insert(std::move(id));
  }
  return ids;
}

}  // namespace

TEST_CASE("an instance that was accepted is reachable however its id is written") {
  test::EurekaServer server;
  std::map<Encode, int> accepted;
  int refused = 0;
  for (const std::string& id : odd_ids()) {
    int service = 0;
    for (const auto& [name, encode] : encodings) {
      const std::string app = "orders" + std::to_string(++service);
      if (is_cut_off(encode, id)) continue;
      INFO(name << ": " << id);
      const test::Answer answer = register_instance(server, app, app, id);
      if (answer.status == 204) {
        check_reachable(server, app, encode(id));
        ++accepted[encode];
      } else {
        CHECK(answer.status == 400);
        CHECK(answer.body.find("instance.instanceId") != std::string::npos);
        ++refused;
      }
    }
  }
  for (const auto& [name, encode] : encodings) CHECK(accepted[encode] > 200);
  CHECK(refused > 20);
}

TEST_CASE("when a path can mean two ids, the correctly escaped one counts") {
  test::EurekaServer server;
  REQUIRE(register_instance(server, "a", "a", "x/y").status == 204);
  REQUIRE(register_instance(server, "a", "a", "x%2Fy").status == 204);
  REQUIRE(register_instance(server, "a", "a", "x").status == 204);
  REQUIRE(register_instance(server, "a", "a", "x;y").status == 204);
  CHECK(server.get("/eureka/apps/a/x%2Fy").body.find(R"("instanceId":"x/y")") != std::string::npos);
  CHECK(server.get("/eureka/apps/a/x;y").body.find(R"("instanceId":"x;y")") != std::string::npos);
  CHECK(server.get("/eureka/apps/a/x;z=1").body.find(R"("instanceId":"x")") != std::string::npos);
  CHECK(server.get("/eureka/apps/a/x%252Fy").body.find(R"("instanceId":"x%2Fy")") != std::string::npos);
}

TEST_CASE("a service is reachable under its name in any case, however it is written") {
  const std::pair<const char*, const char*> names[] = {{"\u7528\u6237\u4e2d\u5fc3", "\u7528\u6237\u4e2d\u5fc3"},
                                                       {"gr\u00f6\u00dfe", "GR\u00d6SSE"},
                                                       {"a b", "A B"},
                                                       {"a+b", "A+B"},
                                                       {"a%b", "A%B"},
                                                       {"a?b", "A?B"},
                                                       {"apps", "APPS"},
                                                       {"v2", "V2"},
                                                       {"a;b", "A;B"}};
  for (const auto& [name, shown] : names) {
    for (const auto& [way, encode] : encodings) {
      if (encode == as_it_is && std::string_view(name).find_first_of("?%") != std::string_view::npos) continue;
      INFO(way << ": " << name);
      test::EurekaServer server;
      REQUIRE(register_instance(server, encode(name), name, "i").status == 204);
      CHECK(server.get("/eureka/apps/" + encode(shown)).body.find(R"("name":")" + std::string(shown)) !=
            std::string::npos);
      check_reachable(server, encode(shown), "i");
    }
  }
}

TEST_CASE("a service name that no path can contain is refused, and the error names the field") {
  for (const char* name : {"a/b", "a\\b", ".", "..", "a\nb"}) {
    INFO(name);
    test::EurekaServer server;
    const test::Answer answer = register_instance(server, encoded(name), name, "i");
    CHECK(answer.status == 400);
    CHECK(answer.body.find("instance.app") != std::string::npos);
  }
}

TEST_CASE("a VIP address is found however it is written") {
  for (const auto& [name, encode] : encodings) {
    INFO(name);
    test::EurekaServer server;
    test::Body body;
    body.vip = "http://\u7528\u6237/a b";
    REQUIRE(server.post(body).status == 204);
    CHECK(server.get("/eureka/vips/" + encode(body.vip)).body.find("n1.example") != std::string::npos);
    CHECK(server.get("/eureka/svips/" + encode("s" + body.vip)).body.find("n1.example") != std::string::npos);
    CHECK(server.get("/eureka/vips/other").status == 200);
  }
}
