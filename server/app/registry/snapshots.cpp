#include "server/app/registry/snapshots.hpp"

#include <algorithm>
#include <utility>

#include "server/app/process/clock.hpp"
#include "server/app/registry/known_ports_file.hpp"
#include "server/core/base/hybrid_clock.hpp"
#include "server/store/snapshot_file.hpp"

namespace muster::app {
namespace {

/// How often to check whether the registry has grown by a quarter since the last snapshot. If it has, the next snapshot
/// is written early. So most instances survive if all nodes crash while the services start for the first time.
constexpr std::chrono::milliseconds growth_check_period{2'000};
/// The clock mark is ahead by the time until it is written again, plus this. So no write has to wait for the mark.
constexpr std::chrono::milliseconds mark_ahead{120'000};

}  // namespace

Snapshots::Snapshots(boost::asio::io_context& loop, std::string directory, std::chrono::milliseconds period,
                     RegistryLoop& registry, Log& log)
    : directory_(std::move(directory)),
      period_(period),
      registry_(registry),
      log_(log),
      mark_(directory_),
      timer_(loop),
      background_(loop, log, 4) {
  if (const auto problem = mark_.reserve(mark_wanted())) log_->error("{}", *problem);
  wait(std::min(period_, growth_check_period));
}

void Snapshots::wait(std::chrono::milliseconds span) {
  timer_.expires_after(span);
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (error) return;
    if (Clock::monotonic() >= next_ || has_grown()) write();
    wait(std::min(period_, growth_check_period));
  });
}

/// Versions also follow the clocks of other nodes, which may be ahead of this one's. The result is lower than before
/// if the clock was ahead and no version was made with it.
std::uint64_t Snapshots::mark_wanted() const {
  const std::uint64_t now = std::max(core::HybridClock::clock_at(registry_.core().trusted_ms()), registry_.clock());
  return now + core::HybridClock::clock_at((period_ + mark_ahead).count());
}

bool Snapshots::changed_since(const core::Snapshot& snapshot) const {
  return figures_.written == 0 || !(snapshot.known == known_written_) || registry_.content_root() != content_written_ ||
         snapshot.dead.size != dead_written_;
}

/// Whether the registry has grown by a quarter since the last snapshot. Returns false while the node copies the
/// registry of a peer, since the peer still has this data.
bool Snapshots::has_grown() const {
  return registry_.ready() && registry_.gauges().instances > instances_then_ + instances_then_ / 4;
}

void Snapshots::write() {
  if (under_way_) return;  // the disk is slow: skip this turn
  next_ = Clock::monotonic() + period_;
  instances_then_ = registry_.gauges().instances;
  under_way_ = std::make_shared<const core::Snapshot>(registry_.snapshot());
  // Only a write shows that a problem has ended.
  const bool changed = changed_since(*under_way_) || !problem_.empty();
  const std::uint64_t mark = mark_wanted();
  const auto job = [this, snapshot = under_way_, mark, changed, ports = registry_.core().known_ports()] {
    Result result = changed ? write_file(*snapshot) : Result{};
    write_ports(ports.list());
    if (auto problem = mark_.set(mark); problem && !result.problem) result.problem = std::move(problem);
    return result;
  };
  const auto done = [this, changed, content = registry_.content_root(),
                     revision = registry_.core().revision()](std::optional<Result> result) {
    if (!result) result = Result{directory_ + ": the snapshot cannot be written: " + job_failure_text};
    auto snapshot = std::exchange(under_way_, nullptr);
    if (changed && !result->problem) {
      known_written_ = snapshot->known;
      content_written_ = content;
      revision_written_ = revision;
      if (written_) written_(snapshot);
      dead_written_ = snapshot->dead.size;
    }
    if (changed || result->problem) finished(*result);
    // This empty job frees the snapshot on the worker, since it may be the last owner of many entries.
    background_.submit([written = std::move(snapshot)] { return true; }, [](std::optional<bool>) {});
  };
  if (!background_.submit(job, done)) under_way_ = nullptr;
}

Snapshots::Result Snapshots::write_file(const core::Snapshot& snapshot) {
  Result result;
  const auto began = Clock::monotonic();
  store::SnapshotWriter file(directory_);
  result.bytes = write_saved_state(snapshot, file);
  result.problem = std::move(file).commit();
  result.took = std::chrono::duration_cast<std::chrono::milliseconds>(Clock::monotonic() - began);
  return result;
}

/// A failure loses no data, and the clock mark shows the same fault of the disk. So it is only tried again.
void Snapshots::write_ports(const std::vector<core::KnownPort>& ports) {
  std::uint64_t sum = 0;
  for (const core::KnownPort& port : ports) sum += port.key_hash ^ port.fingerprint;
  if (sum != ports_written_ && !write_known_ports(directory_, ports)) ports_written_ = sum;
}

void Snapshots::finished(const Result& result) {
  if (result.problem) {
    ++figures_.failed;
    // Log once until it works again: a disk may stay full for days.
    if (std::exchange(problem_, *result.problem).empty()) log_->error("{}", *result.problem);
    return;
  }
  if (!std::exchange(problem_, {}).empty()) log_->info("snapshots can be written again");
  ++figures_.written;
  figures_.bytes = result.bytes;
  figures_.took = result.took;
  figures_.written_ms = Clock::wall_ms();
}

bool Snapshots::write_last() {
  timer_.cancel();
  background_.stop();
  const core::Snapshot snapshot = registry_.snapshot();
  const std::uint64_t failed_before = figures_.failed;
  if (changed_since(snapshot)) finished(write_file(snapshot));
  write_ports(registry_.core().known_ports().list());
  const auto problem = mark_.set(mark_wanted());
  if (problem) log_->error("{}", *problem);
  return !problem && figures_.failed == failed_before;
}

std::vector<parts::Metric> Snapshots::metrics() const {
  return {
      parts::single_metric("muster_snapshots_total", "Snapshots written.", figures_.written),
      parts::single_metric("muster_snapshot_failures_total", "Snapshots that could not be written.", figures_.failed),
      parts::single_metric("muster_snapshot_bytes", "Size of the last snapshot.", figures_.bytes),
      parts::single_metric("muster_snapshot_time_seconds",
                           "When the last snapshot was written, in seconds since 1970, or 0 if there is none yet.",
                           static_cast<double>(figures_.written_ms) / 1000)};
}

std::vector<peer::Fault> Snapshots::faults() const {
  if (problem_.empty()) return {};
  return {{"MusterSnapshotsFail", "cannot write its snapshots", problem_}};
}

}  // namespace muster::app
