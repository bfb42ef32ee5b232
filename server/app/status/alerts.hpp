#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "server/app/attention/attention.hpp"
#include "server/app/registry/snapshots.hpp"
#include "server/app/releases/release_watch.hpp"
#include "server/app/status/alerts_document.hpp"
#include "server/app/status/load.hpp"
#include "server/app/status/missing_nodes.hpp"
#include "server/app/status/node_status.hpp"
#include "server/app/status/own_faults.hpp"
#include "server/app/status/stopped_services.hpp"

namespace muster::app {

/// Finds out once a second what needs an operator's attention, exchanges that with the peers, and answers
/// GET /v1/alerts. Call every member on the registry loop.
class Alerts {
 public:
  /// The references must outlive this object. So must `snapshots`, which is null without a data directory.
  Alerts(boost::asio::io_context& loop, const NodeStatus& status, LoadSource load, const Snapshots* snapshots,
         RegistryLoop& registry, NoticeExchange& notices, const Retirements& retirements, EventLog& events,
         Attention& attention, StoppedServices& stopped, ReleaseWatch& releases, Log& log);
  ~Alerts() { notices_.on_notices(nullptr); }

  /// Brings the alerts up to date now.
  void review();
  std::string document(const api::ServiceFilter& readable);
  const MissingNodes& missing_nodes() const { return missing_nodes_; }

 private:
  void schedule_review();
  OwnFacts own_facts() const;
  void add_refusals(AlertFacts& facts, const api::ServiceFilter& readable) const;
  peer::Notices own_notices() const;
  void take_notices(const peer::Notices& notices);

  const NodeStatus& status_;
  LoadSource load_;
  const Snapshots* snapshots_;
  RegistryLoop& registry_;
  NoticeExchange& notices_;
  const Retirements& retirements_;
  EventLog& events_;
  Attention& attention_;
  StoppedServices& stopped_;
  ReleaseWatch& releases_;
  Log& log_;
  MissingNodes missing_nodes_;
  OwnFaults own_faults_;
  std::vector<peer::Fault> faults_;      ///< at the last review
  std::uint64_t refusals_revision_ = 0;  ///< at the last review
  std::uint64_t facts_revision_ = 0;     ///< at the last review
  boost::asio::steady_timer review_timer_;
};

}  // namespace muster::app
