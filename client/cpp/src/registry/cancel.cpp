#include <algorithm>
#include <boost/asio/use_awaitable.hpp>

#include "client/cpp/src/registry/keeper.hpp"
#include "client/cpp/src/registry/names.hpp"

namespace muster::registry {

void Keeper::leave(Duration drain, std::string_view failure) {
  if (is_out()) {
    end(RegistrationState::cancelled, nullptr);
    (*requests_)();
    wake();
    return;
  }
  if (!failure.empty()) failure_ = failure;
  const Duration now = environment_.now();
  const Duration limit = now + drain + engine_.settings.stop_timeout;
  if (is_over() || (give_up_at_ && limit >= *give_up_at_)) return;
  if (!give_up_at_) failures_ = 0;
  give_up_at_ = limit;
  drain_ = drain;
  if (drain > Duration(0)) wanted_ = Status::out_of_service;
  if (acknowledged_ == Status::out_of_service) draining_since_ = now;
  requests_end_.expires_after(latest_cancel() - now);
  requests_end_.async_wait([requests = requests_](boost::system::error_code error) {
    if (!error) (*requests)();
  });
  wake();
}

/// Returns when to send the cancel at the latest.
Duration Keeper::latest_cancel() const {
  return *give_up_at_ - engine_.settings.stop_timeout / 2;
}

/// Returns when to send the cancel, or nothing if the instance stays.
std::optional<Duration> Keeper::cancel_at() const {
  if (!give_up_at_) return std::nullopt;
  if (drain_ == Duration(0)) return Duration(0);
  return draining_since_ ? std::min(*draining_since_ + drain_, latest_cancel()) : latest_cancel();
}

/// Returns whether the time for the cancel has come. No other request may be sent then. An instance that no node has
/// accepted needs no drain.
bool Keeper::cancel_due() const {
  const auto due = cancel_at();
  return due && (!accepted_ || environment_.now() >= *due || requests_->requested());
}

/// Records the status that a node has accepted.
void Keeper::acknowledge(Status status) {
  acknowledged_ = status;
  if (give_up_at_ && status == Status::out_of_service && !draining_since_) draining_since_ = environment_.now();
}

/// Sends the cancel, again and again until the time limit.
boost::asio::awaitable<std::optional<Duration>> Keeper::cancel() {
  if (!cancelling_) {
    cancelling_ = true;
    failures_ = 0;
  }
  Question question;
  question.method = "DELETE";
  question.path = path_ + fence();
  if (!failure_.empty()) question.path += (fence().empty() ? "?reason=" : "&reason=") + escaped(failure_);
  question.problems = {"unknown-instance", "stale-incarnation", "cancelled"};
  question.deadline = [end = *give_up_at_] { return end; };
  const auto reply = co_await engine_.caller.ask(question, stop_);
  if (!reply && reply.error().kind != ErrorKind::refused) {
    const Duration wait = back_off(reply.error());
    if (environment_.now() + wait < *give_up_at_) co_return wait;
  }
  confirmed_ = static_cast<bool>(reply);
  end(RegistrationState::cancelled, reply ? nullptr : &reply.error());
  co_return std::nullopt;
}

Result<void> Keeper::cancelled() const {
  if (confirmed_) return {};
  const std::string why = error_ ? " (" + error_->message + ")" : "";
  return Error(ErrorKind::unavailable, "no node accepted the cancel of " + id_ + " of " + service_ + why +
                                           "; it is removed when its lease ends");
}

}  // namespace muster::registry
