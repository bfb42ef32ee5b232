#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/settings.hpp"
#include "server/app/process/background.hpp"
#include "server/app/process/log.hpp"
#include "server/app/registry/registry_loop.hpp"
#include "server/net/io/alarm.hpp"
#include "server/parts/interface/reporter.hpp"
#include "server/store/database.hpp"

namespace muster::app {

/// Writes the core's durable records to the database, on a thread of its own. Call every member on the registry loop;
/// callbacks run there too.
class DurableStore final : public parts::Reporter {
 public:
  /// The references must outlive this object. A node that should store, but has no data directory, acts like one whose
  /// disk fails.
  DurableStore(boost::asio::io_context& loop, Log& log, RegistryLoop& registry, const config::Settings& settings,
               bool is_damaged);

  /// Calls `done` when the core knows whether the disk is full, so that it can refuse a registration before its effect.
  void check_room(std::function<void()> done);
  /// Call it when this snapshot is on the disk. From time to time, it drops the rows that it makes needless.
  void drop_obsolete(std::shared_ptr<const core::Snapshot> snapshot);

  std::vector<parts::Metric> metrics() const override;
  std::vector<std::string> warnings() const override;
  std::vector<peer::Fault> faults() const override;

 private:
  using Finished = std::function<void(const store::Problem&)>;
  void run(std::function<store::Problem()> job, Finished finished);
  void fail_all_saves();
  void watch_room();
  void save_records(core::Save entries);
  store::Problem write(const std::vector<core::EntryPtr>& entries);
  void set_problem(const store::Problem& problem);
  void report_unusable(const store::Problem& problem);

  boost::asio::io_context& loop_;
  Log& log_;
  RegistryLoop& registry_;
  const std::string data_directory_;
  store::Problem problem_;
  bool must_rewrite_all_ = false;
  core::Monotonic next_cleanup_{0};
  std::size_t temporary_rows_ = 0;  ///< saved since the last cleanup, and needed only until the next snapshot
  net::Alarm hang_alarm_;
  net::Alarm room_alarm_{loop_};
  // Only the other thread uses these two.
  std::optional<store::Database> database_;
  bool has_imported_ = false;
  std::optional<Background> background_;
};

}  // namespace muster::app
