#include "server/app/events/event_log.hpp"

#include <algorithm>
#include <chrono>

#include "config/value.hpp"

namespace muster::app {
namespace {

constexpr std::chrono::seconds summary_interval{1};

std::size_t index(core::Cause cause) {
  return static_cast<std::size_t>(cause);
}

bool is_eviction(core::Cause cause) {
  return cause == core::Cause::expired || cause == core::Cause::preservation_expired ||
         cause == core::Cause::preservation_released;
}

/// Names come from clients. They are quoted, so that a client cannot forge log lines.
std::string text_of(const core::Entry& entry) {
  return config::quoted(*entry.service + "/" + entry.id);
}

std::string statuses_of(const core::Change& change) {
  const auto name = [](std::optional<core::Status> status) { return status ? model::to_string(*status) : "none"; };
  return std::string(" old_status=")
      .append(name(change.old_status))
      .append(" new_status=")
      .append(name(change.new_status));
}

}  // namespace

EventLog::EventLog(boost::asio::io_context& loop, Log& log, std::size_t events_max, HistorySettings history)
    : log_(log), events_max_(events_max), events_(loop, log, events_max, std::move(history)), summary_(loop) {
  most_services_ = events_.outages().services()->size();  // an earlier run has had room for them
  set_room();
}

void EventLog::set_events_max(std::size_t events_max) {
  events_.resize(events_max_ = events_max);
  set_room();
}

void EventLog::note_size(const core::Gauges& gauges) {
  most_services_ = std::max<std::size_t>(most_services_, gauges.services);
  most_instances_ = std::max<std::size_t>(most_instances_, gauges.instances);
  set_room();
}

/// The surplus is for names that come and go. Like the number of events, it is smaller where memory is short.
void EventLog::set_room() {
  const std::size_t surplus = std::max(events_max_, EmptyServices::room_min);
  empty_services_.set_room(most_services_ + surplus);
  events_.outages().set_room(most_services_ + surplus);
  events_.flapping().set_room(most_instances_ + surplus);
}

void EventLog::add(const core::Change& change) {
  events_.add(change);
  if (change.circumstance == core::Circumstance::check_failing && ++silent_checks_ == 1)
    sum_up(silent_check_, text_of(*change.entry));
  if (change.is_unseen() || change.circumstance == core::Circumstance::split) return;
  empty_services_.update(*change.entry->service, change.service_empty, change.at_ms,
                         change.cause == core::Cause::cancelled);
  if (change.past) return;
  ++counts_[index(change.cause)];
  if (is_eviction(change.cause))
    sum_up(evicted_, text_of(*change.entry) + " cause=" + std::string(core::to_string(change.cause)));
  if (change.cause == core::Cause::conflict)
    sum_up(conflict_, text_of(*change.entry) + " other_host=" + config::quoted(change.by));
  if (const std::string_view why = core::why_unreachable(change); !why.empty())
    sum_up(unreachable_, text_of(*change.entry) + " reason=" + config::quoted(why) + statuses_of(change));
  else if (change.old_status && change.new_status && change.old_status != change.new_status && ++status_changes_ == 1)
    sum_up(status_changed_, text_of(*change.entry) + statuses_of(change) +
                                " cause=" + std::string(api::v1::event_cause(event_cause_of(change)).name));
  if (log_->should_log(spdlog::level::debug))
    log_->debug("{} instance={} by={}{}", core::to_string(change.cause), text_of(*change.entry),
                config::quoted(core::author_as_written(change.by)), statuses_of(change));
}

void EventLog::sum_up(std::string& example, std::string text) {
  if (!example.empty()) return;
  const bool waits = !evicted_.empty() || !conflict_.empty() || !unreachable_.empty() || !status_changed_.empty() ||
                     !silent_check_.empty();
  example = std::move(text);
  if (waits) return;
  summary_.expires_after(summary_interval);
  summary_.async_wait([this](const boost::system::error_code& error) {
    if (!error) flush();
  });
}

void EventLog::flush() {
  const auto fresh = [this](core::Cause cause) { return counts_[index(cause)] - logged_[index(cause)]; };
  if (!evicted_.empty())
    log_->info("evicted instances={}, the first: {}",
               fresh(core::Cause::expired) + fresh(core::Cause::preservation_expired) +
                   fresh(core::Cause::preservation_released),
               evicted_);
  if (!conflict_.empty())
    log_->warn(
        "several hosts register with the same id, and only the last one is listed: give each its own id. ids={} "
        "example={}; see GET /v1/events for all",
        fresh(core::Cause::conflict), conflict_);
  if (!unreachable_.empty())
    log_->info("unreachable instances={} example={}", fresh(core::Cause::unreachable), unreachable_);
  if (!status_changed_.empty()) log_->info("status changes={}, the first: {}", status_changes_, status_changed_);
  if (!silent_check_.empty())
    log_->info("checks get no response instances={} example={}", silent_checks_, silent_check_);
  silent_check_.clear();
  silent_checks_ = 0;
  status_changed_.clear();
  status_changes_ = 0;
  unreachable_.clear();
  evicted_.clear();
  conflict_.clear();
  logged_ = counts_;
}

void EventLog::add(const core::PreservationChange& change, core::WallMs at_ms) {
  events_.add(change, at_ms);
  if (!change.own) return;  // the node that preserves logs it
  const core::Preservation& preservation = change.preservation;
  if (change.began)
    log_->warn("preservation began scope={} name={} instances={} failing={} reason={}",
               core::to_string(preservation.kind), config::quoted(preservation.name), preservation.instances,
               preservation.failing, config::quoted(preservation.reason));
  else
    log_->warn("preservation ended scope={} name={} instances={} failing={} reason={}",
               core::to_string(preservation.kind), config::quoted(preservation.name), preservation.instances,
               preservation.failing, config::quoted(preservation.reason));
}

void EventLog::add(const core::Fact& fact, const core::Node& node) {
  events_.add(fact, node);
  if (const std::optional<SplitNews> news = split_news(fact, node.split(fact.name)))
    log_->info("{} service={} by={} reason={}", api::v1::event_cause(news->cause).name, config::quoted(fact.name),
               config::quoted(fact.by), config::quoted(news->reason));
}

void EventLog::add(const core::NodeChange& change, core::WallMs at_ms) {
  if (ignores_nodes_) return;
  events_.add(change, at_ms);
  const std::chrono::duration<double> away = change.away;
  switch (change.reach) {
    case core::Reach::linked:
      if (!change.known)
        log_->info("node joined address={}", change.node);
      else if (change.away == core::Monotonic{0})
        log_->info("node restarted address={}", change.node);
      else
        log_->info("node back address={} away_s={:.1f}", change.node, away.count());
      return;
    case core::Reach::relayed:
      return log_->warn(
          "node without a link address={}: other nodes reach it, so the network between it and this node fails",
          change.node);
    case core::Reach::unreachable:
      return log_->warn(
          "node unreachable address={} last_message_s_ago={:.1f} instances={}: they stay listed while their clients "
          "move to other nodes; those that do not renew there are preserved for a time, and are DOWN "
          "if their port is closed. See GET /v1/peers",
          change.node, away.count(), change.leases);
    case core::Reach::left:
      return log_->info("node left address={} instances={}: it shuts down, and its clients move to other nodes",
                        change.node, change.leases);
  }
}

}  // namespace muster::app
