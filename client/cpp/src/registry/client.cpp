#include "muster/client.hpp"

#include <openssl/crypto.h>

#include <csignal>

#include "client/cpp/src/registry/complete_settings.hpp"
#include "client/cpp/src/registry/core.hpp"
#include "client/cpp/src/registry/names.hpp"

namespace muster {

Result<Client> Client::create(Settings settings) {
  // A static client may still use TLS when OpenSSL would clean up at the end of the program.
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
  auto complete = registry::complete(std::move(settings));
  if (!complete) return complete.error();
  if (const auto valid = registry::check_certificates(*complete); !valid) return valid.error();
  return Client(registry::Core::create(std::move(*complete)));
}

Client& Client::operator=(Client&& other) noexcept {
  if (this != &other) {
    if (core_ && !core_->forked()) (void)core_->close(std::chrono::milliseconds(0));
    core_ = std::move(other.core_);
  }
  return *this;
}

Client::~Client() {
  if (core_ && !core_->forked()) (void)core_->close(std::chrono::milliseconds(0));
}

Result<Registration> Client::register_instance(const NewInstance& instance) {
  if (core_->forked()) return core_->closed();
  const auto keeper = core_->sync([&] { return core_->add(instance); });
  if (!keeper) return keeper.error();
  core_->wait([&](std::function<void()> done) { (*keeper)->settled().then(std::move(done)); },
              core_->engine().settings.ready_timeout);
  return Registration(core_, *keeper);
}

Result<Service> Client::service(std::string_view name, const ServiceOptions& options) {
  const auto key = registry::service_key(name);
  if (!key) return key.error();
  if (options.slow_start != registry::limited(options.slow_start)) {
    return Error(ErrorKind::invalid,
                 "slow_start is " + std::to_string(options.slow_start.count()) + " ms; give 0 ms to 100 days");
  }
  if (core_->forked()) return core_->closed();
  return core_->sync([&]() -> Result<Service> {
    const auto front = core_->front(*key);
    if (!front) return front.error();
    return Service(core_, *front, (*front)->select(options, core_->engine().settings));
  });
}

Result<void> Client::close() {
  return core_->close(core_->engine().settings.drain);
}

Result<void> Client::close(std::chrono::milliseconds drain) {
  return core_->close(registry::limited(drain));
}

void Client::close_on_sigterm(std::function<void()> then) {
  if (core_->forked()) return;
  sigset_t blocked;
  pthread_sigmask(SIG_SETMASK, nullptr, &blocked);
  if (sigismember(&blocked, SIGTERM) == 1) {
    core_->sync([&] {
      core_->engine().environment.log(
          "this thread blocks SIGTERM. If the program takes it with sigwait or signalfd, the client cannot drain on "
          "it; call close() there");
    });
  }
  if (then) {
    // The client's threads block signals. Processes that `then` starts would inherit that.
    then = [blocked, own = std::move(then)] {
      pthread_sigmask(SIG_SETMASK, &blocked, nullptr);
      own();
    };
  }
  core_->sync([&] { core_->close_on_sigterm(std::move(then)); });
}

Nodes Client::nodes() const {
  if (core_->forked()) return {};
  return core_->sync([&] { return core_->engine().nodes.show(); });
}

Stats Client::stats() const {
  if (core_->forked()) return {};
  return core_->sync([&] { return core_->stats(); });
}

Address Client::address() const {
  return core_->address();
}

}  // namespace muster
