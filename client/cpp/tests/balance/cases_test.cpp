// Goal: this library picks, ejects and counts as the clients of all other languages. Method: the shared cases of
// client/testdata, whose README.md explains the format.
#include <algorithm>
#include <catch2/catch.hpp>
#include <deque>
#include <fstream>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <random>
#include <string>
#include <vector>

#include "client/cpp/src/balance/consistent_hash.hpp"
#include "client/cpp/src/balance/evidence.hpp"
#include "client/cpp/src/balance/share.hpp"
#include "client/cpp/src/balance/state.hpp"
#include "client/cpp/tests/balance/support.hpp"
#include "muster/balancer.hpp"

using namespace muster;
using namespace std::chrono_literals;
using nlohmann::json;

namespace {

json cases_of(const std::string& file) {
  std::ifstream stream(std::string(MUSTER_CASES "/") + file + ".json");
  return json::parse(stream);
}

std::vector<Endpoint> endpoints_of(const json& instances) {
  std::vector<Endpoint> endpoints;
  for (const auto& [id, fields] : instances.items()) {
    Endpoint endpoint = an_endpoint(id, fields.value("weight", 100U));
    if (fields.contains("status") && fields["status"] != "UP") endpoint.status = Status::down;
    if (fields.contains("address") && fields["address"].is_null()) endpoint.address.clear();
    if (fields.contains("port"))
      endpoint.port = fields["port"].is_null() ? std::uint16_t{0} : fields["port"].get<std::uint16_t>();
    endpoint.secure_port = fields.value("secure_port", std::uint16_t{0});
    endpoint.zone = fields.value("zone", "");
    endpoint.incarnation = fields.value("incarnation", 0);
    endpoint.metadata = fields.value("metadata", endpoint.metadata);
    if (endpoint.metadata.contains("weight"))
      endpoint.weight = static_cast<std::uint32_t>(std::stoul(endpoint.metadata["weight"]));
    endpoints.push_back(endpoint);
  }
  return endpoints;
}

const std::map<std::string, Policy> policies{
    {"automatic", Policy::automatic}, {"round_robin", Policy::round_robin},
    {"random", Policy::random},       {"least_active", Policy::least_active},
    {"adaptive", Policy::adaptive},   {"consistent_hash", Policy::consistent_hash}};

const std::map<std::string, Outcome> outcomes{{"success", Outcome::success},
                                              {"timeout", Outcome::timeout},
                                              {"network_error", Outcome::network_error},
                                              {"cancelled", Outcome::cancelled},
                                              {"server_error", Outcome::server_error},
                                              {"not_sent", Outcome::not_sent},
                                              {"caller_error", Outcome::caller_error},
                                              {"rejected", Outcome::rejected}};

/// Runs the steps of one case.
class Runner {
 public:
  Runner(const json& file, const json& one) : random_(one.value("random", file.value("random", 0.0))) {
    const json settings = one.value("settings", json::object());
    BalancerSettings values;
    values.eject_after = settings.value("eject_after", values.eject_after);
    values.eject = std::chrono::milliseconds(settings.value("eject_ms", values.eject.count()));
    values.eject_max = std::chrono::milliseconds(settings.value("eject_max_ms", values.eject_max.count()));
    values.zone = settings.value("zone", "");
    values.warm_up = std::chrono::milliseconds(settings.value("warm_up_ms", 0));
    values.random = [this] { return random_; };
    if (!file.contains("random")) {
      values.random = [generator = std::mt19937_64(7)]() mutable {
        return std::uniform_real_distribution()(generator);
      };
    }
    balancer_ = std::make_unique<Balancer>(values);
    update(one["instances"]);
    for (const json& step : one["steps"]) run(step);
  }

 private:
  void run(const json& step) {
    INFO(step.dump());
    if (step.contains("random")) random_ = step["random"];
    if (step.contains("instances")) update(step["instances"]);
    if (step.contains("advance_ms")) now_ += std::chrono::milliseconds(step["advance_ms"]);
    if (step.contains("report")) report(step);
    if (step.contains("pick")) pick(step);
    if (step.contains("pick_error")) {
      CHECK_FALSE(balancer_->pick(options(step, "round_robin")));
      CHECK_THAT(balancer_->why_none(step.value("secure", false)),
                 Catch::Contains(step["pick_error"].get<std::string>()));
    }
    if (step.contains("call")) call(step);
    if (step.contains("calls")) share_calls(step);
    if (step.contains("end")) end(step);
    if (step.contains("ejected")) CHECK(json(balancer_->ejected(now_)) == step["ejected"]);
    const json in_flight = step.contains("calls") ? json::object() : step.value("in_flight", json::object());
    for (const auto& [id, count] : in_flight.items()) CHECK(balancer_->numbers(id)->in_flight == count);
    const json points = step.value("points", json::object());
    for (const auto& [id, count] : points.items()) CHECK(balancer_->numbers(id)->points == count);
  }

  void update(const json& instances) {
    ids_.clear();
    for (const auto& [id, fields] : instances.items()) ids_.push_back(id);
    balancer_->update(endpoints_of(instances), now_);
  }

  CallOptions options(const json& step, const std::string& policy) const {
    CallOptions options;
    options.policy = policies.at(step.value("policy", policy));
    options.secure = step.value("secure", false);
    options.now = now_;
    return options;
  }

  void pick(const json& step) {
    const std::string key = step.value("key", "");
    CallOptions with_key = options(step, "round_robin");
    with_key.key = key;
    for (const json& id : step["pick"]) CHECK(balancer_->pick(with_key).value().id == id.get<std::string>());
  }

  void report(const json& step) {
    for (int i = 0; i < step.value("times", 1); ++i) {
      balancer_->report(step["report"].get<std::string>(), step["success"] ? Outcome::success : Outcome::network_error,
                        now_);
    }
  }

  void call(const json& step) {
    const std::string key = step.value("key", "");
    CallOptions with_key = options(step, "automatic");
    with_key.key = key;
    Call call = balancer_->call(with_key);
    CHECK(call->id == step["call"].get<std::string>());
    calls_.push_back(std::move(call));
  }

  void share_calls(const json& step) {
    const int count = step["calls"];
    std::map<std::string, int> got;
    std::deque<Call> open;
    const auto end_oldest = [&] {
      now_ += std::chrono::milliseconds(step.value("ms", json::object()).value(open.front()->id, 10));
      open.front().end(Outcome::success, now_);
      open.pop_front();
    };
    for (int i = 1; i <= count; ++i) {
      const std::string key = step.value("key", "key-" + std::to_string(i - 1));
      CallOptions with_key = options(step, "automatic");
      with_key.key = key;
      Call call = balancer_->call(with_key);
      const std::string id = call->id;
      ++got[id];
      if (step.value("outcomes", json::object()).contains(id) && i % step.value("every", 1) == 0) {
        now_ += std::chrono::milliseconds(step.value("ms", json::object()).value(id, 10));
        if (step.contains("status")) call.responded(step["status"], now_);
        call.end(outcomes.at(step["outcomes"][id]), now_);
        continue;
      }
      open.push_back(std::move(call));
      if (open.size() == step.value("in_flight", 1U)) end_oldest();
    }
    while (!open.empty()) end_oldest();
    for (const auto& [id, range] : step["shares"].items()) {
      CHECK(100.0 * got[id] / count >= range[0].get<double>());
      CHECK(100.0 * got[id] / count <= range[1].get<double>());
    }
  }

  void end(const json& step) {
    const Outcome outcome = outcomes.at(step["outcome"]);
    const auto oldest = std::find_if(calls_.begin(), calls_.end(),
                                     [&](const Call& call) { return call->id == step["end"].get<std::string>(); });
    REQUIRE(oldest != calls_.end());
    oldest->end(outcome, now_);
    calls_.erase(oldest);
    std::vector<std::string> others = ids_;
    std::erase(others, step["end"].get<std::string>());
    for (int i = 0; i < step.value("times", 0); ++i) balancer_->call({.avoid = others, .now = now_}).end(outcome, now_);
  }

  double random_;
  Time now_ = at(std::chrono::milliseconds(0));
  std::unique_ptr<Balancer> balancer_;
  std::deque<Call> calls_;
  std::vector<std::string> ids_;
};

void run_all(const std::string& name) {
  const json file = cases_of(name);
  for (const json& one : file["cases"]) {
    INFO(one.value("name", ""));
    Runner(file, one);
  }
}

}  // namespace

TEST_CASE("picks and ejections agree with the shared cases") {
  run_all("balancer");
}

TEST_CASE("calls and their outcomes agree with the shared cases") {
  run_all("calls");
}

TEST_CASE("the shares of endpoints agree with the shared cases") {
  run_all("shares");
}

TEST_CASE("shares by version agree with the shared cases") {
  const json file = cases_of("splits");
  for (const json& one : file["cases"]) {
    INFO(one.value("name", one.dump()));
    if (one.contains("like")) {
      Runner(one["like"] == "shares" ? json::object() : file, one);
      continue;
    }
    Endpoint endpoint;
    one["metadata"].get_to(endpoint.metadata);
    json read;
    if (const auto share = detail::share_of(endpoint))
      read = {{"hundredths", share->hundredths}, {"group", share->group}, {"guarded", share->guarded}};
    CHECK(read == one["share"]);
  }
}

TEST_CASE("comparisons of two endpoints agree with the shared cases") {
  const json file = cases_of("automatic");
  for (const json& one : file["cases"]) {
    INFO(one["name"]);
    detail::State state({.eject_after = 1000});
    Time now = at(0ms);
    std::vector<Endpoint> endpoints;
    for (const auto& [id, weight] : one["instances"].items()) endpoints.push_back(an_endpoint(id, weight));
    state.update(endpoints, now);
    for (const json& step : one["steps"]) {
      INFO(step.dump());
      now += std::chrono::milliseconds(step.value("advance_ms", 0));
      for (int i = 0; step.contains("call") && i < step.value("times", 1); ++i) {
        detail::Instance& instance = *state.find(step["call"].get<std::string>());
        detail::Flight flight{.began = now};
        REQUIRE(state.begin_at(instance, false, now));
        now += std::chrono::milliseconds(step.value("ms", 0));
        flight.status = step.value("status", 0);
        if (flight.status != 0) state.responded(instance, flight, now);
        now += std::chrono::milliseconds(step.value("stream_ms", 0));
        if (step.contains("outcome")) state.end(instance, outcomes.at(step["outcome"]), flight, now);
      }
      for (int i = 0; step.contains("report") && i < step.value("times", 1); ++i)
        state.record(*state.find(step["report"].get<std::string>()), outcomes.at(step["outcome"]), {}, now);
      for (int i = 0; i < step.value("turns", 0); ++i) {
        detail::Instance& picked = *state.begin({.policy = Policy::automatic}, now);
        state.end(picked, Outcome::caller_error, {.began = now}, now);
      }
      const detail::Instance &a = *state.find("a"), &b = *state.find("b");
      const detail::Evidence evidence = state.evidence(now);
      CHECK((evidence.is_suspect(a) || evidence.harm(a, b) <= 0));
      const std::map<std::string, double> found{{"harm", evidence.harm(a, b)},
                                                {"difference", evidence.difference(a, b)},
                                                {"leaving_share", evidence.leaving_share(a, b)},
                                                {"points", a.points.load()}};
      for (const auto& [name, value] : found) CHECK(value == Approx(step.value(name, value)).margin(0.03));
    }
  }
}

TEST_CASE("the owners of keys agree with the shared cases") {
  const json file = cases_of("consistent_hash");
  for (const json& one : file["cases"]) {
    INFO(one.dump());
    if (one.contains("slot")) CHECK(detail::slot_of(one["key"].get<std::string>()) == one["slot"]);
    if (one.contains("distance")) CHECK(detail::distance(one["value"]) == one["distance"]);
    if (!one.contains("instances")) continue;
    std::vector<Endpoint> endpoints;
    for (const auto& [id, weight] : one["instances"].items()) endpoints.push_back(an_endpoint(id, weight));
    Balancer balancer;
    balancer.update(endpoints);
    for (const auto& [key, owner] : one["keys"].items()) {
      CHECK(balancer.pick({.policy = Policy::consistent_hash, .key = key}).value().id == owner.get<std::string>());
    }
  }
}
