#include "tests/balancing/world.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <numeric>
#include <string>

namespace muster::balancing {

std::uint64_t Random::next() {
  std::uint64_t word = state_ += 0x9e3779b97f4a7c15;
  word = (word ^ word >> 30U) * 0xbf58476d1ce4e5b9;
  word = (word ^ word >> 27U) * 0x94d049bb133111eb;
  return word ^ word >> 31U;
}
double Random::uniform() {
  return static_cast<double>(next() >> 11U) * 0x1p-53;
}
double Random::exponential() {
  return -std::log1p(-uniform());
}
double Random::normal() {
  return std::sqrt(2 * exponential()) * std::cos(2 * M_PI * uniform());
}

double Result::quantile(double part) const {
  std::vector<float> sorted = milliseconds;
  const auto at = sorted.begin() + static_cast<std::ptrdiff_t>(part * static_cast<double>(sorted.size()));
  std::nth_element(sorted.begin(), at, sorted.end());
  return *at;
}
double Result::mean() const {
  return std::accumulate(milliseconds.begin(), milliseconds.end(), 0.0) / static_cast<double>(milliseconds.size());
}
double Result::within(double milliseconds_max) const {
  const auto in_time =
      std::count_if(milliseconds.begin(), milliseconds.end(), [&](float one) { return one <= milliseconds_max; });
  return static_cast<double>(in_time) / static_cast<double>(milliseconds.size() + failed);
}
double Result::failed_part() const {
  return static_cast<double>(failed) / static_cast<double>(milliseconds.size() + failed);
}
double Result::calls(std::size_t from, std::size_t to) const {
  double all = 0;
  for (; from < to; ++from) all += std::accumulate(steps.at(from).calls.begin(), steps.at(from).calls.end(), 0);
  return all;
}
double Result::share(std::size_t server, std::size_t from, std::size_t to) const {
  double own = 0;
  for (std::size_t step = from; step < to; ++step) own += steps.at(step).calls[server];
  return own / calls(from, to);
}

namespace {

/// Balancers take a default time as "now", so simulated time begins later.
Time time_at(Duration now) {
  return Time(std::chrono::hours(1)) + now;
}

class World {
 public:
  World(const Scenario& scenario, Policy policy, std::uint64_t seed)
      : scenario_(scenario), policy_(policy), random_(seed), servers_(scenario.servers), paths_(scenario.callers) {
    std::vector<Endpoint> endpoints(scenario.servers);
    for (std::size_t i = 0; i < endpoints.size(); ++i) {
      endpoints[i].id = std::to_string(i);
      endpoints[i].status = Status::up;
      endpoints[i].address = "server";
      endpoints[i].zone = i + scenario.far_servers < scenario.servers ? scenario.zone : "far";
      endpoints[i].port = static_cast<std::uint16_t>(i + 1);
      if (!scenario.weights.empty()) endpoints[i].weight = scenario.weights[i];
      if (i + scenario.big_servers >= scenario.servers) endpoints[i].metadata = {{"group", "big"}};
    }
    for (std::size_t i = 0; i < scenario.callers; ++i) {
      BalancerSettings settings;
      settings.zone = scenario.zone;
      settings.random = [own = Random(random_.next())]() mutable { return own.uniform(); };
      if (!scenario.ejections) settings.eject_after = std::numeric_limits<unsigned>::max();
      if (scenario.big_servers > 0) settings.metadata = {{"group", is_big(i) ? "big" : ""}};
      callers_.push_back(std::make_unique<Balancer>(std::move(settings)));
      callers_.back()->update(endpoints, time_at(now_));
    }
  }

  Result run() {
    begin_step();
    if (scenario_.concurrency > 0) {
      for (std::size_t i = 0; i < scenario_.concurrency; ++i) begin();
    } else {
      plan_arrival();
    }
    while (!events_.empty()) {
      const Event event = events_.top();
      events_.pop();
      now_ = event.at;
      while (scenario_.has_steps && step_length * result_.steps.size() <= now_) begin_step();
      switch (event.kind) {
        case Kind::arrival:
          begin(scenario_.burst);
          plan_arrival();
          break;
        case Kind::served:
          served(event.request);
          break;
        case Kind::responded:
          responded(event.request);
          break;
        case Kind::gave_up:
          end(event.request, scenario_.given_up);
          break;
        case Kind::cancelled:
          streams_.front().end(Outcome::cancelled, time_at(now_));
          streams_.pop_front();
          break;
      }
    }
    result_.end = now_;
    return std::move(result_);
  }

 private:
  enum class Kind { arrival, served, responded, gave_up, cancelled };
  struct Event {
    Duration at;
    Kind kind;
    std::size_t request;
    bool operator<(const Event& other) const { return at > other.at; }  // the earliest comes first
  };
  /// What the program asks for. It is the same for each attempt.
  struct Work {
    std::size_t caller = 0;
    Duration began{0};
    double factor = 1;  // of its path
    bool is_stream = false;
    bool is_bad = false;
    Random random{0};  // for its length
  };
  struct Request : Work {
    std::size_t server = 0;
    Call call;
    bool fails = false;
    bool is_refused = false;
    bool is_retry = false;
    int parts = 0;  // the server and the caller, as long as they are busy with it
  };
  struct Server {
    std::size_t busy = 0;
    std::deque<std::size_t> waiting;
    double used = 0;  // of the rate limit
    Duration used_at{0};
  };

  bool is_big(std::size_t caller) const { return caller + scenario_.big_callers >= scenario_.callers; }

  void begin_step() {
    const Time begin = time_at(step_length * result_.steps.size());
    Step step{std::vector<int>(scenario_.servers), std::vector<int>(scenario_.servers)};
    for (const auto& caller : callers_) {
      for (const std::string& id : caller->ejected(begin)) ++step.ejected[std::stoul(id)];
    }
    result_.steps.push_back(std::move(step));
  }

  void plan_arrival() {
    const bool is_peak = now_ >= std::chrono::seconds(10) && now_ < std::chrono::seconds(20);
    const double rate = scenario_.rate * (is_peak ? scenario_.peak : 1) / static_cast<double>(scenario_.burst);
    const Duration next = now_ + Duration(static_cast<std::int64_t>(random_.exponential() / rate * 1e9));
    if (next < scenario_.warm_up + scenario_.length) events_.push({next, Kind::arrival, 0});
  }

  void begin(std::size_t calls = 1) {
    const std::size_t caller = random_.next() % scenario_.callers;
    for (begun_ += calls; calls > 0; --calls) {
      const std::size_t path = (scenario_.paths_in_order ? paths_[caller]++ : random_.next()) % scenario_.paths.size();
      const Work work{caller,
                      now_,
                      scenario_.paths[path] * (is_big(caller) ? 20 : 1),
                      random_.uniform() < scenario_.streams,
                      random_.uniform() < scenario_.bad_requests,
                      Random(random_.next())};
      send(work, callers_[caller]->call({.policy = policy_, .now = time_at(now_)}), false);
    }
  }

  void send(Work work, Call call, bool is_retry) {
    std::size_t id = requests_.size();
    if (unused_.empty()) {
      requests_.emplace_back();
    } else {
      id = unused_.back();
      unused_.pop_back();
    }
    Request& request = requests_[id];
    static_cast<Work&>(request) = work;
    request.server = call->port - std::size_t{1};
    request.call = std::move(call);
    request.is_retry = is_retry;
    request.parts = scenario_.limit.count() > 0 ? 2 : 1;
    ++result_.steps.back().calls[request.server];
    if (request.server == 0) result_.calls_of_first.push_back(now_);
    if (scenario_.limit.count() > 0) events_.push({now_ + scenario_.limit, Kind::gave_up, id});
    Server& server = servers_[request.server];
    const bool must_wait = scenario_.workers > 0 && server.busy == scenario_.workers;
    request.is_refused = (must_wait && server.waiting.size() == scenario_.queue_max) || !admits(request.server);
    if (request.is_refused) {
      respond(id);
    } else if (must_wait) {
      server.waiting.push_back(id);
    } else {
      ++server.busy;
      serve(id);
    }
  }

  bool admits(std::size_t at) {
    if (scenario_.rate_limits.empty()) return true;
    Server& server = servers_[at];
    const double limit = scenario_.rate_limits[at];
    server.used = std::max(0.0, server.used - limit * std::chrono::duration<double>(now_ - server.used_at).count());
    server.used_at = now_;
    if (server.used > limit / 2) return false;
    ++server.used;
    return true;
  }

  void serve(std::size_t id) {
    Request& request = requests_[id];
    request.fails = request.is_bad || scenario_.fails(request.server, now_);
    const Duration length = request.fails
                                ? std::chrono::milliseconds(1)
                                : times(scenario_.service(request.server, now_, request.random), request.factor);
    events_.push({now_ + length, Kind::served, id});
  }

  void served(std::size_t id) {
    Server& server = servers_[requests_[id].server];
    if (server.waiting.empty()) {
      --server.busy;
    } else {
      const std::size_t next = server.waiting.front();
      server.waiting.pop_front();
      serve(next);
    }
    respond(id);
  }

  void respond(std::size_t id) {
    const Duration distance = scenario_.distances.empty() ? Duration(0) : scenario_.distances[requests_[id].server];
    events_.push({now_ + distance, Kind::responded, id});
  }

  void responded(std::size_t id) {
    Request& request = requests_[id];
    if (request.is_refused) {
      request.call.responded(scenario_.refusal, time_at(now_));
      return end(id, scenario_.refusal == 429 ? Outcome::rejected : Outcome::timeout);
    }
    end(id, request.fails && scenario_.reports_failures ? scenario_.failure : Outcome::success);
  }

  /// Called once for each part of the request. Only the first one is the end of the call.
  void end(std::size_t id, Outcome outcome) {
    Request& request = requests_[id];
    if (--request.parts == 0) unused_.push_back(id);
    if (!request.call) return;
    if (outcome == Outcome::success && request.is_stream) {
      request.call.responded(200, time_at(now_));
      streams_.push_back(std::move(request.call));
      events_.push({now_ + scenario_.stream_length, Kind::cancelled, 0});
    } else {
      request.call.end(outcome, time_at(now_));
    }
    if (outcome != Outcome::success && request.server == 0) result_.failures_of_first.push_back(now_);
    if (outcome != Outcome::success && scenario_.retries && !request.is_retry) {
      const std::vector<std::string> tried{std::to_string(request.server)};
      send(request, callers_[request.caller]->call({.policy = policy_, .avoid = tried, .now = time_at(now_)}), true);
      return;
    }
    if (request.began >= scenario_.warm_up && !is_big(request.caller)) {
      if (outcome == Outcome::success && !request.fails) {
        result_.milliseconds.push_back(std::chrono::duration<float, std::milli>(now_ - request.began).count());
      } else {
        ++result_.failed;
      }
    }
    if (scenario_.concurrency > 0 && (begun_ < scenario_.calls || now_ < scenario_.length)) begin();
  }

  const Scenario scenario_;  // a copy, since its functions may have a state
  const Policy policy_;
  Random random_;
  std::vector<std::unique_ptr<Balancer>> callers_;
  std::vector<Server> servers_;
  std::vector<std::size_t> paths_;  // how many each caller has taken
  std::deque<Request> requests_;    // does not move its elements when it grows
  std::deque<Call> streams_;        // the oldest comes first
  std::vector<std::size_t> unused_;
  std::priority_queue<Event> events_;
  Duration now_{0};
  std::size_t begun_ = 0;
  Result result_;
};

}  // namespace

Result simulate(const Scenario& scenario, Policy policy, std::uint64_t seed) {
  return World(scenario, policy, seed).run();
}

}  // namespace muster::balancing
