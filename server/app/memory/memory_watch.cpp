#include "server/app/memory/memory_watch.hpp"

#include <malloc.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <memory>
#include <utility>

#include <boost/asio/post.hpp>

#include "server/app/process/clock.hpp"
#include "server/app/process/process.hpp"

namespace muster::app {
namespace {

constexpr std::chrono::milliseconds usual_memory_period{1'000};
/// Readers can fill the caches with several copies of the registry within a second.
constexpr std::chrono::milliseconds short_memory_period{100};
/// The estimates leave out connections and the indexes of the APIs, so a burst of writes or of new connections brings
/// the measurement forward.
constexpr std::size_t burst_items = 100;
constexpr std::chrono::milliseconds burst_memory_period{20};
constexpr std::chrono::seconds trim_period{10};
/// What the kernel needs for a connection. The rest of its memory mostly caches the names of files.
constexpr std::size_t socket_bytes_max = 5 << 10;

/// An amount of memory that is worth an effort.
std::size_t notable_part_of(std::size_t limit) {
  return limit / 16;
}

}  // namespace

bool SizePeak::fell_to(std::size_t bytes) {
  constexpr std::size_t freed_bytes_min = 1 << 20;  // less is not worth the work, and will be reused
  peak_ = std::max(peak_, bytes);
  if (peak_ - bytes < std::max(freed_bytes_min, peak_ / 4)) return false;
  peak_ = bytes;
  return true;
}

MemoryWatch::MemoryWatch(boost::asio::io_context& loop, Log& log, const config::Memory& settings,
                         RegistryLoop& registry, Cgroup cgroup)
    : loop_(loop), log_(log), settings_(settings), registry_(registry), cgroup_(std::move(cgroup)) {}

void MemoryWatch::start(std::function<std::size_t()> count_connections, std::function<void()> replan) {
  count_connections_ = std::move(count_connections);
  replan_ = std::move(replan);
  subscription_ = registry_.subscribe(*this, nullptr);
  on_time();
}

void MemoryWatch::on_changes(const std::vector<core::Change>& changes) {
  note_growth(changes.size());
}

void MemoryWatch::note_growth(std::size_t items) {
  if (plan_.limit == 0 || growth_ >= burst_items) return;
  growth_ += items;
  if (growth_ >= burst_items) subscription_->wake_at(measured_at_ + burst_memory_period);
}

void MemoryWatch::on_time() {
  check();
  trim_if_shrunk();
  growth_ = 0;
  measured_at_ = registry_.monotonic();
  subscription_->wake_at(measured_at_ + period());
}

core::Monotonic MemoryWatch::period() const {
  constexpr std::size_t quickly_filled_bytes = 128 << 20;
  if (plan_.limit == 0) return usual_memory_period;
  const bool is_large = own_ > plan_.usable / 2 || registry_.gauges().instance_bytes > notable_part_of(plan_.usable);
  return is_large || used_ + quickly_filled_bytes > plan_.limit ? short_memory_period : usual_memory_period;
}

CgroupReading MemoryWatch::measure_cgroup() const {
  CgroupReading out = cgroup_.read();
  out.use.used += std::min(out.use.of_kernel, connections_ * socket_bytes_max);
  return out;
}

/// The result includes the free heap. While a limit cannot be read, the last known one counts like memory.limit_bytes.
CgroupReading MemoryWatch::measure() const {
  CgroupReading out = measure_cgroup();
  const std::size_t anonymous = anonymous_bytes();
  if (anonymous < lowest_use_) lowest_use_ = anonymous;
  for (const std::size_t limit : {own_limit_.load(), out.problem.empty() ? 0 : known_limit_.load()})
    if (const MemoryUse own{limit, anonymous}; own.room() <= out.use.room()) out.use = own;
  return out;
}

MemoryMeasurement MemoryWatch::measurement_of(const MemoryUse& use, std::size_t free_bytes) const {
  const std::size_t own = std::min(use.used, anonymous_bytes() + connections_ * socket_bytes_max);
  free_bytes = std::min(free_bytes, own);
  return {use.limit, use.limit - std::min(use.limit, use.used - free_bytes), own - free_bytes, use.room()};
}

void MemoryWatch::check() {
  own_limit_ = settings_.limit_bytes;
  connections_ = count_connections_();
  CgroupReading read = measure();
  if (must_make_room(measurement_of(read.use))) {
    make_room();
    trim();
    read = measure();
  }
  note_problem(read.problem);
  std::size_t free_bytes = free_heap(measurement_of(read.use));
  MemoryMeasurement now = measurement_of(read.use, free_bytes);
  // The last count may be seconds old, which is too old to begin refusing on.
  if (!plan_.is_exhausted && now.limit != 0 && now.room <= now.margin()) {
    free_heap_due_ = {};
    free_bytes = free_heap(measurement_of(read.use));
    now = measurement_of(read.use, free_bytes);
  }
  // Sockets do not count towards memory.limit_bytes, so only the control group can lack room for them.
  if (free_bytes > 0 && now.limit == settings_.limit_bytes && read.problem.empty())
    now.room_for_sockets = std::min(now.room, measure_cgroup().use.room());
  used_ = read.use.used - std::min(read.use.used, free_bytes);
  own_ = now.own;
  guards_ = now.limit != 0 && settings_.refuse_growth;
  const core::Gauges gauges = registry_.gauges();
  const MemoryPlan before = std::exchange(
      plan_, plan_.after(now, connections_, {gauges.tombstone_bytes, gauges.archive_bytes, gauges.orphan_bytes}));
  if (read.problem.empty()) known_limit_ = plan_.usable;
  if (plan_.limit != before.limit)
    log_->info("memory limit_bytes={} registry_bytes={}", plan_.limit, plan_.registry_bytes(settings_));
  if (plan_ != before) replan_();
}

void MemoryWatch::note_problem(const std::string& problem) {
  if (std::exchange(problem_, problem).empty() == problem.empty()) return;
  if (problem.empty()) return log_->info("the memory limit can be read again");
  const char* outlook = "If it has one, set memory.limit_bytes, or the kernel may kill it";
  if (known_limit_ != 0) outlook = "It keeps to the last one that it knew";
  if (settings_.limit_bytes != 0) outlook = "It keeps to memory.limit_bytes";
  log_->warn("this node cannot read its memory limit: {}. {}", problem, outlook);
}

/// A full list takes about as much as the content of the registry. Caches are dropped only if they can have grown,
/// since a node that is short of memory for another reason must not encode each list anew.
bool MemoryWatch::must_make_room(const MemoryMeasurement& now) {
  const std::uint64_t refusals = refusals_;
  if (std::exchange(refusals_seen_, refusals) != refusals) return true;
  if (now.limit == 0 || now.room >= registry_.gauges().content_bytes + now.margin() + now.margin() / 2) return false;
  return anonymous_bytes() > lowest_use_ + notable_part_of(now.usable());
}

void MemoryWatch::make_room() {
  registry_.drop_caches();
  lowest_use_ = SIZE_MAX;
  free_heap_due_ = {};
}

/// The allocator would not return the memory by itself, since freed records lie between remaining ones.
void MemoryWatch::trim_if_shrunk() {
  const core::Gauges gauges = registry_.gauges();
  has_shrunk_ |= live_peak_.fell_to(gauges.instance_bytes);
  has_shrunk_ |= ended_peak_.fell_to(gauges.tombstone_bytes + gauges.archive_bytes);
  has_shrunk_ |= cache_peak_.fell_to(registry_.memory().cache_bytes());
  if (Clock::monotonic() < trim_due_) return;
  has_shrunk_ |= plan_.caps_connections() && free_heap_ > notable_part_of(plan_.usable);
  trim_due_ = Clock::monotonic() + trim_period;
  if (std::exchange(has_shrunk_, false)) trim();
}

/// This needs about 100 ms per gigabyte, so another thread does it. Meanwhile the loop blocks only if it needs memory
/// that its thread has not cached.
void MemoryWatch::trim() {
  if (!trimmer_) trimmer_.emplace(loop_, log_, 2);
  trimmer_->submit([] { return ::malloc_trim(0); },
                   [this](std::optional<int> /*has_returned_some*/) {
                     free_heap_due_ = {};
                     check();
                   });
}

/// To count it, the allocator visits all free blocks. So this is done only where it can matter, and seldom if it is
/// slow.
std::size_t MemoryWatch::free_heap(const MemoryMeasurement& now) {
  constexpr int pause_factor = 100;
  if (now.limit == 0 || now.room > std::max(now.usable() / 2, 2 * now.margin())) return 0;
  if (const core::Monotonic began = Clock::monotonic(); began >= free_heap_due_) {
    free_heap_ = free_heap_bytes();
    free_heap_due_ = began + (Clock::monotonic() - began) * pause_factor;
  }
  return free_heap_;
}

void MemoryWatch::job_ended() {
  if (was_asked_.exchange(false)) check();
}

bool MemoryWatch::has_room(std::size_t bytes) {
  if (!guards_) return true;
  was_asked_ = true;
  const auto fits = [&] {
    const MemoryMeasurement now = measurement_of(measure().use);
    return now.limit == 0 || bytes + now.margin() / 2 <= now.room;  // the rest is for what nothing may refuse
  };
  if (fits()) return true;
  // The loop cannot wait, nor drop the caches that it may be using. After a refusal, the next check drops them.
  if (std::this_thread::get_id() == loop_thread_) {
    ++refusals_;
    return false;
  }
  if (::malloc_trim(0) != 0 && fits()) return true;
  // A list that somebody waits for is worth more than the cached ones. Only the loop can drop those.
  const auto dropped = std::make_shared<std::promise<void>>();
  const std::future<void> is_dropped = dropped->get_future();
  boost::asio::post(loop_, [this, dropped] {
    make_room();
    dropped->set_value();
  });
  is_dropped.wait_for(std::chrono::seconds(1));
  ::malloc_trim(0);
  if (fits()) return true;
  ++refusals_;
  return false;
}

std::vector<parts::Metric> MemoryWatch::metrics() const {
  const core::Gauges gauges = registry_.gauges();
  return {parts::single_metric("muster_memory_limit_bytes", "The memory limit, or 0 if there is none.", plan_.limit),
          parts::single_metric("muster_memory_used_bytes", "The memory that counts towards the limit.", used_),
          parts::single_metric("muster_memory_registry_bytes", "An estimate of the memory of all instances.",
                               gauges.instance_bytes),
          parts::single_metric("muster_memory_registry_counted_bytes",
                               "The part of that estimate which counts towards memory.registry_percent.",
                               gauges.counted_bytes),
          parts::single_metric("muster_memory_removed_bytes",
                               "An estimate of the memory of removed instances and their drains.",
                               gauges.tombstone_bytes + gauges.archive_bytes + gauges.orphan_bytes),
          parts::single_metric("muster_memory_cache_bytes", "The memory of the cached lists of all APIs.",
                               registry_.memory().cache_bytes()),
          parts::single_metric("muster_memory_usable_bytes", "The part of the memory limit that other processes leave.",
                               plan_.usable),
          parts::single_metric("muster_memory_limit_unknown", "1 while the node cannot read its memory limit.",
                               problem_.empty() ? 0 : 1),
          parts::single_metric("muster_memory_full", "1 while the node refuses growth for lack of memory.",
                               faults().empty() ? 0 : 1),
          {"muster_memory_refusals_total",
           "Writes and large responses that were refused for lack of memory.",
           "kind",
           {{"write", static_cast<double>(registry_.counters().memory_refusals)},
            {"response", static_cast<double>(refusals_.load())}}}};
}

std::vector<peer::Fault> MemoryWatch::faults() const {
  if (registry_.gauges().counted_bytes < plan_.core_limits(settings_).registry_bytes) return {};
  const std::string limit =
      (plan_.usable == plan_.limit ? "its memory limit of " : "what other processes leave of its memory limit of ") +
      std::to_string(plan_.limit >> 20) + " MiB";
  return {{"MusterMemoryFull", "refuses new and larger instances",
           plan_.is_exhausted ? "it uses nearly all of " + limit
                              : "its instances take at least " + std::to_string(settings_.registry_percent) + " % of " +
                                    limit + " (memory.registry_percent), and responses need the rest"}};
}

}  // namespace muster::app
