#include "server/app/registry/registry_loop.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include <boost/asio/post.hpp>

#include "server/app/process/clock.hpp"
#include "server/core/values/checked_record.hpp"
#include "server/net/io/alarm.hpp"

namespace muster::app {

namespace {

/// Heartbeats do not wait for a peer. They can change only the home node of a lease. If that change is lost, the next
/// heartbeat repeats it.
bool waits_for_a_peer(const core::Command& command) {
  return !std::holds_alternative<core::Renew>(command) && !std::holds_alternative<core::RenewMany>(command);
}

bool is_for_check_handler(const core::Command& command, const core::Node& node, const CheckHandler& checks) {
  const core::Key& key = core::key_of_command(command);
  if (const auto* registration = std::get_if<core::Register>(&command))
    return model::has_check(*registration->payload) || checks.holds(key);
  if (!checks.holds(key)) return false;
  // An operator must not wait for a name server.
  return !core::is_override(command) || !node.instance(key).entry;
}

bool has_a_write(const std::vector<core::Outgoing>& messages) {
  return std::any_of(messages.begin(), messages.end(), [](const core::Outgoing& outgoing) {
    return std::holds_alternative<peer::Changes>(outgoing.message);
  });
}

}  // namespace

class RegistryLoop::Subscriber final : public api::Subscription {
 public:
  Subscriber(RegistryLoop& registry, api::Follower& of_changes, api::CommandFollower* of_commands)
      : follower(of_changes), commands(of_commands), registry_(registry), alarm_(registry.loop_) {
    registry_.subscribers_.push_back(this);
    registry_.on_subscribers_changed();
  }
  ~Subscriber() override {
    std::erase(registry_.subscribers_, this);
    registry_.on_subscribers_changed();
  }
  Subscriber(const Subscriber&) = delete;
  Subscriber& operator=(const Subscriber&) = delete;

  /// Setting the kernel's timer is slow, above all in a virtual machine. A follower of many changes keeps asking for
  /// "now", and then for the same later time again, and neither needs it.
  void wake_at(core::Monotonic time) override {
    wanted_ = time;
    if (time <= Clock::monotonic()) {
      if (std::exchange(*is_posted_, true)) return;
      boost::asio::post(registry_.loop_, [this, alive = std::weak_ptr(is_posted_)] {
        if (alive.expired()) return;
        *is_posted_ = false;
        call_if_due();
      });
    } else if (std::exchange(armed_, time) != time) {
      alarm_.set(net::Alarm::Clock::time_point(time), [this] {
        armed_ = core::Monotonic::max();
        call_if_due();
      });
    }
  }

  api::Follower& follower;
  api::CommandFollower* const commands;

 private:
  void call_if_due() {
    if (wanted_ > Clock::monotonic()) return;
    wanted_ = core::Monotonic::max();
    follower.on_time();
  }

  RegistryLoop& registry_;
  net::Alarm alarm_;
  core::Monotonic wanted_ = core::Monotonic::max(), armed_ = core::Monotonic::max();
  /// A posted call may outlive this object, and sees that by this pointer.
  const std::shared_ptr<bool> is_posted_ = std::make_shared<bool>(false);
};

RegistryLoop::RegistryLoop(boost::asio::io_context& loop, const core::Settings& settings, std::uint64_t seed,
                           EventLog& events, const Restore& restore)
    : loop_(loop), node_(settings, Clock::now(), seed), events_(events), timer_(loop) {
  if (restore) restore(node_);
  node_.report_unseen_changes();
  const core::Now now = Clock::now();
  core::Effects effects = node_.handle(core::Timer{}, now);
  // The handlers of probes and checks are set later, and the core would wait for ever for one that was dropped.
  core::Effects postponed;
  postponed.probes.swap(effects.probes);
  postponed.checks.swap(effects.checks);
  apply(effects, now.wall_ms);
  boost::asio::post(loop_, [this, rest = std::move(postponed)]() mutable {
    rest.wake_up = wanted_;
    apply(rest, Clock::wall_ms());
  });
}

void RegistryLoop::execute(core::CallerPtr caller, core::Command command, bool confirm,
                           std::function<void(core::Outcome)> done) {
  if (waits_for_a_peer(command) && checks_ != nullptr && is_for_check_handler(command, node_, *checks_))
    return checks_->execute({std::move(caller), std::move(command), confirm, std::move(done)});
  execute_now(std::move(caller), std::move(command), confirm, std::move(done));
}

void RegistryLoop::execute_now(core::CallerPtr&& caller, core::Command&& command, bool confirm, Done&& done) {
  const core::RequestId id = ++last_id_;
  const core::Now now = Clock::now();
  Done report;
  if ((follows_commands_ || (audit_ && is_audited(command))) && caller) report = reporter(caller, command, now.wall_ms);
  const bool waits = transport_ != nullptr && waits_for_a_peer(command);
  core::Effects effects = std::holds_alternative<core::Register>(command) && caller
                              ? handle_registration({id, std::move(caller), std::move(command), confirm}, now)
                              : node_.handle(core::Request{id, std::move(caller), std::move(command), confirm}, now);
  const bool wrote = waits && has_a_write(effects.messages);
  apply(effects, now.wall_ms);
  if (report && effects.durable_result)
    report({.result = *effects.durable_result});  // it is in effect, whatever the disk does
  else if (report)
    done = [first = std::move(report), next = std::move(done)](core::Outcome outcome) {
      first(outcome);
      next(std::move(outcome));
    };
  if (effects.replies.size() != 1 || effects.replies.front().id != id) {
    open_.emplace(id, std::move(done));
    for (core::Reply& reply : effects.replies) complete(std::move(reply));
  } else if (wrote) {
    transport_->on_flushed([done = std::move(done), outcome = std::move(effects.replies.front().outcome)]() mutable {
      done(std::move(outcome));
    });
  } else {
    done(std::move(effects.replies.front().outcome));
  }
}

/// The core replies to a refusal at once. Only a success may wait, for a disk or a peer.
core::Effects RegistryLoop::handle_registration(core::Request request, core::Now now) {
  const core::RequestId id = request.id;
  const core::CallerPtr caller = request.caller;
  const core::Key key = std::get<core::Register>(request.command).key;
  // Such a copy is refused long before the registry is full, and muster-sync reports that itself.
  const bool takes_only_spare_room = std::get<core::Register>(request.command).takes_only_spare_room;
  core::Effects effects = node_.handle(std::move(request), now);
  const auto reply = std::ranges::find(effects.replies, id, &core::Reply::id);
  if (reply == effects.replies.end() || core::executed(reply->outcome.result)) {
    if (!refusals_.empty()) refusals_.accepted(key, caller->address);
  } else if (!takes_only_spare_room || reply->outcome.result != core::Result::limit_reached) {
    refusals_.note(*caller, key, reply->outcome, now.monotonic);
  }
  return effects;
}

RegistryLoop::Done RegistryLoop::reporter(const core::CallerPtr& caller, const core::Command& command,
                                          core::WallMs at_ms) {
  return [this, caller, command, at_ms](const core::Outcome& outcome) {
    if (audit_ != nullptr && is_audited(command)) audit_->add(command, *caller, outcome.result, at_ms);
    for (const Subscriber* subscriber : subscribers_)
      if (subscriber->commands != nullptr) subscriber->commands->on_executed(*caller, command, outcome);
  };
}

std::unique_ptr<api::Subscription> RegistryLoop::subscribe(api::Follower& follower, api::CommandFollower* commands) {
  return std::make_unique<Subscriber>(*this, follower, commands);
}

void RegistryLoop::on_subscribers_changed() {
  follows_commands_ = std::ranges::any_of(subscribers_, [](const auto* each) { return each->commands != nullptr; });
}

void RegistryLoop::notify(core::Event event) {
  const core::Now now = Clock::now();
  core::Effects effects = node_.handle(std::move(event), now);
  if (const core::Completeness lists = node_.completeness(); lists != completeness_ && completeness_changed_)
    completeness_changed_(std::exchange(completeness_, lists), lists);
  apply(effects, now.wall_ms);
  for (core::Reply& reply : effects.replies) complete(std::move(reply));
}

void RegistryLoop::on_save(std::function<void(core::Save)> save) {
  save_ = std::move(save);
  if (first_save_) save_(std::move(first_save_));
}

void RegistryLoop::on_completeness(CompletenessChanged changed) {
  completeness_changed_ = std::move(changed);
  completeness_ = node_.completeness();
  completeness_changed_(completeness_, completeness_);
}

/// This may be called while a request is executed. So the core is told later, and only if it needs to know: clients
/// that open a connection for each request close thousands per second.
void RegistryLoop::connection_closed(std::uint64_t connection, bool by_client) {
  if (node_.follows(connection))
    boost::asio::post(loop_, [this, connection, by_client] { notify(core::ConnectionClosed{connection, by_client}); });
}

void RegistryLoop::complete(core::Reply reply) {
  const auto found = open_.find(reply.id);
  if (found == open_.end()) return;
  const auto done = std::move(found->second);
  open_.erase(found);
  done(std::move(reply.outcome));
}

void RegistryLoop::pass_on(std::vector<core::Change>& changes) {
  events_.history().outages().follow(node_, changes);
  for (const core::Change& change : changes) events_.add(change);
  events_.history().record_events_of_services();
  std::erase_if(changes, [](const core::Change& change) { return change.is_unseen(); });
  if (changes.empty()) return;
  if (!refusals_.empty())
    for (const core::Change& change : changes) refusals_.follow(change);
  if (audit_)
    for (const core::Change& change : changes) audit_->add(change);
  for (const Subscriber* subscriber : subscribers_) subscriber->follower.on_changes(changes);
}

void RegistryLoop::apply(core::Effects& effects, core::WallMs at_ms) {
  for (const core::Fact& fact : effects.facts) {
    events_.add(fact, node_);
    ++facts_revision_;
  }
  if (!effects.changes.empty()) pass_on(effects.changes);
  for (const core::PreservationChange& preservation : effects.preservations) events_.add(preservation, at_ms);
  for (const core::NodeChange& node : effects.nodes) events_.add(node, at_ms);
  if (transport_ && !effects.messages.empty()) transport_->send(std::move(effects.messages));
  if (effects.save) save_(std::move(effects.save));
  if (probe_)
    for (const core::Probe& probe : effects.probes) probe_(probe);
  if (!effects.checks.empty() && checks_ != nullptr) checks_->run(std::move(effects.checks));
  if (const core::NodeState state = node_.state(); state != state_) {
    state_ = state;
    if (state_changed_) state_changed_(state);
  }
  wake_by(effects.wake_up);
}

/// Sets the timer only if it must fire earlier. Every heartbeat moves the time to a later one, and setting the timer
/// each time would cost more than the heartbeat. So the timer may fire too early, and is then set again.
void RegistryLoop::wake_by(core::Monotonic time) {
  wanted_ = time;
  if (time < armed_) arm(time);
}

void RegistryLoop::arm(core::Monotonic time) {
  armed_ = time;
  timer_.expires_at(std::chrono::steady_clock::time_point(time));
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (!error) on_timer();
  });
}

void RegistryLoop::on_timer() {
  armed_ = core::Monotonic::max();
  if (wanted_ > Clock::now().monotonic) {
    arm(wanted_);
    return;
  }
  // If this turn is late, the core notices it by the time, and evicts no instance before the waiting heartbeats are
  // read.
  notify(core::Timer{});
}

void RegistryLoop::reconfigure(const core::Settings& settings) {
  node_.reconfigure(settings);
  notify(core::Timer{});  // the new settings may need an earlier wake-up
}

void RegistryLoop::drop_caches() {
  node_.drop_views();
  for (const Subscriber* subscriber : subscribers_) subscriber->follower.drop_caches();
}

core::Monotonic RegistryLoop::monotonic() const {
  return Clock::monotonic();
}

core::WallMs RegistryLoop::wall_ms() const {
  return Clock::wall_ms();
}

std::vector<core::PeerView> RegistryLoop::peers_now() const {
  return node_.peers(Clock::now());
}

core::SelfPreservationView RegistryLoop::self_preservation() const {
  return node_.self_preservation(Clock::now());
}

}  // namespace muster::app
