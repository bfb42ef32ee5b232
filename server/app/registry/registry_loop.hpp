#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <unordered_map>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "server/api/common/registry.hpp"
#include "server/app/events/audit.hpp"
#include "server/app/events/event_log.hpp"
#include "server/app/registry/refused_registrations.hpp"
#include "server/core/node.hpp"

namespace muster::app {

/// Sends the core's messages to other nodes. Called on the registry loop.
class PeerTransport {
 public:
  virtual void send(std::vector<core::Outgoing> messages) = 0;
  /// Calls `done` when the socket of one peer has accepted all messages sent so far. Calls it earlier if this takes
  /// longer than a client may wait, and at once if no peer is writable.
  virtual void on_flushed(std::function<void()> done) = 0;

 protected:
  ~PeerTransport() = default;
};

/// A command that registers a checked instance or has to wait for such a one, with the other arguments of
/// api::Registry::execute().
struct CheckedWrite {
  core::CallerPtr caller;
  core::Command command;
  bool confirm = false;
  std::function<void(core::Outcome)> done;
};

/// Called on the registry loop.
class CheckHandler {
 public:
  /// It must later pass a core::Checked for each to RegistryLoop::notify().
  virtual void run(std::vector<core::CheckRun> runs) = 0;
  /// It passes the write on to RegistryLoop::execute_now(), or refuses it.
  virtual void execute(CheckedWrite write) = 0;
  /// Whether a registration of this instance has not been passed on yet. Later commands must then come here too.
  virtual bool holds(const core::Key& key) const = 0;
  /// See api::Registry::after_earlier_writes().
  virtual void after_earlier_writes(const core::Key& key, const std::function<void()>& write) = 0;

 protected:
  ~CheckHandler() = default;
};

/// Runs the core on one loop: passes requests, messages and the time to it, and executes its effects. Call every member
/// on that loop. Callbacks run there too, mostly before the call returns.
class RegistryLoop final : public api::Registry {
 public:
  /// Loads the snapshot into a node before it starts.
  using Restore = std::function<void(core::Node& node)>;

  /// `events` must outlive this object.
  RegistryLoop(boost::asio::io_context& loop, const core::Settings& settings, std::uint64_t seed, EventLog& events,
               const Restore& restore = {});

  /// Sends the core's messages to `transport` from now on. `transport` must outlive this object, or be replaced by null
  /// before.
  void set_transport(PeerTransport* transport) { transport_ = transport; }
  /// As set_transport().
  void set_check_handler(CheckHandler* handler) { checks_ = handler; }
  /// Reports commands and changes to `audit` from now on. It must outlive this object.
  void set_audit(Audit& audit) { audit_ = &audit; }
  /// Sets the function that connects to instances. It must later pass a core::Probed to notify().
  void on_probe(std::function<void(const core::Probe&)> probe) { probe_ = std::move(probe); }
  /// Sets the function that writes to the disk. It must later pass a core::DiskReport to notify().
  void on_save(std::function<void(core::Save)> save);
  /// Sets the function to call when the state of the node has changed.
  void on_state(std::function<void(core::NodeState)> changed) { state_changed_ = std::move(changed); }
  using CompletenessChanged = std::function<void(core::Completeness before, core::Completeness now)>;
  /// Sets the function to call at once, and after each change of core::Node::completeness().
  void on_completeness(CompletenessChanged changed);

  using api::Registry::execute;
  void execute(core::CallerPtr caller, core::Command command, bool confirm,
               std::function<void(core::Outcome)> done) override;
  void execute_now(core::CallerPtr&& caller, core::Command&& command, bool confirm,
                   std::function<void(core::Outcome)>&& done);
  void after_earlier_writes(const core::Key& key, const std::function<void()>& write) override {
    checks_ != nullptr ? checks_->after_earlier_writes(key, write) : write();
  }
  bool ready() const override { return node_.state() == core::NodeState::ready; }
  void notice(core::Reader reader) override { notify(reader); }
  void notice_unknown_check() override { saw_unknown_check_ = true; }
  bool saw_unknown_check() const { return saw_unknown_check_; }
  core::ServiceViewPtr service(std::string_view name) const override { return node_.service(name); }
  core::RegistryViewPtr registry() override { return node_.registry(); }
  core::DeltaViewPtr delta() override { return node_.delta(); }
  core::ServicesViewPtr services() override { return node_.services(); }
  std::vector<core::ServiceViewPtr> services_of_vip(std::string_view name, bool secure) override {
    return node_.services_of_vip(name, secure);
  }
  core::SelfPreservationView self_preservation() const override;
  std::vector<core::OrphanedOverride> orphaned_overrides() const override { return node_.orphaned_overrides(); }
  void drop_views() override { node_.drop_views(); }
  void drop_views_of(const core::Key& key) override { node_.drop_views_of(key); }
  std::unique_ptr<api::Subscription> subscribe(api::Follower& follower, api::CommandFollower* commands) override;
  const core::Node& core() const override { return node_; }
  core::Monotonic monotonic() const override;
  core::WallMs wall_ms() const override;

  void reconfigure(const core::Settings& settings);
  /// Frees what readers have had encoded.
  void drop_caches();
  /// Passes an event without a reply to the core: any except Request.
  void notify(core::Event event);
  /// Call it when a connection was closed, by its client or by this node.
  void connection_closed(std::uint64_t connection, bool by_client);

  /// The loop notes the core's refusals here. The APIs add theirs through Access.
  RefusedRegistrations& refusals() { return refusals_; }

  /// For metrics and documents.
  core::NodeState state() const { return node_.state(); }
  core::Counters counters() const { return node_.counters(); }
  core::Gauges gauges() const { return node_.gauges(); }
  std::vector<core::PeerView> peers_now() const;
  std::uint64_t content_root() const { return node_.content_root(); }
  std::string address_of(std::uint64_t node) const { return node_.address_of(node); }
  const model::VersionVector& known() const { return node_.known(); }
  core::Snapshot snapshot() { return node_.snapshot(); }
  std::uint64_t clock() const { return node_.clock(); }
  std::uint64_t clock_limit() const { return node_.clock_limit(); }
  /// Grows with each of Effects::facts.
  std::uint64_t facts_revision() const { return facts_revision_; }

 private:
  class Subscriber;
  using Done = std::function<void(core::Outcome)>;

  /// Returns a function that reports the outcome to the audit log and to followers.
  Done reporter(const core::CallerPtr& caller, const core::Command& command, core::WallMs at_ms);
  core::Effects handle_registration(core::Request request, core::Now now);
  void on_subscribers_changed();
  /// Executes all effects except replies. The caller executes the replies afterwards, since their callbacks may call
  /// this object.
  void apply(core::Effects& effects, core::WallMs at_ms);
  void complete(core::Reply reply);
  void pass_on(std::vector<core::Change>& changes);
  void wake_by(core::Monotonic time);
  void arm(core::Monotonic time);
  void on_timer();

  boost::asio::io_context& loop_;
  core::Node node_;
  EventLog& events_;
  Audit* audit_ = nullptr;
  PeerTransport* transport_ = nullptr;
  CheckHandler* checks_ = nullptr;
  std::function<void(const core::Probe&)> probe_;
  std::function<void(core::NodeState)> state_changed_;
  CompletenessChanged completeness_changed_;
  core::Save first_save_;  ///< of the restored records, until on_save() is called
  std::function<void(core::Save)> save_ = [this](core::Save entries) { first_save_ = std::move(entries); };
  core::Completeness completeness_ = core::Completeness::complete;
  core::NodeState state_ = core::NodeState::cold;
  std::vector<Subscriber*> subscribers_;
  bool follows_commands_ = false;  ///< one of the subscribers does
  boost::asio::steady_timer timer_;
  core::Monotonic wanted_{0};                      ///< when the core must be called next
  core::Monotonic armed_{core::Monotonic::max()};  ///< when the timer fires; never after wanted_
  std::uint64_t facts_revision_ = 0;
  core::RequestId last_id_ = 0;
  /// Requests that the core did not reply to at once.
  std::unordered_map<core::RequestId, std::function<void(core::Outcome)>> open_;
  bool saw_unknown_check_ = false;
  RefusedRegistrations refusals_;
};

}  // namespace muster::app
