#include <algorithm>
#include <boost/asio/use_awaitable.hpp>
#include <nlohmann/json.hpp>
#include <utility>

#include "client/cpp/src/registry/address.hpp"
#include "client/cpp/src/registry/keeper.hpp"
#include "client/cpp/src/registry/names.hpp"
#include "muster/list.hpp"

namespace muster::registry {

namespace {

constexpr std::chrono::seconds interval_standard(30);  // until a response sets it

std::int64_t interval_of(const Reply& reply) {
  return reply.document ? number_of(member(member(*reply.document, "lease"), "interval_s")) : 0;
}

Result<void> check_lease(Reply& reply) {
  if (interval_of(reply) >= 1) return {};
  return Error(ErrorKind::unavailable,
               "the response to a registration has no lease.interval_s; check that this is a muster node");
}

bool may_return(const std::string& replacement) {
  return replacement == "registered" || replacement == "left" || replacement == "evicted";
}

}  // namespace

Keeper::Keeper(Engine& engine, std::string service, const NewInstance& instance, std::string fields,
               std::int64_t incarnation)
    : Task(engine.loop, engine.environment),
      engine_(engine),
      service_(std::move(service)),
      id_(instance.id),
      path_("/v1/services/" + escaped(service_) + "/instances/" + escaped(id_)),
      fields_(std::move(fields)),
      given_address_(instance.address),
      wanted_(instance.status),
      incarnation_(incarnation),
      interval_(interval_standard),
      requests_(std::make_shared<Stop>()),
      requests_end_(engine.loop) {}

/// Sends the request that is due.
boost::asio::awaitable<std::optional<Duration>> Keeper::step() {
  if (waits_ && give_up_at_) end(RegistrationState::cancelled, nullptr);
  if (is_over()) co_return std::nullopt;
  if (is_out()) {
    const auto next = co_await await_restore();
    co_return next;
  }
  if (cancel_due()) {
    const auto next = co_await cancel();
    co_return next;
  }
  const Result<void> sent = co_await send();
  if (sent) {
    failures_ = 0;
    co_return delay();
  }
  if (requests_->requested()) co_return Duration(0);  // the cancel is due
  if (accepted_ && replacement_ == "restored") {      // before the client has noticed the cancel
    const bool returned = co_await return_as_restored();
    if (!returned) begin_to_await_restore(sent.error());
    co_return Duration(0);
  }
  if (sent.error().kind == ErrorKind::refused) {
    if (outlasts(sent.error())) co_return Duration(0);
    co_return std::nullopt;
  }
  co_return back_off(sent.error());
}

boost::asio::awaitable<Result<void>> Keeper::send() {
  Result<void> sent;
  if (waits_) {
    sent = co_await ask_for_id();
  } else if (current_ != RegistrationState::registered) {
    sent = co_await register_instance();
  } else if (acknowledged_ != wanted_ || environment_.now() >= next_heartbeat_) {
    sent = co_await renew();
  }
  co_return sent;
}

boost::asio::awaitable<void> Keeper::finish() {
  if (!is_final(current_)) confirmed_ = false;
  requests_end_.cancel();
  settled_.happen();
  co_return;
}

/// Returns the time until the next request.
Duration Keeper::delay() const {
  if (waits_) return environment_.spread(interval_, 0.7, 1);
  if (current_ != RegistrationState::registered || acknowledged_ != wanted_) return Duration(0);
  const Duration due = std::min(next_heartbeat_, cancel_at().value_or(next_heartbeat_));
  return std::max(due - environment_.now(), Duration(0));
}

/// Returns the time until the next attempt after a request without a response.
Duration Keeper::back_off(const Error& error) {
  Duration wait = environment_.spread(doubled(engine_.settings.retry, failures_, interval_ / 3), 0.5, 1);
  failures_ = std::min(failures_ + 1, doublings_max);
  error_ = error;
  const Duration now = environment_.now();
  if (accepted_ && !waits_ && !give_up_at_ && now - renewed_at_ >= lease_ && !std::exchange(lapsed_, true)) {
    environment_.log("the lease of " + id_ + " of " + service_ +
                     " has ended, since no node accepted a heartbeat; callers may no longer find it");
  }
  if (const auto due = cancel_at(); due && *due > now) wait = std::min(wait, *due - now);
  return wait;
}

/// Sends a request that is not the cancel.
boost::asio::awaitable<Result<Reply>> Keeper::ask(Question question) {
  if (question.method != "DELETE") question.method = "PUT";
  const auto expected = question.problems;
  question.problems = {"unknown-instance", "stale-incarnation", "cancelled", "precondition-failed"};
  question.path = path_ + question.path;
  question.quiet = current_ == RegistrationState::cancelled;
  question.give_up = [this] { return cancel_due(); };
  // Nodes that hang must leave time to renew at another one. The instance may begin to leave during the request.
  question.deadline = [this, began = environment_.now()] {
    if (!give_up_at_)
      return began + (accepted_ ? std::max<Duration>(lease_ - interval_, interval_) : Duration(longest));
    return std::min<Duration>(began + engine_.settings.stop_timeout, *give_up_at_);
  };
  auto reply = co_await engine_.caller.ask(question, *requests_);
  replacement_.clear();
  if (!reply || reply->status < 400) co_return reply;
  replacement_ = text_of(member(*reply->document, "replacement"));
  next_incarnation_ = number_of(member(*reply->document, "next_incarnation"));
  if (std::find(expected.begin(), expected.end(), reply->problem) == expected.end()) co_return refusal(*reply);
  co_return reply;
}

/// Returns the body of a request: these fields, and the status and the incarnation.
std::string Keeper::with_status(Json fields, std::int64_t incarnation) const {
  fields["status"] = to_text(wanted_);
  if (incarnation != 0) fields["incarnation"] = incarnation;
  return compact(fields);
}

/// `returns_as` is the incarnation with which a replaced registration returns.
boost::asio::awaitable<Result<void>> Keeper::register_instance(std::int64_t returns_as) {
  const Address address = co_await choose_address(given_address_, engine_.nodes.home(),
                                                  engine_.settings.connect_timeout, engine_.resolver, *requests_);
  Json document = *parse_json(fields_);
  if (!address.ip.empty()) document["address"] = address.ip;
  const Status status = wanted_;
  Question question;
  question.body = with_status(std::move(document), returns_as != 0 ? returns_as : incarnation_);
  if (returns_as != 0) {
    question.tag = std::string("*");
    question.problems = {"stale-incarnation", "cancelled", "precondition-failed"};
  }
  if (!accepted_ && incarnation_ != 0) question.problems = {"stale-incarnation", "cancelled"};
  question.check = check_lease;
  const auto reply = co_await ask(std::move(question));
  if (!reply) co_return reply.error();
  if (reply->status < 400) {
    accepted(*reply, status);
  } else if (!accepted_) {  // else another process has returned first
    // The wall clock was set back: let the node choose the incarnation.
    incarnation_ = next_incarnation_;
  }
  co_return Result<void>();
}

void Keeper::accepted(const Reply& reply, Status status) {
  ++engine_.caller.stats().registrations;
  accepted_ = true;
  interval_ = seconds_of(interval_of(reply));
  lease_ = seconds_of(std::max(number_of(member(member(*reply.document, "lease"), "duration_s")), interval_of(reply)));
  renewed_now();
  current_ = RegistrationState::registered;
  address_ = text_of(member(*reply.document, "address"));
  acknowledge(status);
  if (std::exchange(waits_, false) || returning_ || incarnation_ == 0)
    incarnation_ = number_of(member(*reply.document, "incarnation"));
  ports_.clear();
  for (const char* name : {"port", "secure_port"}) {
    if (const auto port = number_of(member(*reply.document, name)); port > 0)
      ports_.push_back(static_cast<std::uint16_t>(port));
  }
  settled_.happen();
}

void Keeper::renewed_now() {
  renewed_at_ = environment_.now();
  next_heartbeat_ = renewed_at_ + environment_.spread(interval_, 0.7, 1);
  if (std::exchange(lapsed_, false)) environment_.log(id_ + " of " + service_ + " is registered again");
}

/// Sends the status if no node has accepted it, else a heartbeat.
boost::asio::awaitable<Result<void>> Keeper::renew() {
  if (open_at_ && wanted_ == Status::up) {
    const auto error = co_await connect_error(loop_, *open_at_, engine_.settings.connect_timeout);
    if (error == boost::asio::error::connection_refused) {
      auto withdrawn = co_await withdraw();
      co_return withdrawn;
    }
  }
  const Status status = wanted_;
  Question question;
  question.path = acknowledged_ == status ? "/renew" + fence() : "/status";
  if (acknowledged_ != status) question.body = with_status(Json::object(), incarnation_);
  // After these problems the client registers the instance again, with the same incarnation. The response to that
  // request decides whether the registration has ended.
  question.problems = {"unknown-instance", "cancelled"};
  const auto reply = co_await ask(std::move(question));
  if (!reply) co_return reply.error();
  if (reply->status >= 400) {
    if (replacement_ == "evicted") co_return refusal(*reply);  // it must check its port first
    current_ = RegistrationState::registering;
    co_return Result<void>();
  }
  renewed_now();
  acknowledge(status);
  ++renewals_;
  ++engine_.caller.stats().renewals;
  co_return Result<void>();
}

/// Returns whether the registration may return after this refusal. Otherwise ends it.
bool Keeper::outlasts(const Error& refusal) {
  if (accepted_ && may_return(replacement_)) {
    begin_to_wait("a later process has registered the same id");
  } else if (replacement_ == "cancelled" || (!waits_ && refusal.status == 410)) {
    begin_to_await_restore(refusal);
  } else {
    end(waits_ || refusal.status == 409 ? RegistrationState::replaced : RegistrationState::refused, &refusal);
  }
  return waits_;
}

void Keeper::begin_to_wait(const std::string& why) {
  const Error error(ErrorKind::unavailable, why + ". It may register again once the id is free and its port is open");
  end(RegistrationState::replaced, &error);
  waits_ = true;
  lapsed_ = true;
  free_since_.reset();
}

/// Asks what has become of the replacement, and returns to the registry if the contract allows that.
boost::asio::awaitable<Result<void>> Keeper::ask_for_id() {
  Question question;
  question.path = "/renew" + fence();
  question.problems = {"unknown-instance", "stale-incarnation", "cancelled"};
  const auto reply = co_await ask(std::move(question));
  if (!reply) co_return reply.error();
  Result<void> result;
  if (reply->status < 400) {  // the node has this incarnation after all
    current_ = RegistrationState::registering;
    waits_ = false;
    co_return result;
  }
  if (!may_return(replacement_) && replacement_ != "unknown") co_return refusal(*reply);
  if (!free_since_) free_since_ = environment_.now();
  if (replacement_ == "registered") free_since_.reset();
  const bool lets_others_first = replacement_ == "unknown" || wanted_ == Status::starting;
  if (!free_since_ || (lets_others_first && environment_.now() < *free_since_ + lease_)) co_return result;
  open_at_.reset();
  const std::vector<Place> places = own_places(address_, ports_);
  for (const Place& place : places) {
    const auto error = co_await connect_error(loop_, place, engine_.settings.connect_timeout);
    if (give_up_at_) co_return result;
    if (error) continue;
    open_at_ = place;
    break;
  }
  const std::int64_t next = std::max(next_incarnation_, incarnation_);
  if (open_at_ || places.empty()) result = co_await register_instance(next);
  co_return result;
}

/// Gives the id up again. The port that let the instance return may have been another process's.
boost::asio::awaitable<Result<void>> Keeper::withdraw() {
  Question question;
  question.method = "DELETE";
  question.path = fence();
  question.problems = {"unknown-instance", "stale-incarnation", "cancelled"};
  const auto reply = co_await ask(std::move(question));
  if (!reply) co_return reply.error();
  --incarnation_;  // the nodes then tell of this one as of a replacement
  begin_to_wait("its port has closed");
  co_return Result<void>();
}

/// Returns a query that limits a request to this incarnation, so that it cannot affect a newer one.
std::string Keeper::fence() const {
  return incarnation_ == 0 ? "" : "?incarnation=" + std::to_string(incarnation_);
}

}  // namespace muster::registry
