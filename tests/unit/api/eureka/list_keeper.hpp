#pragma once

#include <catch2/catch.hpp>

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "server/api/access/request_filter.hpp"
#include "tests/support/strict_decoder.hpp"
#include "tests/unit/api/eureka/fixture.hpp"

namespace muster::test {

/// How a client of the Eureka API sends its reads.
struct ReadingHabits {
  Headers headers;
  bool returns_cookies = false;
  bool keeps_connection = true;
  bool checks_hash = true;
};

inline ReadingHabits habits_of(const std::string& client) {
  const auto named = [](const char* name) { return Headers{{"User-Agent", name}, {"Accept", "application/json"}}; };
  const std::map<std::string, ReadingHabits> all{
      {"spring", {named("Apache-HttpClient/5.5.1 (Java/17.0.16)"), true}},
      {"netflix", {named("Java-EurekaClient/v2.0.5")}},
      {"jersey", {named("Jersey/4.0.2 (HttpUrlConnection 17.0.15)"), false, false}},
      {"steeltoe", {named("Steeltoe/4.0.0"), true, false}},
      {"python", {{{"Accept-Encoding", "gzip, deflate"}, {"Connection", "close"}}, false, false}},
      {"js", {{{"Accept-Encoding", "gzip, deflate"}, {"Accept", "application/json"}}, false, false, false}},
      {"nameless", {json_accept}},
      {"curl", {named("curl/8.5.0"), false, false}}};
  return all.at(client);
}

/// Keeps a list as Eureka's clients do: it applies deltas, and fetches the full list if the hash differs.
struct ListKeeper {
  explicit ListKeeper(const std::string& client, std::string its_address = "10.1.0.1")
      : habits(habits_of(client)), address(std::move(its_address)) {}

  /// Returns whether it has got the instance `kept`, which tests leave unchanged, so that only a repair has it.
  bool poll(EurekaServer& server) {
    got_kept = false;
    if (!statuses.empty() && (!fetch(server, "delta") || !habits.checks_hash || hash() == last.hash)) return got_kept;
    full_lists += fetch(server, "") ? 1 : 0;
    return got_kept;
  }
  Answer request(EurekaServer& server, const std::string& path) {
    if (!habits.keeps_connection) reconnect();
    Headers headers = habits.headers;
    if (!cookie.empty()) headers.emplace_back("Cookie", cookie);
    const api::FilterSettings settings;
    api::RequestFilter filter(server.api, server.access, settings);
    return send(filter, {"GET", "/eureka/apps/" + path, "", headers, address}, *connection);
  }
  bool fetch(EurekaServer& server, const std::string& path) {
    const Answer answer = request(server, path);
    if (answer.status != 200) return false;
    if (const auto given = answer.header("Set-Cookie"); given && habits.returns_cookies)
      cookie = given->substr(0, given->find(';'));
    const std::string body = answer.header("Content-Encoding") ? gunzip(answer.body) : answer.body;
    last = decode_list(body, body.starts_with('<') ? eureka::Format::xml : eureka::Format::json, eureka::Shape::full);
    if (path.empty()) statuses.clear();
    for (const StrictApplication& application : last.applications)
      for (const StrictInstance& each : application.instances) {
        got_kept = got_kept || each.id == "kept";
        statuses[each.id] = each.texts.at("status");
        if (each.texts.at("actionType") == "DELETED") statuses.erase(each.id);
      }
    return true;
  }
  std::string hash() const {
    std::map<std::string, int> counts;
    for (const auto& [id, status] : statuses) ++counts[status];
    std::string out;
    for (const auto& [status, count] : counts) out += status + "_" + std::to_string(count) + "_";
    return out;
  }
  void reconnect() { connection = std::make_shared<api::Connection>(); }

  ReadingHabits habits;
  std::string address;
  std::shared_ptr<api::Connection> connection = std::make_shared<api::Connection>();
  std::string cookie;
  std::map<std::string, std::string> statuses;  ///< by id
  StrictList last;
  int full_lists = 0;
  bool got_kept = false;
};

}  // namespace muster::test
