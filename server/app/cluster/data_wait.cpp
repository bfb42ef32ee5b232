#include "server/app/cluster/data_wait.hpp"

#include <chrono>
#include <memory>
#include <utility>

#include "config/value.hpp"
#include "server/app/process/clock.hpp"

namespace muster::app {
namespace {

/// A peer reports at once that it has got the data. After this time, its beacons show whether this node lacks any.
constexpr std::chrono::seconds beacons_arrive_within{2};

std::string reason_to_wait_for(const std::vector<std::string>& peers) {
  std::string names;
  for (const std::string& address : peers) names.append(names.empty() ? "" : ", ").append(address);
  return "the node has started empty, and unreachable peers may have the only copy of the data: " + names +
         ". If that is lost, run `muster stop-waiting` with this node's URL, or set cluster.wait_for_data = false";
}

}  // namespace

std::optional<store::EmptyMark> mark_empty_start(const config::Settings& settings,
                                                 const std::optional<SavedState>& saved) {
  if (saved)
    if (auto mark = store::read_empty_mark(settings.data_dir)) return mark;
  const bool has_peers = !settings.cluster.peers.empty() || !settings.cluster.peers_file.empty();
  if (!has_peers || (saved && saved->found)) return std::nullopt;
  store::EmptyMark mark{.has_evidence = saved && saved->served_before, .never_ready = true};
  if (saved) store::write_empty_mark(settings.data_dir, mark);  // if it fails, DataWait tries again and logs why
  return mark;
}

DataWait::DataWait(boost::asio::io_context& loop, const std::optional<store::EmptyMark>& mark, std::string own_address,
                   const config::Settings& settings, const RegistryLoop& registry, Cluster& cluster,
                   const std::optional<Snapshots>& snapshots, std::optional<Audit>& audit, Log& log)
    : own_address_(std::move(own_address)),
      settings_(settings),
      registry_(registry),
      cluster_(cluster),
      snapshots_(snapshots),
      audit_(audit),
      log_(log),
      started_(Clock::monotonic()),
      start_(mark),
      timer_(loop) {
  if (mark && !settings.data_dir.empty()) {
    on_disk_ = store::read_empty_mark(settings.data_dir);
    writer_.emplace(loop, log, 1);
  }
  review_periodically();
}

std::string DataWait::reason() {
  review();
  return reason_;
}

bool DataWait::end(const core::Caller& caller) {
  review();
  if (!start_.waits()) return false;
  log_->warn("an operator has ended the wait for the cluster's data by={}", config::quoted(caller.name()));
  if (audit_) audit_->add_node_action("stop_waiting", "changed", caller, Clock::wall_ms());
  start_.end();
  publish();
  return true;
}

void DataWait::stop() {
  review();
  stopped_ = true;
}

void DataWait::write_last() {
  if (!writer_) return;
  writer_->stop();
  if (!writing_ && on_disk_ == start_.mark()) return;
  if (const auto problem = store::write_empty_mark(settings_.data_dir, start_.mark())) log_->error("{}", *problem);
}

void DataWait::review_periodically() {
  review();
  if (stopped_ || (!start_.mark() && !on_disk_ && !writing_)) return;
  timer_.expires_after(PeerList::check_period);
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (!error) review_periodically();
  });
}

void DataWait::review() {
  if (stopped_) return;
  if (start_.mark()) {
    start_.update(view());
    if (!start_.mark() && registry_.gauges().instances > 0) copied_revision_ = registry_.core().revision();
  }
  publish();
}

EmptyStart::View DataWait::view() const {
  const core::Monotonic now = Clock::monotonic();
  const core::RefillView refill = registry_.core().refill();
  EmptyStart::View out{.since_start = now - started_,
                       .saw_sign = refill.saw_sign || registry_.saw_unknown_check(),
                       .refill_complete = refill.phase == peer::RefillPhase::complete,
                       .serves_reads = registry_.ready(),
                       .absent = absent_peers(cluster_.peers().status())};
  std::erase(out.absent.silent, own_address_);  // it looks silent until the node has dialed itself
  const auto& links = cluster_.data_reports().links();
  for (const core::PeerView& other : registry_.peers_now()) {
    const auto found = links.find(other.origin);
    if (found == links.end()) continue;
    const DataReports::Link& link = found->second;
    // Data that a peer gets after its link has come up is not in its first copy, and may still be on its way.
    const bool has_more = link.report && link.report->has_data && link.changed &&
                          (other.lacking > 0 || (start_.waits() && now - *link.changed < beacons_arrive_within));
    out.linked.push_back({.address = other.address, .copied = other.merged && !has_more, .report = link.report});
  }
  return out;
}

void DataWait::publish() {
  const std::string before = reason_;
  const bool waits = start_.waits() && settings_.cluster.wait_for_data;
  reason_ = waits ? reason_to_wait_for(start_.awaited()) : "";
  if (waits && reason_ != before) log_->warn("/readyz responds with 503: {}", reason_);
  if (!waits && !before.empty()) log_->info("the node no longer waits for the cluster's data");
  cluster_.data_reports().set_own(start_.report());
  save();
}

void DataWait::save() {
  if (!writer_ || writing_ || on_disk_ == start_.mark()) return;
  // After a crash, an earlier snapshot without the mark would pass for the cluster's data.
  if (!start_.mark() && snapshots_ && snapshots_->revision() < copied_revision_) return;
  const auto write = [directory = settings_.data_dir, mark = start_.mark()] {
    return store::write_empty_mark(directory, mark);
  };
  writing_ = writer_->submit(write, [this, mark = start_.mark()](const std::optional<store::Problem>& result) {
    writing_ = false;
    const store::Problem problem = result.value_or(settings_.data_dir + ": cannot be written: " + job_failure_text);
    if (problem && !write_failed_) log_->error("{}", *problem);
    write_failed_ = problem.has_value();
    if (!write_failed_) on_disk_ = mark;
  });
}

std::vector<std::string> DataWait::warnings() const {
  if (reason_.empty()) return {};
  return {reason_};
}

std::vector<peer::Fault> DataWait::faults() const {
  if (reason_.empty()) return {};
  return {{"MusterNodeDown", "waits for the cluster's data", reason_}};
}

}  // namespace muster::app
