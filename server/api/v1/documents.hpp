#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "proto/model/caller_report.hpp"
#include "proto/peer/notices.hpp"
#include "server/api/http/problem.hpp"
#include "server/api/v1/event_query.hpp"
#include "server/api/v1/history_query.hpp"
#include "server/api/v1/watchers_query.hpp"
#include "server/core/values/supply.hpp"

namespace muster::api::v1 {

/// A service that has lost its last instance.
struct GoneService {
  std::string name;
  std::int64_t since_ms = 0;
  bool cancelled = false;  ///< that instance left on purpose
};
using GoneServices = std::function<std::vector<GoneService>()>;

/// A service with instances that fail again and again.
struct FlappingService {
  std::string name;
  std::size_t instances = 0;
};
/// Returns them ordered by name.
using FlappingServices = std::function<std::vector<FlappingService>()>;

/// None of a service's own instances works.
struct Outage {
  std::int64_t since_ms = 0;
  core::OutageCause cause = core::OutageCause::starting;

  bool operator==(const Outage&) const = default;
};

/// A reserve that is not known to fail gets calls.
struct Failover {
  std::int64_t since_ms = 0;
  std::string served_by;  ///< for people

  bool operator==(const Failover&) const = default;
};

/// A service that has an outage, or a reserve that is UP.
struct DisruptedService {
  std::string name;
  std::optional<Outage> outage;
  std::optional<Failover> failover;
  bool has_reserve_up = false;

  bool has_failed() const { return outage && core::is_failure(outage->cause); }
  bool operator==(const DisruptedService&) const = default;
};
/// Ordered by name, and never null. It stays the same object until its content changes.
using DisruptedList = std::shared_ptr<const std::vector<DisruptedService>>;
using DisruptedServices = std::function<DisruptedList()>;

struct Retirement {
  std::string document;
  core::PutFact store;  ///< execute it before the response
};
using Retired = std::variant<Retirement, Problem>;
using Retire = std::function<Retired(peer::RetiredKind kind, std::string name, const core::Caller& caller)>;

/// The content of a snapshot file, or why there is none.
using EncodedSnapshot = std::variant<SharedBytes, Problem>;
using SnapshotDone = std::function<void(const EncodedSnapshot&)>;

struct RecoveryActions {
  /// GET /v1/snapshot. Calls `done` before or after it returns.
  std::function<void(const core::Caller&, const SnapshotDone& done)> snapshot = {};
  /// DELETE /v1/data-wait. Returns whether the node was waiting.
  std::function<bool(const core::Caller&)> stop_waiting = {};
};

struct ReleaseActions {
  /// The body of GET /v1/services/{service}/split. Empty if the service has none.
  std::function<std::string(const std::string& service)> split_document = [](const std::string&) { return ""; };
  /// The address of a node of an earlier release, or an empty text.
  std::function<std::string()> node_without_splits = [] { return ""; };
  std::function<void(const model::CallerReport&)> take_report = [](const model::CallerReport&) {};
};

/// Writes a document that names only these services.
using DocumentFor = std::function<std::string(const ServiceFilter& readable)>;

/// Functions of `server/app` that write these documents, or know a part of one. Called on the loop.
struct Documents {
  DocumentFor node;   ///< GET /v1/node: identity, start, effective configuration
  DocumentFor peers;  ///< GET /v1/peers: the other nodes, their links, whether they are equal
  DocumentFor diff;   ///< GET /v1/diff: what differs from each of them
  EventsJson events;
  WatchersJson watchers = {};
  CollectCalls calls = {};
  GoneServices gone_services = [] { return std::vector<GoneService>(); };  ///< some may have instances again
  std::function<std::int64_t()> certificate_expiry = [] { return 0; };     ///< in milliseconds; 0 without TLS
  DocumentFor alerts = {};                                                 ///< GET /v1/alerts
  Retire retire = {};
  RecoveryActions recovery = {};
  FlappingServices flapping_services = [] { return std::vector<FlappingService>(); };
  DisruptedServices disrupted_services = [none = std::make_shared<const std::vector<DisruptedService>>()] {
    return none;
  };
  HistoryJson history = {};
  ReleaseActions releases = {};
};

}  // namespace muster::api::v1
