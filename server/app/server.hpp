#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "config/load.hpp"
#include "server/api/access/taken_names.hpp"
#include "server/api/apis.hpp"
#include "server/app/attention/attention.hpp"
#include "server/app/cluster/active_secrets.hpp"
#include "server/app/cluster/cluster.hpp"
#include "server/app/cluster/watcher_census.hpp"
#include "server/app/command_line.hpp"
#include "server/app/configuration_watch.hpp"
#include "server/app/events/audit_access.hpp"
#include "server/app/events/event_log.hpp"
#include "server/app/history/history_requests.hpp"
#include "server/app/memory/memory_watch.hpp"
#include "server/app/process/background.hpp"
#include "server/app/process/host_addresses.hpp"
#include "server/app/process/log.hpp"
#include "server/app/process/loop_watch.hpp"
#include "server/app/process/service_manager.hpp"
#include "server/app/process/signals.hpp"
#include "server/app/registry/checked_instances.hpp"
#include "server/app/registry/registry_loop.hpp"
#include "server/app/registry/saved_state.hpp"
#include "server/app/registry/snapshots.hpp"
#include "server/app/start_inputs.hpp"
#include "server/app/status/alerts.hpp"
#include "server/app/status/configuration_report.hpp"
#include "server/app/status/damaged_data.hpp"
#include "server/app/status/metrics_page.hpp"
#include "server/app/status/near_limits.hpp"
#include "server/app/status/node_status.hpp"
#include "server/app/status/refusal_report.hpp"
#include "server/app/status/retire_requests.hpp"
#include "server/app/status/snapshot_requests.hpp"
#include "server/app/status/token_expiry.hpp"
#include "server/net/checks/pinger.hpp"
#include "server/net/checks/prober.hpp"
#include "server/net/server.hpp"
#include "server/parts/parts.hpp"
#include "server/store/data_directory.hpp"

namespace muster::app {

/// The whole daemon: creates and connects the parts of all folders, reloads their settings, and stops them. Members are
/// in the order of their dependencies. All of them use one loop, which run() runs on the calling thread.
class Server {
 public:
  /// `log`, `signals` and `manager` must outlive this object. Throws StartRefused.
  Server(CommandLine command_line, config::Loaded configuration, Log& log, Signals& signals, ServiceManager& manager);
  ~Server();

  /// Listens and serves until a signal stops it. Throws StartRefused if it cannot listen.
  ExitCode run();

 private:
  void start_listening();
  void join_cluster();
  void start_reporting();
  void finish();
  core::Settings core_settings_now() const;
  core::Settings core_settings_at_start(const SavedState& saved) const;
  void detect_crashes();
  void watch_overload();
  void watch_memory();
  void apply_memory_plan();
  std::vector<LimitUse> limit_uses() const;
  std::unique_ptr<api::TakenNames> index_taken_names();
  api::Access::Sources access_sources();
  void apply_credentials();
  void close_what_is_not_allowed();
  void log_exposure();
  std::string scheme() const { return credentials_.scheme(configuration_.settings.tls); }
  HistorySettings history_settings();
  api::Apis::Settings api_settings_now();
  api::Apis::Sources api_sources();
  api::v1::RecoveryActions recovery_actions();
  api::v1::ReleaseActions release_actions();
  std::string node_without_splits();
  WatcherCensus::Sources census_sources();
  parts::Surroundings surroundings();
  std::string own_address() const;
  void follow_host_addresses();
  std::optional<std::string> find_public_address() const;
  std::optional<std::string> address_for_other_hosts(std::uint16_t port, bool serves);
  void on_stop(int signal);
  void on_reload();
  void check_next_start(const config::Settings& settings);
  void apply(const config::Settings& settings);
  void reconfigure_registry();
  void follow_completeness(core::Completeness before, core::Completeness now);
  void note_refused_head(const api::Request& head, unsigned status);
  net::Limits connection_limits();

  const CommandLine command_line_;
  config::Loaded configuration_;
  Log& log_;
  Signals& signals_;
  ServiceManager& manager_;
  const std::size_t open_files_max_;
  net::Limits configured_limits_;  ///< before a memory limit lowers them
  const core::WallMs started_ms_;
  const core::Monotonic started_;
  const StartInputs inputs_;
  ActiveSecrets secrets_{inputs_.secrets, log_};
  ExitCode exit_code_ = exit_good;

  boost::asio::io_context loop_;
  std::optional<store::DataDirectory> data_directory_;
  const model::Origin origin_;
  EventLog events_;
  std::optional<Audit> audit_;
  AuditReport audit_report_{audit_};
  std::optional<AccessAudit> access_audit_;
  std::optional<SavedState> saved_;  ///< the state read from disk, until the registry has loaded it
  const std::uint64_t unusable_saved_records_ = saved_ ? saved_->unusable : 0;
  const std::optional<store::EmptyMark> empty_mark_ = mark_empty_start(configuration_.settings, saved_);
  HostAddresses host_addresses_{loop_, [this] { follow_host_addresses(); }};
  std::optional<std::string> public_address_ = find_public_address();
  RegistryLoop registry_;
  MemoryWatch memory_watch_{loop_, log_, configuration_.settings.memory, registry_};
  NearLimits near_limits_{[this] { return limit_uses(); }};
  Attention attention_{registry_, events_.history()};
  net::Prober prober_;
  net::Pinger pinger_{loop_};
  Background background_;
  HistoryRequests history_requests_{loop_, log_, events_.history(), registry_};
  const std::unique_ptr<api::TakenNames> taken_names_ = index_taken_names();
  api::Access access_;
  api::Apis apis_;
  api::ConfigurationRequests configuration_requests_{registry_, access_};
  ConfigurationReport configuration_report_{configuration_requests_};
  RefusalReport refusal_report_{registry_.refusals()};
  net::Server net_;
  Credentials credentials_;
  TokenExpiry token_expiry_{loop_, access_, [this] { close_what_is_not_allowed(); }};
  ConfigurationWatch configuration_watch_{loop_, log_, command_line_, inputs_.exposed_by};
  LoopWatch watch_;
  const Retirements retirements_{registry_.core()};
  std::optional<Snapshots> snapshots_;
  DurableStore store_;
  CheckedInstances checked_{loop_, log_, registry_, store_};
  std::optional<Cluster> cluster_;
  WatcherCensus census_{loop_, census_sources()};
  StoppedServices stopped_{events_.history(), census_};
  ReleaseWatch releases_{registry_, std::bind_front(&WatcherCensus::count, &census_),
                         [this] { return node_without_splits(); }};
  parts::Parts parts_{surroundings()};
  // These need the port and the cluster. They exist before the loop serves the first request.
  std::optional<DamagedData> damaged_data_;
  std::optional<DataWait> data_wait_;
  std::optional<NodeStatus> status_;
  std::optional<Alerts> alerts_;
  std::optional<RetireRequests> retire_requests_;
  std::optional<SnapshotRequests> snapshot_requests_;
  std::optional<MetricsPage> metrics_;
};

}  // namespace muster::app
