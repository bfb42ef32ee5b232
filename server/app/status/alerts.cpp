#include "server/app/status/alerts.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <utility>

#include <boost/asio/post.hpp>

#include "server/app/process/clock.hpp"
#include "server/app/status/only_preserved_services.hpp"
#include "server/core/values/write_times.hpp"

namespace muster::app {
namespace {

constexpr std::chrono::seconds review_period{1};
/// By then, the node has found itself in its list of peers.
constexpr std::chrono::seconds list_settled_after{10};

/// Stops early in a large registry, since it runs on the loop.
std::vector<Starting> starting_instances(const RegistryLoop& registry, const core::ServicesView& services) {
  constexpr std::size_t read_max = 10'000;
  std::vector<Starting> out;
  std::size_t read = 0;
  for (const core::ServicesView::Group& group : services.groups) {
    for (const core::ServiceSummary& summary : *group) {
      if (summary.counts[static_cast<std::size_t>(core::Status::starting)] == 0) continue;
      const core::ServiceViewPtr service = registry.service(*summary.name);
      if (!service) continue;
      for (const core::SegmentPtr& segment : service->segments) {
        for (const core::EntryPtr& each : segment->entries) {
          if (++read > read_max) return out;
          const core::Entry& entry = *each;
          if (entry.visible == core::Status::starting && entry.standing.rank == core::Rank::own)
            out.push_back({*entry.service, entry.id, core::reported_since(entry.record)});
        }
      }
    }
  }
  return out;
}

std::size_t count_preserved(const core::Node& node, const api::ServiceFilter& readable) {
  std::size_t count = 0;
  for (const core::EntryPtr& entry : node.preserved_instances())
    if (readable.shows(*entry->service)) ++count;
  return count;
}

/// Warnings and the details of faults are free texts, also from other releases, which may name any service.
void keep_readable(AlertFacts& facts, const core::Node& node, const api::ServiceFilter& readable) {
  auto& [checks_time_out, mostly_silent, address_taken, suspected] = facts.troubled;
  for (auto* names : {&facts.services_only_preserved, &facts.services_empty, &facts.services_stopped, &checks_time_out,
                      &mostly_silent, &address_taken})
    std::erase_if(*names, [&](const std::string& name) { return !readable.shows(name); });
  std::erase_if(facts.disrupted, [&](const api::v1::DisruptedService& one) { return !readable.shows(one.name); });
  std::erase_if(suspected, [&](const core::SuspectedInstance& one) { return !readable.shows(one.key.service); });
  for (core::SuspectedInstance& one : suspected)
    if (!readable.shows(one.successor.service)) one.successor = {};
  std::erase_if(facts.notes.losses, [&](const Loss& loss) { return !readable.shows(loss.service); });
  if (facts.preserved > 0) facts.preserved = count_preserved(node, readable);
  facts.warnings.clear();
  const auto hide_details = [](std::vector<peer::Fault>& faults) {
    for (peer::Fault& fault : faults) fault.detail = "the details need the role read without a pattern";
  };
  hide_details(facts.own);
  for (auto& [origin, faults] : facts.of_peers) hide_details(faults);
}

/// The services whose instances that are UP may all have been replaced.
std::vector<std::string> only_suspected_services(const core::Node& node,
                                                 const std::vector<core::SuspectedInstance>& suspected) {
  std::map<std::string, std::size_t> suspected_up;
  for (const core::SuspectedInstance& one : suspected)
    if (const core::EntryPtr entry = node.instance(one.key).entry; entry && entry->visible == core::Status::up)
      ++suspected_up[one.key.service];
  std::vector<std::string> out;
  for (const auto& [name, count] : suspected_up)
    if (node.service(name)->counts[static_cast<std::size_t>(core::Status::up)] == count) out.push_back(name);
  return out;
}

bool is_about_a_limit(const peer::Fault& fault) {
  return fault.alert == "MusterNodeFull" || fault.alert == "MusterNodeNearLimit" || fault.alert == "MusterMemoryFull";
}

}  // namespace

Alerts::Alerts(boost::asio::io_context& loop, const NodeStatus& status, LoadSource load, const Snapshots* snapshots,
               RegistryLoop& registry, NoticeExchange& notices, const Retirements& retirements, EventLog& events,
               Attention& attention, StoppedServices& stopped, ReleaseWatch& releases, Log& log)
    : status_(status),
      load_(std::move(load)),
      snapshots_(snapshots),
      registry_(registry),
      notices_(notices),
      retirements_(retirements),
      events_(events),
      attention_(attention),
      stopped_(stopped),
      releases_(releases),
      log_(log),
      review_timer_(loop) {
  notices_.on_notices([this](const peer::Notices& received) { take_notices(received); });
  boost::asio::post(loop, [this] { review(); });  // until then, the outages are those of the earlier run
  schedule_review();
}

void Alerts::schedule_review() {
  review_timer_.expires_after(review_period);
  review_timer_.async_wait([this](const boost::system::error_code& error) {
    if (error || status_.draining()) return;
    attention_.review();
    review();
    schedule_review();
  });
}

OwnFacts Alerts::own_facts() const {
  const Load load = load_();
  OwnFacts own;
  own.now = Clock::monotonic() - status_.self().started;
  own.loop_lag = load.loop_lag;
  own.behind = registry_.gauges().behind;
  own.turned_away = {.connections = load.net.replaced + load.net.refused_full,
                     .watchers = load.watches.refused,
                     .connection_limit = load.connection_limit,
                     .watcher_limit = load.watches.last_limit};
  own.access = load.access;
  if (snapshots_) {
    own.snapshots_failed = snapshots_->figures().failed;
    own.last_snapshot_failed = !snapshots_->problem().empty();
  }
  own.reported = parts::collect(status_.reporters(), &parts::Reporter::faults);
  return own;
}

void Alerts::review() {
  const ClusterFacts facts = status_.cluster_facts(/*with_retired=*/true);
  const bool facts_changed = std::exchange(facts_revision_, registry_.facts_revision()) != registry_.facts_revision();
  if (facts_changed) {  // a retirement can be forgotten before the service that it covers
    events_.empty_services().forget_if([this](const api::v1::GoneService& service) {
      return retirements_.covers(peer::RetiredKind::service, service.name, service.since_ms);
    });
  }
  events_.note_size(registry_.gauges());
  events_.history().outages().review(registry_.core(), facts.now_ms, [this](const auto& service, core::WallMs seen_ms) {
    return retirements_.covers(peer::RetiredKind::service, service, seen_ms);
  });
  events_.history().record_events_of_services();
  events_.history().note_starts(facts.peers, Clock::wall_ms());
  if (registry_.ready()) {  // after a restart, no change may have told that they are empty
    for (const api::v1::GoneService& service : events_.history().outages().empty_services(registry_.core()))
      events_.empty_services().adopt(service);
  }
  stopped_.review(registry_.core(), Clock::monotonic(), Clock::wall_ms());
  releases_.review();
  RefusedRegistrations& refusals = registry_.refusals();
  refusals.forget_old(Clock::monotonic());
  for (const core::PeerView& peer : facts.peers)
    if (peer.reach == core::Reach::unreachable && is_retired(facts, peer, retirements_))
      registry_.notify(core::PeerDown{peer.origin, /*left=*/true});
  missing_nodes_.update(facts, retirements_, Clock::monotonic() - status_.self().started >= list_settled_after);
  std::vector<peer::Fault> faults = own_faults_.update(own_facts(), facts);
  const bool changed = faults != faults_ || facts_changed || refusals.revision() != refusals_revision_;
  refusals_revision_ = refusals.revision();
  for (const peer::Fault& fault : faults)
    if (is_about_a_limit(fault) && std::ranges::find(faults_, fault) == faults_.end())
      log_->warn("this node {}: {}", fault.summary, fault.detail);
  faults_ = std::move(faults);
  notices_.send_notices(changed, [this] { return own_notices(); });
}

peer::Notices Alerts::own_notices() const {
  const core::WallMs now_ms = Clock::wall_ms();
  peer::Notices out{faults_, retirements_.list(now_ms)};
  for (api::v1::GoneService& service : status_.gone_services())
    out.empty_services.push_back({std::move(service.name), now_ms - service.since_ms, service.cancelled});
  out.outages = events_.history().outages().notices(registry_.core(), now_ms);
  out.flapping = attention_.notices();
  out.refusals = registry_.refusals().list(Clock::monotonic());
  return out;
}

/// Prometheus alerts while any node remembers an empty service, so one that has restarted must remember it too.
void Alerts::take_notices(const peer::Notices& notices) {
  const core::WallMs now_ms = Clock::wall_ms();
  for (const peer::EmptyService& service : notices.empty_services)
    events_.empty_services().adopt({service.name, now_ms - service.age_ms, service.cancelled});
  for (const peer::OutageNotice& outage : notices.outages)
    if (!retirements_.covers(peer::RetiredKind::service, outage.service, now_ms - outage.last_own_age_ms))
      events_.history().outages().adopt(registry_.core(), outage, now_ms);
  attention_.adopt(notices.flapping);
}

/// A client that may read only some services gets alerts that are made from the refusals of those.
void Alerts::add_refusals(AlertFacts& facts, const api::ServiceFilter& readable) const {
  const auto add = [&](const std::string& node, std::vector<peer::RefusalNotice> refusals,
                       std::vector<peer::Fault>& faults) {
    if (!readable.shows_all()) {
      std::erase_if(refusals, [&](const auto& one) { return one.service.empty() || !readable.shows(one.service); });
      std::erase_if(faults, [](const peer::Fault& fault) { return fault.alert == refusal_alert; });
      for (peer::Fault& fault : refusal_faults(refusals)) faults.push_back(std::move(fault));
    }
    for (peer::RefusalNotice& refusal : refusals) facts.refusals.push_back({node, std::move(refusal)});
  };
  add(facts.cluster.address, registry_.refusals().list(Clock::monotonic()), facts.own);
  for (auto& [origin, refusals] : notices_.refusals_of_peers())
    add(registry_.address_of(origin.node), std::move(refusals), facts.of_peers[origin]);
}

std::string Alerts::document(const api::ServiceFilter& readable) {
  attention_.review();
  review();
  AlertFacts facts;
  facts.cluster = status_.cluster_facts();
  if (facts.cluster.address == model::node_name(status_.self().origin.node) && !status_.self().own_address.empty())
    facts.cluster.address = status_.self().own_address;
  if (!status_.ready()) facts.not_ready = status_.not_ready_reason();
  facts.own = faults_;
  facts.of_peers = notices_.faults_of_peers();
  facts.nodes_wanted = missing_nodes_.wanted();
  facts.nodes_missing = missing_nodes_.missing();
  facts.missing_names = missing_nodes_.names();
  const core::ServicesViewPtr services = readable.select(registry_.services());
  for (const core::ServicesView::Group& group : services->groups)
    for (const core::ServiceSummary& service : *group)
      if (service.size > 0 && service.counts[static_cast<std::size_t>(core::Status::up)] == 0)
        facts.services_down.push_back(*service.name);
  facts.services_only_preserved = only_preserved_services(registry_.core());
  facts.disrupted = *events_.history().outages().services();
  facts.troubled = registry_.core().troubled_services();
  for (api::v1::GoneService& service : status_.gone_services())
    (stopped_.contains(service.name) ? facts.services_stopped : facts.services_empty)
        .push_back(std::move(service.name));
  facts.notes.losses = events_.history().losses(facts.cluster.now_ms - loss_memory.count());
  std::erase_if(facts.notes.losses, [this](const Loss& loss) {
    return retirements_.covers(peer::RetiredKind::service, loss.service, loss.at_ms);
  });
  attention_.mark_replaced_versions(facts.notes.losses);
  facts.notes.starting = starting_instances(registry_, *services);
  facts.flapping = attention_.flapping(readable);
  facts.avoided = releases_.avoided(readable);
  facts.splits = releases_.splits(readable);
  facts.drains = attention_.drains(readable);
  facts.preserved = registry_.gauges().preserved;
  facts.may_lack = registry_.core().completeness() != core::Completeness::complete;
  facts.warnings = status_.warnings();
  if (!readable.shows_all()) keep_readable(facts, registry_.core(), readable);
  add_refusals(facts, readable);
  facts.services_only_suspected = only_suspected_services(registry_.core(), facts.troubled.suspected);
  return alerts_document(facts);
}

}  // namespace muster::app
