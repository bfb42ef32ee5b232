#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <queue>
#include <string>
#include <vector>

#include "muster/balancer.hpp"

/// Callers and servers with simulated time. Each caller has a real `muster::Balancer`; only the clock, the random
/// numbers and the servers are simulated. The same seed gives the same run, and all policies the same requests.
namespace muster::balancing {

using Duration = std::chrono::nanoseconds;

inline Duration times(Duration length, double factor) {
  return Duration(static_cast<std::int64_t>(static_cast<double>(length.count()) * factor));
}

class Random {
 public:
  explicit Random(std::uint64_t seed) : state_(seed) {}
  std::uint64_t next();  // SplitMix64
  double uniform();      // from 0 to less than 1
  double exponential();  // with the mean 1
  double normal();       // with the mean 0 and the deviation 1

 private:
  std::uint64_t state_;
};

struct Scenario {
  std::size_t callers = 1;
  std::size_t servers = 10;
  std::size_t workers = 0;  ///< Requests that a server handles at the same time; others wait. 0 means: all at once.
  std::optional<std::size_t> queue_max;  ///< A server refuses requests while so many wait.
  std::vector<double> rate_limits;       ///< Requests per second that each server accepts, and half as many at once.
  int refusal = 429;                     ///< The status for both: 429 or 503.
  std::vector<Duration> distances;       ///< The time to each server and back.

  double rate = 0;              ///< Calls per second of all callers together, at random times.
  double peak = 1;              ///< From 10 s to 20 s there are so many times more calls. Or:
  std::size_t concurrency = 0;  ///< so many calls at the same time, one after another,
  std::size_t calls = 0;        ///< until there were so many, and `length` is over.

  std::size_t burst = 1;  ///< With a `rate`, a caller begins so many calls at once.
  /// How many times as long as `service` says the requests of each path take. Callers choose one at random,
  std::vector<double> paths = {1};
  bool paths_in_order = false;  ///< or one after another.
  double streams = 0;           ///< This part of the calls stays open after the head of the response,
  Duration stream_length{0};    ///< until the caller cancels it after this time.

  Duration warm_up{0};  ///< Calls that begin in this time do not count.
  Duration length{0};
  Duration limit{0};     ///< Callers give up after this time. 0 means: they do not.
  bool retries = false;  ///< A failed call is sent once more, to another server.

  std::vector<std::uint32_t> weights;        ///< Of each server, unless they are equal.
  Outcome failure = Outcome::network_error;  ///< What callers report if a server `fails`,
  Outcome given_up = Outcome::timeout;       ///< and at the `limit`.

  std::string zone;             ///< Of all callers and servers,
  std::size_t far_servers = 0;  ///< except so many at the end of the list.
  bool ejections = true;        ///< Balancers eject servers that fail.
  bool has_steps = true;        ///< Else the result has one step for all the time, which is quicker if calls are rare.

  /// So many of the callers send only big requests, which take twenty times as long. They do not count in the result.
  std::size_t big_callers = 0;
  /// So many of the servers are for big requests only. 0 means: all servers get all requests.
  std::size_t big_servers = 0;

  /// How long a server works on a request that it begins now.
  std::function<Duration(std::size_t server, Duration now, Random& random)> service;
  /// Whether a server fails requests at this time. It does so after a millisecond.
  std::function<bool(std::size_t server, Duration now)> fails = [](std::size_t, Duration) { return false; };
  double bad_requests = 0;       ///< This part of the requests fails at every server.
  bool reports_failures = true;  ///< Else callers report them as successes.
};

/// What happened in a tenth of a second, for each server.
struct Step {
  std::vector<int> calls;    ///< How many calls it got.
  std::vector<int> ejected;  ///< How many callers had ejected it when the step began.
};
constexpr Duration step_length = std::chrono::milliseconds(100);

inline std::size_t step_at(Duration time) {
  return static_cast<std::size_t>(time / step_length);
}

/// What happened to the calls that count.
struct Result {
  std::vector<float> milliseconds;  ///< How long each successful call took, until the head of its response.
  std::size_t failed = 0;
  Duration end{0};  ///< When the last call ended.
  std::vector<Step> steps;
  std::vector<Duration> calls_of_first;     ///< When calls to the first server began,
  std::vector<Duration> failures_of_first;  ///< and when they failed.

  double quantile(double part) const;
  double mean() const;
  /// The part of all calls that succeeded within this time.
  double within(double milliseconds_max) const;
  double failed_part() const;
  /// How many calls began in these steps, and the part of them that one server got.
  double calls(std::size_t from, std::size_t to) const;
  double share(std::size_t server, std::size_t from, std::size_t to) const;
};

Result simulate(const Scenario& scenario, Policy policy, std::uint64_t seed);

}  // namespace muster::balancing
