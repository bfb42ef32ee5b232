#include "muster/balancer.hpp"

#include <algorithm>
#include <utility>

#include "client/cpp/src/balance/state.hpp"

namespace muster {
namespace {

constexpr int sent_attempts_max = 3;
constexpr int attempts_max = 10;  // with those that never left

bool failed(Outcome outcome) {
  return outcome == Outcome::timeout || outcome == Outcome::network_error;
}

Time or_now(Time time) noexcept {
  return time == Time() ? std::chrono::steady_clock::now() : time;
}

CallOptions with_policy(CallOptions options, Policy usual) noexcept {
  options.policy = options.policy.value_or(options.key.data() != nullptr ? Policy::consistent_hash : usual);
  return options;
}

}  // namespace

void Call::responded(int status, Time now) noexcept {
  if (instance_ == nullptr || flight_.status != 0) return;
  flight_.status = std::max(status, 1);
  state_->responded(*instance_, flight_, or_now(now));
}

void Call::end(Outcome outcome, Time now) noexcept {
  if (instance_ == nullptr) return;
  endpoint_ = nullptr;
  // A call that is not measured needs no time.
  state_->end(*std::exchange(instance_, nullptr), outcome, flight_,
              outcome == Outcome::caller_error ? flight_.began : or_now(now));
}

Balancer::Balancer(BalancerSettings settings)
    : state_(new detail::State(std::move(settings)), [](detail::State* state) { state->abandon(); }) {}

Balancer::~Balancer() = default;

void Balancer::update(std::vector<Endpoint> endpoints, Time now) {
  state_->update(std::move(endpoints), or_now(now));
}

Call Balancer::call(const CallOptions& options) noexcept {
  Call call;
  const Time now = or_now(options.now);
  const CallOptions chosen = with_policy(options, Policy::automatic);
  detail::Instance* instance = state_->begin(chosen, now);
  if (instance == nullptr) return call;
  call.state_ = state_.get();
  call.instance_ = instance;
  call.endpoint_ = &instance->endpoint;
  call.flight_.began = now;
  if (chosen.policy == Policy::consistent_hash)
    call.flight_.slot = static_cast<std::int32_t>(detail::slot_of(options.key));
  return call;
}

std::optional<Endpoint> Balancer::pick(CallOptions options) {
  const Call call = this->call(with_policy(options, Policy::round_robin));
  return call ? std::optional(*call) : std::nullopt;
}

void Balancer::report(std::string_view id, Outcome outcome, Time now) noexcept {
  detail::Instance* instance = state_->find(id);
  if (instance != nullptr) state_->record(*instance, outcome, {}, or_now(now));
}

void Balancer::connected(std::string_view id) noexcept {
  state_->count_connection(id, true);
}

void Balancer::disconnected(std::string_view id) noexcept {
  state_->count_connection(id, false);
}

std::optional<Balancer::Answer> Balancer::request(const std::function<Answer(const Endpoint&)>& send,
                                                  CallOptions options) {
  state_->retries().add_request();
  std::vector<std::string> avoided(options.avoid.begin(), options.avoid.end());
  std::optional<Answer> answer;
  int sent = 0;
  for (int attempt = 0; attempt < attempts_max && sent < sent_attempts_max; ++attempt) {
    // Without a retry left, a call that is not sent would take the turn of its endpoint.
    if (answer && answer->outcome != Outcome::not_sent && !state_->retries().take_retry()) break;
    options.avoid = avoided;
    Call call = this->call(options);
    if (!call) break;
    if (attempt > 0 && std::find(avoided.begin(), avoided.end(), call->id) != avoided.end()) break;
    avoided.push_back(call->id);
    answer = send(*call);
    if (answer->status != 0) call.responded(answer->status);
    call.end(answer->outcome);
    options.now = {};
    if (answer->outcome == Outcome::not_sent) continue;
    if (!failed(answer->outcome) || !answer->repeatable) break;
    ++sent;
  }
  return answer;
}

std::vector<std::string> Balancer::ejected(Time now) {
  std::vector<std::string> ids;
  for (Endpoint& endpoint : state_->ejected(or_now(now), Time::max())) ids.push_back(std::move(endpoint.id));
  return ids;
}

void Balancer::check_ejected(const std::function<bool(const Endpoint&)>& works, std::chrono::milliseconds ahead,
                             Time now) {
  for (const Endpoint& endpoint : state_->ejected(or_now(now), or_now(now) + ahead)) {
    if (!works(endpoint)) state_->prolong_ejection(endpoint.id, or_now(now));
  }
}

Observations Balancer::take_observations(Time now) {
  return state_->take_observations(or_now(now));
}

std::string Balancer::why_none(bool secure) const {
  return state_->why_none(secure);
}

std::optional<EndpointNumbers> Balancer::numbers(std::string_view id) const {
  const detail::Instance* instance = state_->find(id);
  if (instance == nullptr) return std::nullopt;
  return EndpointNumbers{instance->calls().count, instance->connections.load(), instance->points.load()};
}

}  // namespace muster
