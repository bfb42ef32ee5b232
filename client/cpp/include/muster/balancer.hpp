#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/endpoint.hpp"

namespace muster {

/// A moment of the monotonic clock. The default value means: now. Programs that have read the clock anyway can pass
/// the time, which is faster. Tests and simulators pass the time of their own clock.
using Time = std::chrono::steady_clock::time_point;

/// How a call ended.
enum class Outcome {
  success,        ///< The endpoint responded in time.
  timeout,        ///< There was no complete response in time, or the endpoint cannot serve now: HTTP 502 to 504.
  network_error,  ///< The connection broke before the response was complete.
  cancelled,      ///< The program no longer waits. If a response is long overdue, this counts as `timeout`.
  server_error,   ///< Any other HTTP 5xx. It counts against the endpoint, but is no reason to retry.
  not_sent,       ///< There was no connection, so another endpoint can get the request, whatever it is.
  caller_error,   ///< The program itself failed. This says nothing about the endpoint.
  rejected,       ///< A success whose length says nothing, since the endpoint refused the request: HTTP 4xx.
};

/// How to pick an endpoint. docs/client-contract.md defines the policies that all languages have.
enum class Policy {
  automatic,          ///< As `round_robin`, until an endpoint fails, hangs or is much slower than usual.
  round_robin,        ///< One after the other, by weight.
  random,             ///< At random, by weight.
  least_active,       ///< Of two random endpoints the one with fewer calls in flight, relative to its weight.
  least_connections,  ///< Of two random endpoints the one with fewer open connections, relative to its weight.
  fastest,            ///< Of two random endpoints the one whose recent calls took less time.
  adaptive,           ///< At random, by weights that the results of calls move.
  consistent_hash,    ///< The owner of the key. Few keys move when the list changes.
  hash,               ///< By the key. Most keys move when the list changes.
};

struct CallOptions {
  /// Without one, a key means `consistent_hash`. Else `pick` uses `round_robin`, and all others `automatic`.
  std::optional<Policy> policy = {};
  std::string_view key = {};                ///< For `consistent_hash` and `hash`. The same key, the same endpoint.
  bool secure = false;                      ///< Pick among the endpoints with a secure port.
  std::span<const std::string> avoid = {};  ///< Ids of endpoints that are picked only if there are no others.
  Time now = {};
};

namespace detail {
class State;
struct Instance;

/// What a balancer knows about a call.
struct Flight {
  Time began = {};
  std::int32_t slot = -1;  // of the key, with `consistent_hash`
  int status = 0;          // 0 while the call waits for a response
};
}  // namespace detail

/// One call to an endpoint. A call that is destroyed before `end` is not measured. It may outlive its balancer.
/// Only one thread at a time may use it.
class [[nodiscard]] Call {
 public:
  Call() = default;
  Call(Call&& other) noexcept { swap(other); }
  Call& operator=(Call&& other) noexcept {
    Call(std::move(other)).swap(*this);
    return *this;
  }
  ~Call() {
    if (instance_ != nullptr) end(Outcome::caller_error);
  }

  /// Whether there is an endpoint. `Balancer::why_none` says why there is none.
  explicit operator bool() const noexcept { return endpoint_ != nullptr; }

  /// The endpoint, until the call ends. It does not change, even if the list does.
  const Endpoint& operator*() const noexcept { return *endpoint_; }
  const Endpoint* operator->() const noexcept { return endpoint_; }

  /// Reports that the head of the response, or its first message, has arrived. The call is measured until now; from
  /// now on it is a stream, whose age and cancellation say nothing about the endpoint. `status` is that of HTTP, or
  /// the one that means the same: a 4xx makes a success `rejected`, 429 lowers the share of the endpoint, and 101
  /// begins a stream without a measurement. Only the first report counts.
  void responded(int status = 200, Time now = {}) noexcept;

  /// Reports how the call ended. Only the first report counts.
  void end(Outcome outcome, Time now = {}) noexcept;

 private:
  friend class Balancer;
  void swap(Call& other) noexcept {
    std::swap(state_, other.state_);
    std::swap(instance_, other.instance_);
    std::swap(endpoint_, other.endpoint_);
    std::swap(flight_, other.flight_);
  }

  detail::State* state_ = nullptr;
  detail::Instance* instance_ = nullptr;
  const Endpoint* endpoint_ = nullptr;
  detail::Flight flight_;
};

struct BalancerSettings {
  unsigned eject_after = 3;                 ///< Failed calls in a row that eject an endpoint.
  std::chrono::milliseconds eject{10'000};  ///< Length of the first ejection.
  std::chrono::milliseconds eject_max{300'000};
  /// After an ejection, the weight of an endpoint grows in ten steps during this time. 0 means: at once.
  std::chrono::milliseconds slow_start{10'000};
  /// The zone of the program. `automatic` prefers its endpoints, unless those fail, hang or are slower than others.
  /// If it is empty, zones do not matter.
  std::string zone = {};
  /// Use only the endpoints with these values, such as {{"version", "2"}}. An empty value means: without this metadata.
  std::map<std::string, std::string> metadata = {};
  /// Returns random numbers from 0 to less than 1, for tests and simulators. Many threads may call it at once.
  std::function<double()> random = {};
  /// The weight of an endpoint that joins the others grows in ten steps during this time. 0 means: at once.
  std::chrono::milliseconds warm_up{0};
};

/// What a balancer knows about one endpoint.
struct EndpointNumbers {
  unsigned in_flight = 0;    ///< Calls that have begun and not ended.
  unsigned connections = 0;  ///< Open connections, as the program reported them.
  unsigned points = 0;       ///< For `adaptive`: 1 to 200.
};

struct CallCounts {
  std::uint64_t calls = 0;     ///< That have ended, without cancelled ones and errors of the caller.
  std::uint64_t failures = 0;  ///< Those of them that count against their endpoint.
};

/// What a balancer has seen of its endpoints. A client reports it to the nodes.
struct Observations {
  /// By the version that a split names. No version stands for the others.
  using Calls = std::map<std::optional<std::string>, CallCounts>;

  std::set<std::string> ejected;
  /// The ejected endpoints, and those that have had no success since they returned less than `eject` ago.
  std::set<std::string> avoided;
  Calls calls;  ///< Only while the service has a split.
};

/// Picks among the endpoints of one service. It needs no registry: simulators, benchmarks and programs with a list of
/// their own use it directly. If all candidates for a call have the metadata `muster-share`, the call first picks a
/// version by its share, and then the policy picks among that version's endpoints.
///
/// Any thread may call any function at any time. `call` and `Call::end` take no lock and allocate no memory, except for
/// the table of `consistent_hash`, which the first call with this policy creates. In a child process after `fork`, the
/// list stays as it was. An endpoint gets no new calls while 250,000 are in flight.
class Balancer {
 public:
  explicit Balancer(BalancerSettings settings = {});
  ~Balancer();
  Balancer(const Balancer&) = delete;
  Balancer& operator=(const Balancer&) = delete;

  /// Replaces the list. Of several endpoints with the same id, only the first one counts. What is known about an
  /// endpoint is kept as long as it is listed, even if its data changes.
  void update(std::vector<Endpoint> endpoints, Time now = {});

  /// Begins a call to an endpoint. The result is empty if there is none.
  Call call(const CallOptions& options = {}) noexcept;

  /// Returns an endpoint without beginning a call.
  std::optional<Endpoint> pick(CallOptions options = {});
  /// Reports how a call to an endpoint of `pick` ended.
  void report(std::string_view id, Outcome outcome, Time now = {}) noexcept;

  /// Reports a connection to an endpoint, for `least_connections`.
  void connected(std::string_view id) noexcept;
  void disconnected(std::string_view id) noexcept;

  /// What the response to a request says.
  struct Answer {
    Outcome outcome = Outcome::success;
    bool repeatable = false;  ///< It is safe to send the request again.
    int status = 0;           ///< For `Call::responded`, if there was a response.
  };
  /// Sends a request with `send`. While it fails and is repeatable, sends it again to other endpoints: three times at
  /// most, and only as long as retries are a small part of all requests. After `not_sent` it always tries another
  /// endpoint, ten at most. Returns the last answer, or nothing if there is no endpoint.
  std::optional<Answer> request(const std::function<Answer(const Endpoint&)>& send, CallOptions options = {});

  /// The ids of the endpoints that get no calls, since their calls failed. Sorted.
  std::vector<std::string> ejected(Time now = {});
  /// Calls `works` for each endpoint whose ejection ends within `ahead`. If it returns false, the endpoint stays
  /// ejected, for twice as long as before, unless its share is guarded. `works` may block: call this from a thread that
  /// may wait, about as often as `ahead`.
  void check_ejected(const std::function<bool(const Endpoint&)>& works, std::chrono::milliseconds ahead, Time now = {});

  /// Returns the observations, and begins to count calls anew. Leave this to the client if the balancer belongs to one.
  Observations take_observations(Time now = {});

  /// Why `call` and `pick` find no endpoint, such as "none of its 2 instances is UP". Empty if there is one.
  std::string why_none(bool secure = false) const;
  /// Nothing if the endpoint is not listed.
  std::optional<EndpointNumbers> numbers(std::string_view id) const;

 private:
  std::unique_ptr<detail::State, void (*)(detail::State*)> state_;
};

}  // namespace muster
