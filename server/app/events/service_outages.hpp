#pragma once

#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/api/v1/documents.hpp"
#include "server/app/events/empty_services.hpp"
#include "server/app/events/event.hpp"
#include "server/app/events/present_outage.hpp"
#include "server/core/node.hpp"

namespace muster::app {

/// Knows the services that have an *outage*, in which none of their own instances works, and those that have a
/// *failover*, in which a reserve takes their calls. It makes an event when either begins or ends.
///
/// The registry forgets a service minutes after its last instance, so this class remembers how that has left, for as
/// long and for as many services as EmptyServices. Call every member on the registry loop.
class ServiceOutages {
 public:
  /// Whether an operator has retired the service after the given time.
  using IsRetired = std::function<bool(const std::string& service, core::WallMs seen_ms)>;

  explicit ServiceOutages(std::uint64_t own_node) : self_(own_node) {}

  /// Call it for the events of earlier runs, the oldest first.
  void remember(const Event& event);
  /// Call it if the earlier run has ended without a shutdown. Its snapshot may then be older than its events.
  void doubt_restored_outages(core::WallMs started_ms) { killed_before_ms_ = started_ms; }
  /// How many services without instances are remembered.
  void set_room(std::size_t services) { room_ = services; }
  /// Call it with the changes that the node has just made.
  void follow(const core::Node& node, std::span<const core::Change> changes);
  /// Call it once a second. It finds what no change shows, as when a service begins to fail open.
  void review(const core::Node& node, core::WallMs now_ms, const IsRetired& is_retired);

  // follow() and review() make events, which these return as encode_attached() does.

  bool has_events() const { return !outage_events_.empty() || !failover_events_.empty(); }
  /// Returns the event of this service's outage, or an empty text.
  std::string take_event_of(std::string_view service);
  /// Returns all others, those of outages first.
  std::vector<std::string> take_events();

  api::v1::DisruptedList services() const;
  /// What the registry shows now, whatever the events have told. Ordered by name.
  std::vector<PresentOutage> present() const;
  /// The services that have an outage, and no instance.
  std::vector<api::v1::GoneService> empty_services(const core::Node& node) const;
  bool has_outage(std::string_view service) const;
  /// The services without instances whose outage has seen only deregistrations. Ordered by name.
  std::vector<std::string> deregistered_services() const;

  /// A node that has restarted learns from its peers since when services are out, and why.
  std::vector<peer::OutageNotice> notices(const core::Node& node, core::WallMs now_ms) const;
  void adopt(const core::Node& node, const peer::OutageNotice& notice, core::WallMs now_ms);

 private:
  struct Outage : api::v1::Outage {
    core::WallMs last_own_ms = 0;  ///< when the service last had an own instance
    bool has_worked = false;       ///< a service that starts for the first time makes no event
    bool is_unconfirmed = false;   ///< see PresentOutage
    bool may_have_failed = false;  ///< an instance or a reserve has failed in it, or a copy has left
    // What changes have shown since the cause was last decided:
    std::optional<core::OutageCause> departure = {};  ///< how an own instance has left
    bool is_failure_handled = false;                  ///< an instance that had failed was drained or deregistered
  };
  /// An outage whose beginning the events have told, but not yet its end.
  struct ToldOutage {
    core::WallMs since_ms = 0;
    core::OutageCause cause = core::OutageCause::starting;
    /// An earlier run has told it. After a start, dead instances seem to work until they have been checked again.
    bool may_be_hidden = false;
    std::optional<core::WallMs> ended_ms = {};
  };
  /// A node that is not ready follows the present, but tells nothing yet.
  struct State {
    std::optional<Outage> outage;
    std::optional<ToldOutage> told_outage;
    std::optional<api::v1::Failover> failover, told_failover;
    std::optional<core::WallMs> failover_ended_ms;  ///< while that is not told, since the outage may be hidden
    bool works = false;
    bool has_reserve_up = false;
    bool have_reserves_changed = false;  ///< since `failover` has named them
    bool had_only_reserves = false;      ///< it has lived on them without a failover, since it had no own instance

    bool is_empty() const {
      return !outage && !told_outage && !failover && !told_failover && !has_reserve_up && !had_only_reserves;
    }
  };
  using States = std::map<std::string, State, std::less<>>;
  struct ServiceNow {
    const core::Node& node;
    const std::string& name;
    core::Supply supply;
    core::WallMs at_ms = 0;
    bool works = false;
  };

  ServiceNow look_at(const core::Node& node, const std::string& service, core::WallMs at_ms) const;
  void remember_instance(const Event& event);
  void remember_recovery(const Event& event);
  bool doubts_restored_data(core::WallMs now_ms) const;
  void note_restored_outages(const core::Node& node, core::WallMs now_ms);
  void forget_if_left(const core::Change& change);
  void note_lost_services(const core::Node& node, core::WallMs now_ms);
  void follow_service(const ServiceNow& service, std::span<const core::Change> changes);
  static void note_change(const core::Change& change, bool has_own, Outage& outage);
  static void update_cause(const ServiceNow& service, Outage& outage);
  static void update_failover(const ServiceNow& service, State& state);
  void tell(const ServiceNow& service, State& state, Finding end = Finding::none);
  void tell_end_of_outage(const ServiceNow& service, State& state, Finding end);
  void tell_outage(const ServiceNow& service, State& state);
  void tell_end_of_failover(const ServiceNow& service, State& state);
  void tell_failover(const ServiceNow& service, State& state);
  void record(Event event, const ServiceNow& service);
  void forget_excess(const core::Node& node, std::vector<States::iterator> without_instances, core::WallMs now_ms);

  const std::uint64_t self_;
  States states_;
  /// Until the node is ready: the own instances that the events of earlier runs show as UP, and when they last did.
  /// By service, and then by a hash of the id.
  std::map<std::string, std::map<std::size_t, core::WallMs>, std::less<>> told_up_;
  std::size_t room_ = EmptyServices::room_min;
  std::optional<core::WallMs> killed_before_ms_;
  bool has_looked_ = false;               ///< at the registry, in this run
  mutable api::v1::DisruptedList shown_;  ///< what services() has returned last
  mutable bool may_differ_ = true;        ///< from `shown_`
  core::WallMs isolated_ms_ = 0;          ///< the last review at which the node was isolated
  bool was_isolated_lately_ = false;
  bool is_full_ = false;                                                ///< of services without instances
  std::multimap<std::string, std::string, std::less<>> outage_events_;  ///< by service
  std::vector<std::string> failover_events_;
};

}  // namespace muster::app
