#pragma once

#include <catch2/catch.hpp>

#include <deque>
#include <set>

#include "server/api/http/counted_api.hpp"
#include "tests/support/strict_decoder.hpp"
#include "tests/unit/api/eureka/fixture.hpp"

// A registry whose instances are only replaced, so that no hash reveals a gap, and a reader with Spring's habits.
namespace muster::test {

inline constexpr const char* delta_path = "/eureka/apps/delta";

inline std::vector<StrictInstance> instances_in(const Answer& answer) {
  const auto format = answer.body.starts_with('<') ? eureka::Format::xml : eureka::Format::json;
  std::vector<StrictInstance> all;
  for (const StrictApplication& each : decode_list(answer.body, format, eureka::Shape::full).applications)
    all.insert(all.end(), each.instances.begin(), each.instances.end());
  return all;
}

/// Replaces one of its 20 instances each second, so the whole delta has 180 removed ones.
struct ChurningServer : EurekaServer {
  static constexpr std::size_t size = 20, whole_size = 200;

  ChurningServer() {
    set_short_deltas(true);
    counted.set_refusal_adapter(&api::eureka::EurekaApi::adapt_refusal);
    while (live.size() < size) add();
    pass(200);
  }
  void add() {
    Body body;
    body.id = live.emplace_back("i" + std::to_string(++added));
    body.lease = R"({"renewalIntervalInSecs":1200,"durationInSecs":3600})";
    REQUIRE(post(body).status == 204);
  }
  void replace() {
    REQUIRE(send("DELETE", "/eureka/apps/BILLING/" + live.front()).status == 200);
    live.pop_front();
    add();
  }
  void pass(int span_s) {
    for (int second = 0; second < span_s; ++second) {
      replace();
      registry.advance(std::chrono::seconds(1));
    }
  }
  void set_short_deltas(bool is_on) {
    api::eureka::Settings settings;
    settings.short_deltas = is_on;
    settings.repair_period = {};  // repairs would hide a missed change
    api.reconfigure(settings);
  }

  api::CountedApi counted{api};
  std::deque<std::string> live;
  int added = 0;
};

struct SpringReader {
  explicit SpringReader(ChurningServer& its_server) : server(its_server) {}

  std::unique_ptr<SentRequest> ask(const std::string& path) {
    Headers all = headers;
    if (!cookie.empty()) all.emplace_back("Cookie", "other=1; " + cookie);
    return std::make_unique<SentRequest>(server.counted, Call{"GET", path, "", all}, *connection,
                                         std::exchange(waited, {}));
  }
  /// Lets the time pass that the node takes for its response.
  Answer request(const std::string& path) {
    const auto sent = ask(path);
    for (int step = 0; step < 50 && sent->responses == 0; ++step)
      server.registry.advance(std::chrono::milliseconds(50));
    REQUIRE(sent->responses == 1);
    return sent->answer;
  }
  void keep_cookie(const Answer& answer) {
    const std::optional<std::string> given = answer.header("Set-Cookie");
    if (given && returns_cookies) cookie = given->substr(0, given->find(';'));
  }
  /// Returns how many instances the response had. The list must then be right.
  std::size_t fetch(const std::string& path = delta_path) {
    const std::size_t count = apply(path);
    REQUIRE(is_right());
    return count;
  }
  bool is_right() const { return ids == std::set(server.live.begin(), server.live.end()); }
  std::size_t apply(const std::string& path = delta_path) {
    last = request(path);
    REQUIRE(last.status == 200);
    keep_cookie(last);
    if (path != delta_path) ids.clear();
    const std::vector<StrictInstance> instances = instances_in(last);
    for (const StrictInstance& each : instances) {
      if (each.texts.at("actionType") == "DELETED")
        ids.erase(each.id);
      else
        ids.insert(each.id);
    }
    return instances.size();
  }
  bool gets_short_delta(int pause_s = 10) {
    server.pass(pause_s);
    return fetch() < ChurningServer::whole_size - 5;
  }
  void reconnect() { connection = std::make_shared<api::Connection>(); }

  ChurningServer& server;
  Headers headers = {{"User-Agent", "Apache-HttpClient/5.5.1 (Java/17.0.16)"}, {"Accept", "application/json"}};
  std::shared_ptr<api::Connection> connection = std::make_shared<api::Connection>();
  std::chrono::seconds waited{0};  ///< how long its next request has waited for the node
  bool returns_cookies = true;
  std::string cookie;
  std::set<std::string> ids;
  Answer last;
};

/// Its reader has just got a short delta.
struct FollowedServer : ChurningServer {
  FollowedServer() {
    reader.fetch("/eureka/apps/");
    REQUIRE(reader.gets_short_delta());
  }
  SpringReader reader{*this};
};

}  // namespace muster::test
