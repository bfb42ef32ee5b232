#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "muster/endpoint.hpp"
#include "muster/error.hpp"

namespace muster {

namespace registry {
class ActiveCalls;
class Core;
class Keeper;
}  // namespace registry

/// Describes an instance to register. Only `service` and `id` are required.
struct NewInstance {
  std::string service;
  std::string id;
  std::uint16_t port = 0;         ///< 0 if it has none.
  std::uint16_t secure_port = 0;  ///< The port for TLS. 0 if it has none.
  /// An IP address. If it is empty, MUSTER_ADDRESS, else POD_IP, else that of the network interface that leads to the
  /// registry.
  std::string address = {};
  std::string zone = {};
  std::map<std::string, std::string> metadata = {};
  /// The first status. STARTING means that the instance gets no calls before `Registration::up`.
  Status status = Status::starting;
  std::chrono::seconds lease_interval{0};  ///< Time between heartbeats. 0: the node chooses.
  std::chrono::seconds lease_duration{
      0};  ///< Time without a heartbeat after which the instance is removed. 0: as above.
  /// Further fields of the API, as a JSON object: `{"health_check_url": "http://…"}`.
  std::string fields = {};
};

enum class RegistrationState {
  registering,  ///< No node has accepted it yet, or the registry has forgotten it. The client keeps trying.
  registered,   ///< The client renews the lease.
  refused,      ///< Final: a node refused the request as wrong.
  replaced,     ///< A later process has taken the id. It may return, unless the error is of the kind `refused`.
  cancelled,    ///< By this client, which is final; or by an operator, who can restore it within an hour.
};

std::string_view to_text(RegistrationState state);

/// The details of a registration at one moment.
struct RegistrationInfo {
  std::string service;  ///< In lower case.
  std::string id;
  RegistrationState state = RegistrationState::registering;
  Status status = Status::unknown;          ///< The one that was set last.
  std::optional<Status> acknowledged = {};  ///< The last one that a node accepted.
  std::int64_t incarnation = 0;             ///< 0 if it is not known yet.
  std::string address = {};                 ///< The one that the node recorded. Empty if it is not known yet.
  std::uint64_t renewals = 0;               ///< Accepted heartbeats.
  /// The time since a node last accepted the registration or a heartbeat. If it is longer than the lease, the registry
  /// may have removed the instance.
  std::optional<std::chrono::milliseconds> age = {};
  std::optional<Error> error = std::nullopt;  ///< The last one. It stays after a success, so check `state` first.
};

/// Marks one call that the program serves. `Registration::drain` and `Client::close` wait until none is left.
class ActiveCall {
 public:
  ActiveCall(ActiveCall&& other) noexcept = default;
  ActiveCall& operator=(ActiveCall&& other) noexcept;
  ~ActiveCall();

 private:
  friend class Registration;
  explicit ActiveCall(std::shared_ptr<registry::ActiveCalls> calls);
  void end() noexcept;
  std::shared_ptr<registry::ActiveCalls> calls_;
};

/// An instance that this program has registered. The client renews its lease on a thread of its own, so a busy program
/// does not lose its registration.
///
/// The destructor begins to cancel the registration without a drain. That of the client waits until this is done. Call
/// `drain` before it if the instance may still get calls. The destructor may run before or after that of the client.
///
/// All functions are thread-safe, except for moving and destroying.
class Registration {
 public:
  Registration(Registration&& other) noexcept = default;
  Registration& operator=(Registration&& other) noexcept;
  ~Registration();

  /// Sets the status UP: the instance is ready for calls.
  void up() { set_status(Status::up); }

  /// Returns at once. The client sends the status until a node accepts it. A registration that may return keeps it for
  /// then; on one that has ended it has no effect.
  void set_status(Status status);

  RegistrationInfo info() const;
  RegistrationState state() const { return info().state; }

  /// Marks a call that the program serves now, until the result is destroyed. It takes no lock.
  ActiveCall begin_call();

  /// Leaves without failed calls: sets the status OUT_OF_SERVICE, continues the heartbeats until callers have noticed
  /// (the setting `drain`), cancels the registration, and waits until no `ActiveCall` is left, at most for `calls`.
  /// Returns an error if no node accepted the cancel, or if calls are left.
  Result<void> drain(std::chrono::milliseconds calls = std::chrono::seconds(30));

  /// Sets the status OUT_OF_SERVICE for this time, and then cancels the registration. It returns when that is done. The
  /// state is `cancelled` from the beginning. With 0 there is no drain. Give `failure` only if the program has failed:
  /// the nodes then record a crash with this reason, and not a planned stop.
  Result<void> cancel(std::chrono::milliseconds drain, std::string_view failure = {});

 private:
  friend class Client;
  Registration(std::shared_ptr<registry::Core> core, std::shared_ptr<registry::Keeper> keeper);
  void leave() noexcept;

  std::shared_ptr<registry::Core> core_;
  std::shared_ptr<registry::Keeper> keeper_;
  std::shared_ptr<registry::ActiveCalls> calls_;
};

}  // namespace muster
