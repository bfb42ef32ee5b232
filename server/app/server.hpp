#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "config/load.hpp"
#include "server/api/apis.hpp"
#include "server/app/cluster/cluster.hpp"
#include "server/app/cluster/watcher_census.hpp"
#include "server/app/command_line.hpp"
#include "server/app/events/event_log.hpp"
#include "server/app/process/background.hpp"
#include "server/app/process/log.hpp"
#include "server/app/process/loop_watch.hpp"
#include "server/app/process/memory_keeper.hpp"
#include "server/app/process/signals.hpp"
#include "server/app/registry/checked_instances.hpp"
#include "server/app/registry/registry_loop.hpp"
#include "server/app/registry/saved_state.hpp"
#include "server/app/registry/snapshots.hpp"
#include "server/app/start_inputs.hpp"
#include "server/app/status/metrics.hpp"
#include "server/app/status/missing_nodes.hpp"
#include "server/app/status/own_faults.hpp"
#include "server/app/status/peers_document.hpp"
#include "server/net/checks/prober.hpp"
#include "server/net/server.hpp"
#include "server/parts/parts.hpp"
#include "server/store/data_directory.hpp"

namespace muster::app {

/// The whole daemon: creates and connects the parts of all folders. Members are in the order of their dependencies. All
/// of them use one loop, which run() runs on the calling thread.
class Server {
 public:
  /// `log` and `signals` must outlive this object. Throws StartRefused.
  Server(CommandLine command_line, config::Loaded configuration, Log& log, Signals& signals);
  ~Server();

  /// Listens and serves until a signal stops it. Throws StartRefused if it cannot listen.
  ExitCode run();

 private:
  enum class State : std::uint8_t { starting, serving, draining };

  void start_listening();
  void join_cluster();
  void finish();
  bool ready() const { return state_ == State::serving && registry_.ready(); }
  core::Settings core_settings_now() const;
  core::Settings core_settings_at_start(const SavedState& saved) const;
  void detect_crashes();
  void watch_overload();
  api::Access::Sources access_sources();
  void apply_credentials();
  void log_exposure();
  std::string scheme() const;
  api::Apis::Sources api_sources();
  WatcherCensus::Sources census_sources();
  parts::Surroundings surroundings();
  ClusterFacts cluster_facts(bool with_retired = false);
  std::string peers_document_now();
  std::string events_document(const api::v1::EventQuery& query) const;
  std::string own_address() const;
  void on_stop(int signal);
  void on_reload();
  bool apply_secrets();
  void check_next_start(const config::Settings& settings);
  void apply(const config::Settings& settings);
  void reconfigure_registry();
  net::Limits limits_within_open_files();
  const char* state_name() const;
  std::string not_ready_reason() const;
  std::string node_document_now() const;
  core::WallMs certificate_expiry_ms() const;  ///< 0 without TLS
  std::vector<std::string> warnings_now() const;
  MetricsSnapshot metrics_now();
  void send_metrics(std::function<void(std::string)> done);
  void schedule_alert_review();
  void review_alerts(bool retirements_changed = false);
  peer::Notices notices_now() const;
  void take_notices(const peer::Notices& notices);
  OwnFacts own_facts();
  std::vector<api::v1::GoneService> gone_services() const;
  std::string alerts_document_now();
  std::optional<api::Problem> refusal_to_retire_service(const std::string& name) const;
  std::optional<api::Problem> refusal_to_retire_node(const ClusterFacts& facts, const std::string& address) const;
  api::v1::Retired retire(peer::RetiredKind kind, std::string name, const core::Caller& caller);

  const CommandLine command_line_;
  config::Loaded configuration_;
  Log& log_;
  Signals& signals_;
  const std::size_t open_files_max_;
  const core::WallMs started_ms_;
  const core::Monotonic started_;
  const StartInputs inputs_;
  ClusterSecrets secrets_ = inputs_.secrets;  ///< those in use
  State state_ = State::starting;
  ExitCode exit_code_ = exit_good;

  boost::asio::io_context loop_;
  std::optional<store::DataDirectory> data_directory_;
  const model::Origin origin_;
  EventLog events_;
  std::optional<Audit> audit_;
  std::optional<SavedState> saved_;  ///< the state read from disk, until the registry has loaded it
  const std::uint64_t unusable_saved_records_ = saved_ ? saved_->unusable : 0;
  RegistryLoop registry_;
  net::Prober prober_;
  Background background_;
  api::Access access_;
  api::Apis apis_;
  net::Server net_;
  Credentials credentials_;
  LoopWatch watch_;
  MemoryKeeper memory_;
  Retirements retirements_;
  std::optional<Snapshots> snapshots_;
  CheckedInstances checked_;
  std::optional<Cluster> cluster_;
  MissingNodes missing_nodes_;
  OwnFaults own_faults_;
  std::vector<peer::Fault> faults_;  ///< at the last review
  boost::asio::steady_timer review_timer_{loop_};
  WatcherCensus census_{loop_, census_sources()};
  parts::Parts parts_{surroundings()};
};

}  // namespace muster::app
