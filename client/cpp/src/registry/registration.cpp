#include "muster/registration.hpp"

#include <utility>

#include "client/cpp/src/registry/active_calls.hpp"
#include "client/cpp/src/registry/core.hpp"

namespace muster {

std::string_view to_text(RegistrationState state) {
  switch (state) {
    case RegistrationState::registering:
      return "registering";
    case RegistrationState::registered:
      return "registered";
    case RegistrationState::refused:
      return "refused";
    case RegistrationState::replaced:
      return "replaced";
    case RegistrationState::cancelled:
      return "cancelled";
  }
  return "";
}

ActiveCall::ActiveCall(std::shared_ptr<registry::ActiveCalls> calls) : calls_(std::move(calls)) {
  calls_->begin();
}

ActiveCall& ActiveCall::operator=(ActiveCall&& other) noexcept {
  if (this != &other) {
    end();
    calls_ = std::move(other.calls_);
  }
  return *this;
}

ActiveCall::~ActiveCall() {
  end();
}

void ActiveCall::end() noexcept {
  if (calls_) calls_->end();
}

Registration::Registration(std::shared_ptr<registry::Core> core, std::shared_ptr<registry::Keeper> keeper)
    : core_(std::move(core)), keeper_(std::move(keeper)), calls_(keeper_->calls()) {}

Registration& Registration::operator=(Registration&& other) noexcept {
  if (this != &other) {
    leave();
    keeper_ = std::move(other.keeper_);  // before the core, which it needs
    core_ = std::move(other.core_);
    calls_ = std::move(other.calls_);
  }
  return *this;
}

Registration::~Registration() {
  leave();
}

void Registration::leave() noexcept {
  if (!keeper_) return;
  if (core_->forked()) {
    new std::shared_ptr(std::move(keeper_));  // never destroyed: its timers may need a lock that the parent had locked
  } else {
    core_->sync([&] { keeper_->leave(registry::Duration(0)); });  // the log says if it fails
  }
}

void Registration::set_status(Status status) {
  if (core_->forked()) return;
  core_->sync([&] { keeper_->set_status(status); });
}

RegistrationInfo Registration::info() const {
  if (!core_->forked()) return core_->sync([&] { return keeper_->info(); });
  RegistrationInfo info;
  info.error = core_->closed();
  return info;
}

ActiveCall Registration::begin_call() {
  return ActiveCall(calls_);
}

Result<void> Registration::drain(std::chrono::milliseconds calls) {
  if (core_->forked()) return core_->closed();
  if (core_->on_loop()) return registry::Core::cannot_wait();
  auto cancelled = cancel(core_->engine().settings.drain);
  const int left = calls_->wait(registry::limited(calls));
  if (!cancelled || left == 0) return cancelled;
  return Error(ErrorKind::unavailable, std::to_string(left) + " calls have not ended after " +
                                           std::to_string(calls.count()) + " ms; give them more time, or abandon them");
}

Result<void> Registration::cancel(std::chrono::milliseconds drain, std::string_view failure) {
  if (core_->forked()) return core_->closed();
  if (core_->on_loop()) return registry::Core::cannot_wait();
  core_->wait([&](std::function<void()> done) {
    keeper_->leave(registry::limited(drain), failure);
    keeper_->ended().then(std::move(done));
  });
  return core_->sync([&] { return keeper_->cancelled(); });
}

}  // namespace muster
