#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/api/access/access.hpp"
#include "server/api/eureka/eureka_api.hpp"
#include "server/api/http/counted_api.hpp"
#include "server/api/v1/watches.hpp"
#include "server/app/cluster/cluster.hpp"
#include "server/app/events/event_log.hpp"
#include "server/app/process/process.hpp"
#include "server/app/status/peers_document.hpp"
#include "server/core/node.hpp"
#include "server/net/io/limits.hpp"
#include "server/parts/interface/reporter.hpp"

namespace muster::app {

/// The values of /metrics at one moment.
struct MetricsSnapshot {
  core::Counters counters;
  core::Gauges gauges;
  std::array<std::uint64_t, cause_count> changes{};  ///< the number of changes for each core::Cause
  core::ServicesViewPtr services;                    ///< never null
  std::vector<std::string> empty_services;           ///< those that have lost their last instance, the latest first
  std::vector<std::string> stopped_services;         ///< further such services: see StoppedServices
  std::vector<std::string> only_preserved_services;  ///< see only_preserved_services()
  std::vector<std::string> failed_over_services, services_on_reserve;
  core::TroubledServices troubled;
  core::SelfPreservationView self_preservation;
  net::Stats net;
  std::vector<std::pair<std::string_view, api::CountedApi::Counts>> apis;
  api::WatchCounts watches;
  api::AccessCounts access;
  std::optional<std::chrono::sys_seconds> certificate_expiry;  ///< none without TLS
  ProcessFigures process;
  std::chrono::microseconds loop_lag{0};
  std::size_t background_jobs = 0;
  ClusterFacts cluster;
  ClusterCounts cluster_counts;
  std::vector<std::string> retired_nodes;
  std::optional<std::size_t> nodes_wanted;  ///< only after a retirement
  std::uint64_t clients_sent_away = 0;
  api::eureka::ReaderCounts eureka_readers = {};
  std::uint64_t unusable_saved_records = 0;
  std::vector<parts::Metric> reported;  ///< see parts::Reporter
  bool ready = false;
  core::WallMs started_ms = 0;
  std::size_t services_max = 500;  ///< how many services have their own series
};

/// The metrics in Prometheus' text format, version 0.0.4. Names begin with `muster_`, or with `process_` for the
/// standard process metrics. Counters end in `_total`; times are in seconds.
std::string metrics_text(const MetricsSnapshot& snapshot);

}  // namespace muster::app
