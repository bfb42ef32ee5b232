#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "client/cli/register/claim.hpp"
#include "client/cli/register/options.hpp"
#include "muster/client.hpp"

namespace muster::cli {

/// The registration of a program, whose status follows the program's port. No function throws, and none waits for the
/// registry, except `cancel`.
class Presence {
 public:
  using Clock = std::chrono::steady_clock;

  /// Looks whether the port is open already. Starts no thread: `update` does.
  explicit Presence(const RegisterOptions& options);

  /// Registers, and sets the status. Returns the time until it should be called again.
  std::chrono::milliseconds update();

  /// Reports OUT_OF_SERVICE. Callers have had the time to notice once `drained` is true.
  void leave();
  bool leaving() const { return drain_end_.has_value(); }
  bool drained() const { return drain_end_ && Clock::now() >= *drain_end_; }

  /// Whether the registry has ended the registration. That is final.
  bool lost() const { return lost_; }

  /// Whether the port is open, although it was not before the program started.
  bool port_has_opened() const;

  /// Takes at most `Settings::stop_timeout`. Returns false if no node has accepted the cancel of a listed instance.
  /// Operators see `failure` in the event.
  bool cancel(const std::string& failure = "");

 private:
  void register_at(const std::string& address);
  void follow_loss(const RegistrationInfo& info);
  bool has_moved(const RegistrationInfo& info);
  void follow_port(const std::string& address);
  bool port_is_open(const std::string& address);
  void try_other_address(const std::string& address, const std::vector<std::string>& listening);
  void register_failed_start();
  void announce(const RegistrationInfo& info);
  void warn(const std::string& text);

  const RegisterOptions& options_;
  Claim claim_;
  std::optional<Client> client_;
  std::optional<Registration> registration_;
  Clock::time_point register_after_;
  Clock::time_point connect_after_;
  bool connected_ = false;  ///< The result of the last connection to the port.
  std::optional<Status> announced_;
  std::optional<Clock::time_point> drain_end_;
  std::optional<Clock::time_point> moved_since_;  ///< When the id was first seen UP elsewhere.
  bool lost_ = false;
  bool was_open_ = false;
  bool replaced_ = false;  ///< Another process has the id, and the client may get it back.
  Clock::time_point doubt_after_ = Clock::time_point::max();  ///< When to say that the port is still closed.
  std::string last_warning_;
};

}  // namespace muster::cli
