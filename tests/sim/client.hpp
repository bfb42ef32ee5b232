#pragma once

#include <map>
#include <optional>
#include <string>

#include "server/core/values/command.hpp"
#include "tests/sim/apis.hpp"
#include "tests/sim/network.hpp"
#include "tests/sim/sim_node.hpp"

namespace muster::sim {

/// One instance of a service, as the world runs it.
struct ClientOptions {
  core::Key key;
  Api api = Api::native;
  std::string address = "10.0.0.1";
  std::string zone;
  model::LeaseRequest lease{10, 30};
  /// The real time between renewals, and how much it varies. It may differ from the interval in `lease`.
  Time interval = 10s;
  unsigned jitter_percent = 5;
  /// A native client may let the node choose the incarnation.
  bool gives_incarnation = true;
  /// The error of the client's clock.
  std::chrono::milliseconds clock_offset{0};
};

/// A program that keeps one instance registered, like common clients do. It registers until it gets a response, renews
/// at its interval, and registers again when the node does not know the instance. A Eureka client changes its status by
/// registering again with a newer dirty timestamp.
class SimClient {
 public:
  SimClient(Schedule& schedule, Random random, Network& network, Network::Link link, SimNode& node,
            ClientOptions options);
  SimClient(const SimClient&) = delete;
  SimClient& operator=(const SimClient&) = delete;

  /// Starts a new process: a new incarnation, which registers at once.
  void start();
  /// Kills the process. Requests that it has sent still arrive.
  void kill() { ++run_; }
  /// Cancels the registration and ends the process, as a clean shutdown does.
  void cancel();
  /// Changes the status that the instance reports.
  void set_status(model::Status status);
  void set_metadata(const std::string& name, const std::string& value);

  /// Sends any command over this client's link.
  void send(core::Command command);

  bool alive() const { return alive_run_ == run_; }
  const ClientOptions& options() const { return options_; }
  const core::Key& key() const { return options_.key; }
  Network::Link link() const { return link_; }
  core::CallerPtr caller() const { return caller_; }

  /// The registration that the client would send now.
  core::Register registration() const;

 private:
  using Answer = std::function<void(const core::Outcome&)>;

  void register_now();
  void renew();
  void plan_renewal(Time delay);
  void ask(core::Command command, Answer answer);
  Time jittered(Time span);
  std::int64_t clock_ms() const;

  Schedule& schedule_;
  Random random_;
  Network& network_;
  Network::Link link_;
  SimNode& node_;
  ClientOptions options_;
  core::CallerPtr caller_;
  model::Status status_ = model::Status::up;
  std::map<std::string, std::string> metadata_;
  std::uint64_t run_ = 0;
  std::uint64_t alive_run_ = ~std::uint64_t{0};
  bool registered_ = false;
  std::int64_t dirty_ms_ = 0;
  core::Incarnation incarnation_ = 0;
};

/// A payload like that of a real instance, but small enough for thousands of instances.
model::Payload payload_of(const ClientOptions& options, const std::map<std::string, std::string>& metadata);

}  // namespace muster::sim
