#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "config/settings.hpp"
#include "server/app/memory/cgroup.hpp"
#include "server/app/memory/memory_plan.hpp"
#include "server/app/process/background.hpp"
#include "server/app/process/log.hpp"
#include "server/app/registry/registry_loop.hpp"
#include "server/parts/interface/reporter.hpp"

namespace muster::app {

/// Detects when a part of the node has shrunk so much that it is worthwhile to return its memory to the system.
class SizePeak {
 public:
  /// Takes the present size. Returns true if it is much lower than the peak, and makes it the new peak.
  bool fell_to(std::size_t bytes);

 private:
  std::size_t peak_ = 0;
};

/// Owns the memory of a node, and keeps it below its limit, which may change at any time. It measures the memory, keeps
/// the MemoryPlan up to date, drops caches that leave no room for the next large response, and returns freed memory to
/// the system. Create it on the loop's thread, and call every member but has_room() there.
class MemoryWatch final : public parts::Reporter, api::Follower {
 public:
  /// The references must outlive this object.
  MemoryWatch(boost::asio::io_context& loop, Log& log, const config::Memory& settings, RegistryLoop& registry,
              Cgroup cgroup = Cgroup());

  /// Measures now, and from now on. `replan` is called whenever plan() has changed.
  void start(std::function<std::size_t()> count_connections, std::function<void()> replan);
  /// Call it when the settings have changed.
  void check();
  /// Reports new connections or changes of the registry, so that a burst is measured early. Call start() first.
  void note_growth(std::size_t items);
  /// Call it after a job whose allocations has_room() has judged.
  void job_ended();
  /// An AllocationGuard::HasRoom. Safe on any thread.
  bool has_room(std::size_t bytes);

  const MemoryPlan& plan() const { return plan_; }
  /// In bytes, without reclaimable cache and free heap.
  std::size_t used() const { return used_; }
  /// The same for MemoryPlan::usable.
  std::size_t used_of_usable() const { return plan_.usable == plan_.limit ? used_ : own_; }

  std::vector<parts::Metric> metrics() const override;
  std::vector<peer::Fault> faults() const override;

 private:
  void on_changes(const std::vector<core::Change>& changes) override;
  void on_time() override;
  core::Monotonic period() const;
  CgroupReading measure_cgroup() const;
  CgroupReading measure() const;
  MemoryMeasurement measurement_of(const MemoryUse& use, std::size_t free_bytes = 0) const;
  void note_problem(const std::string& problem);
  bool must_make_room(const MemoryMeasurement& now);
  void make_room();
  void trim_if_shrunk();
  void trim();
  std::size_t free_heap(const MemoryMeasurement& now);

  boost::asio::io_context& loop_;
  const std::thread::id loop_thread_ = std::this_thread::get_id();
  Log& log_;
  const config::Memory& settings_;
  RegistryLoop& registry_;
  const Cgroup cgroup_;
  std::function<std::size_t()> count_connections_;
  std::function<void()> replan_;
  MemoryPlan plan_;
  std::size_t used_ = 0, own_ = 0;
  std::string problem_;     ///< why the limit cannot be read
  std::size_t growth_ = 0;  ///< changes and new connections since the last measurement
  core::Monotonic measured_at_{0};
  SizePeak live_peak_, ended_peak_, cache_peak_;
  bool has_shrunk_ = false;
  core::Monotonic trim_due_{0};
  std::size_t free_heap_ = 0;
  core::Monotonic free_heap_due_{0};
  std::uint64_t refusals_seen_ = 0;
  std::unique_ptr<api::Subscription> subscription_;
  std::optional<Background> trimmer_;  ///< none until it is needed

  // Shared with has_room().
  std::atomic<std::size_t> own_limit_{0};
  std::atomic<std::size_t> connections_{0};
  std::atomic<std::size_t> known_limit_{0};  ///< MemoryPlan::usable after the last reading without a problem
  std::atomic<bool> guards_{false};
  std::atomic<bool> was_asked_{false};
  mutable std::atomic<std::size_t> lowest_use_{SIZE_MAX};  ///< since the caches were last dropped
  std::atomic<std::uint64_t> refusals_{0};
};

}  // namespace muster::app
