#include <algorithm>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "client/cpp/src/registry/keeper.hpp"

namespace muster::registry {

namespace {

constexpr std::chrono::hours restore_within(1);  // for this time an operator can undo a cancel

}  // namespace

/// Shows the registration as cancelled. Unless the program has left, which is final, it goes on asking the nodes.
void Keeper::begin_to_await_restore(const Error& refusal) {
  end(RegistrationState::cancelled, &refusal);
  waits_ = accepted_ && !give_up_at_;
  restore_until_ = environment_.now() + restore_within;
  next_heartbeat_ = environment_.now() + environment_.spread(interval_, 0.7, 1);
}

/// The step of a registration that an operator has cancelled. It ignores all answers except "restored".
boost::asio::awaitable<std::optional<Duration>> Keeper::await_restore() {
  if (environment_.now() >= restore_until_) {
    end(RegistrationState::cancelled, nullptr);
    co_return std::nullopt;
  }
  if (environment_.now() >= next_heartbeat_) {
    Question question;
    question.path = "/renew" + fence();
    [[maybe_unused]] const auto reply = co_await ask(std::move(question));
    next_heartbeat_ = environment_.now() + environment_.spread(interval_, 0.7, 1);
    if (replacement_ == "restored") {
      const bool returned = co_await return_as_restored();
      if (returned) co_return Duration(0);
    }
  }
  co_return std::max(std::min(next_heartbeat_, restore_until_) - environment_.now(), Duration(0));
}

/// Registers again after the answer "restored". Returns whether a node has accepted that.
boost::asio::awaitable<bool> Keeper::return_as_restored() {
  if (is_over() || give_up_at_) co_return false;
  lapsed_ = true;  // so that the log tells of the return
  returning_ = true;
  const auto sent = co_await register_instance(std::max(next_incarnation_, incarnation_));
  returning_ = false;
  co_return sent && !lapsed_;
}

}  // namespace muster::registry
