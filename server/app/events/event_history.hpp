#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "server/app/events/event_maker.hpp"
#include "server/app/events/event_queries.hpp"
#include "server/app/events/event_ring.hpp"
#include "server/app/events/events_document.hpp"
#include "server/app/events/flapping.hpp"
#include "server/app/events/service_outages.hpp"
#include "server/app/events/timeline.hpp"
#include "server/app/events/told_events.hpp"
#include "server/app/process/log.hpp"
#include "server/parts/interface/reporter.hpp"

namespace muster::app {

class EventArchive;

struct HistorySettings {
  model::Origin self = {};
  core::WallMs started_ms = 0;
  std::string data_directory = {};   ///< empty if there is none
  std::uint64_t file_bytes_max = 0;  ///< 0 keeps events only in memory
  /// Returns the id of a node whose address is unknown. It is not called before the loop runs.
  AddressOfNode address_of = [](std::uint64_t node) { return model::node_name(node); };
  /// Its instances tell the addresses of a host name whose events are gone. It is not called before the loop runs.
  std::function<core::RegistryViewPtr()> registry = [] { return core::RegistryViewPtr(); };
};

/// Numbers the events of the registry, keeps them, and answers GET /v1/events. The latest are in memory, also those of
/// earlier runs, so only a query that reaches further back reads the file. Call every member on the registry loop.
class EventHistory : public parts::Reporter {
 public:
  /// Reads the latest stored events.
  EventHistory(boost::asio::io_context& loop, Log& log, std::size_t events_max, HistorySettings settings);
  ~EventHistory() override;
  EventHistory(const EventHistory&) = delete;
  EventHistory& operator=(const EventHistory&) = delete;

  void add(const core::Change& change);
  void add(const core::PreservationChange& change, core::WallMs at_ms);
  void add(const core::NodeChange& change, core::WallMs at_ms);
  /// Call it once a second. It records which peers have started since this node's earlier run, and so were down with
  /// it.
  void note_starts(std::span<const core::PeerView> peers, core::WallMs now_ms);
  /// Records what outages() has to tell, unless add() has attached that to the change that has caused it.
  void record_events_of_services();
  /// A node that is cut off misses what happens at the others, so that time becomes a gap.
  void begin_isolation(core::WallMs since_ms) { timeline_.begin_isolation(since_ms); }
  void end_isolation(core::WallMs at_ms) { timeline_.end_isolation(at_ms); }

  /// Sets how many events are kept in memory. About as much memory again is for those that wait for the disk.
  void resize(std::size_t events_max);
  std::size_t size() const { return ring_.size(); }
  std::vector<Loss> losses(core::WallMs since_ms) const { return ring_.losses(since_ms); }
  Flapping& flapping() { return flapping_; }
  ServiceOutages& outages() { return outages_; }
  const ServiceOutages& outages() const { return outages_; }

  // These say whether the file can be used.
  std::vector<parts::Metric> metrics() const override;
  std::vector<peer::Fault> faults() const override;

  /// For a registry that has lost its data. muster-sync then asks only for removals, and deletes the copies of those
  /// instances. But one that left in an earlier run may have returned since, and be missing only for the moment.
  api::v1::EventQuery without_stale_removals(api::v1::EventQuery query) const;
  /// Calls `done` within a second, if need be with a partial page.
  void search(const api::v1::EventQuery& query, const EventQueries::Done& done) {
    queries_.begin(EventSearch(query, last_), done);
  }
  /// Like search(), but `done` gets the body of GET /v1/events.
  void find(const api::v1::EventQuery& query, const api::v1::EventsDone& done);
  /// How far back the events reach, and their gaps.
  EventCoverage coverage();
  /// Also of a node that only the stored events know.
  std::string address_of(std::uint64_t node) const;
  /// Forgets the open searches, without a response.
  void drop_searches() { queries_.drop(); }
  /// Stores the rest. Call it after the loop has ended.
  void finish();

 private:
  void resume();
  void record(Event& event, ToldEvents::Source source, const core::Entry* before = nullptr);
  void each_second();
  void note_time();
  void store_addresses();
  std::string document(const EventSearch& search, bool partial);

  const HistorySettings settings_;
  Flapping flapping_;
  ServiceOutages outages_;
  EventMaker maker_;
  ToldEvents told_;
  EventRing ring_;
  Timeline timeline_;
  const void* just_recovered_ = nullptr;  ///< the entry of the last change, if that was a recovery
  std::uint64_t last_ = 0;
  std::uint64_t last_of_earlier_runs_ = 0;
  std::unique_ptr<EventArchive> archive_;  ///< null if events are kept only in memory
  std::set<std::uint64_t> recent_nodes_;   ///< those of the last second's events
  EventQueries queries_;
  boost::asio::steady_timer timer_;
  std::uint64_t seconds_ = 0;
  std::set<std::string> present_nodes_;  ///< the addresses of those that have connected, and were not missed since
  std::set<std::string> first_links_;    ///< those that connected at the start without an event, until note_starts()
  bool has_missed_a_node_ = false;       ///< in this run; one without a data directory then returns as a new node
};

}  // namespace muster::app
