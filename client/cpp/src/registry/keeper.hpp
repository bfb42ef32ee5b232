#pragma once

#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/cpp/src/registry/active_calls.hpp"
#include "client/cpp/src/registry/engine.hpp"
#include "muster/registration.hpp"

namespace muster::registry {

/// Returns the fields of a registration that do not change, as a JSON object. Returns an error if they are wrong.
Result<std::string> fields_of(const NewInstance& instance);

bool is_final(RegistrationState state);

/// Keeps one instance registered: sends one request after another, so that the cancel is always the last one.
class Keeper final : public Task {
 public:
  Keeper(Engine& engine, std::string service, const NewInstance& instance, std::string fields,
         std::int64_t incarnation);

  RegistrationInfo info() const;
  RegistrationState state() const;
  /// Happens when a node has accepted the registration, or the registration has ended.
  Event& settled() { return settled_; }

  /// The calls that the program serves. Thread-safe.
  const std::shared_ptr<ActiveCalls>& calls() const { return calls_; }

  void set_status(Status status);

  /// Starts to drain and to cancel the instance. A second call can only shorten the drain, or name a failure.
  void leave(Duration drain, std::string_view failure = {});
  /// Whether an operator has cancelled it, and it only waits for a restore. Then `leave` ends it without a request.
  bool is_out() const { return current_ == RegistrationState::cancelled && waits_ && !returning_; }
  /// Returns an error if no node accepted the cancel. Call it when the task has ended.
  Result<void> cancelled() const;

 protected:
  boost::asio::awaitable<std::optional<Duration>> step() override;
  boost::asio::awaitable<void> finish() override;

 private:
  boost::asio::awaitable<Result<void>> send();
  boost::asio::awaitable<Result<void>> register_instance(std::int64_t returns_as = 0);
  boost::asio::awaitable<Result<void>> ask_for_id();
  boost::asio::awaitable<Result<void>> withdraw();
  std::string with_status(Json fields, std::int64_t incarnation) const;
  boost::asio::awaitable<Result<void>> renew();
  boost::asio::awaitable<Result<Reply>> ask(Question question);
  boost::asio::awaitable<std::optional<Duration>> cancel();
  boost::asio::awaitable<std::optional<Duration>> await_restore();
  boost::asio::awaitable<bool> return_as_restored();

  void accepted(const Reply& reply, Status status);
  bool outlasts(const Error& refusal);
  void begin_to_wait(const std::string& why);
  void begin_to_await_restore(const Error& refusal);
  bool is_over() const { return is_final(current_) && !waits_; }
  void acknowledge(Status status);
  void renewed_now();
  std::string fence() const;
  void end(RegistrationState state, const Error* error);
  Duration delay() const;
  Duration back_off(const Error& error);
  Duration latest_cancel() const;
  std::optional<Duration> cancel_at() const;
  bool cancel_due() const;

  Engine& engine_;
  const std::string service_;
  const std::string id_;
  const std::string path_;
  const std::string fields_;         ///< Of the registration, as a JSON object.
  const std::string given_address_;  ///< Empty if the program gave none.
  const std::shared_ptr<ActiveCalls> calls_ = std::make_shared<ActiveCalls>();

  RegistrationState current_ = RegistrationState::registering;
  Status wanted_;
  std::optional<Status> acknowledged_;
  std::int64_t incarnation_;  ///< 0: the node chooses it.
  std::string address_;
  std::uint64_t renewals_ = 0;
  std::optional<Error> error_;
  int failures_ = 0;       ///< In a row.
  bool accepted_ = false;  ///< Whether a node has accepted the registration.
  Duration interval_;      ///< Between heartbeats.
  Duration next_heartbeat_{0};
  Duration lease_{0};  ///< How long the registry keeps the instance without a heartbeat.
  Duration renewed_at_{0};
  bool lapsed_ = false;  ///< The log says that it is not registered.
  Event settled_;

  bool waits_ = false;                  ///< It is replaced or an operator has cancelled it, and it may return.
  std::string replacement_;             ///< What has become of the process that took the id, by the last response.
  std::int64_t next_incarnation_ = 0;   ///< The one with which to return, by the last response.
  Duration restore_until_{0};           ///< Until when an operator can undo the cancel.
  bool returning_ = false;              ///< It registers at this moment, since an operator has restored it.
  std::optional<Duration> free_since_;  ///< Since when the nodes have said that nobody has the id.
  std::vector<std::uint16_t> ports_;    ///< Those that the node recorded.
  std::optional<Place> open_at_;        ///< The port whose being open let it return.

  std::optional<Duration> give_up_at_;      ///< When to give up leaving. Without it the instance stays.
  Duration drain_{0};                       ///< How long the instance is OUT_OF_SERVICE.
  std::optional<Duration> draining_since_;  ///< When a node accepted that status.
  std::string failure_;                     ///< The reason that the cancel gives, if any.
  bool cancelling_ = false;                 ///< Only the cancel may be sent now.
  bool confirmed_ = true;                   ///< Whether a node accepted the cancel.
  /// Ends all requests but the cancel, when the cancel is due at the latest.
  const std::shared_ptr<Stop> requests_;
  boost::asio::steady_timer requests_end_;
};

}  // namespace muster::registry
