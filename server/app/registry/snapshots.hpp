#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "server/app/process/background.hpp"
#include "server/app/process/log.hpp"
#include "server/app/registry/registry_loop.hpp"
#include "server/app/registry/saved_state.hpp"
#include "server/parts/interface/reporter.hpp"
#include "server/store/clock_mark.hpp"

namespace muster::app {

/// Figures for /metrics.
struct SnapshotFigures {
  std::uint64_t written = 0;
  std::uint64_t failed = 0;
  std::uint64_t bytes = 0;  ///< size of the last snapshot
  std::chrono::milliseconds took{0};
  core::WallMs written_ms = 0;  ///< 0 if there was none since the start
};

/// Writes the registry to disk periodically. A separate thread does this, so that a full or slow disk never stops the
/// registry. Call every member on the registry loop.
class Snapshots final : public parts::Reporter {
 public:
  Snapshots(boost::asio::io_context& loop, std::string directory, std::chrono::milliseconds period,
            RegistryLoop& registry, Log& log);

  /// Writes the last snapshot on the calling thread, if the registry has changed. Call it at the end. Returns false if
  /// writing has failed.
  bool write_last();
  const SnapshotFigures& figures() const { return figures_; }
  /// The revision of the registry that the last snapshot of this boot contains, or 0.
  std::uint64_t revision() const { return revision_written_; }
  using Written = std::function<void(std::shared_ptr<const core::Snapshot>)>;
  /// Sets the function to call when a periodic snapshot is on the disk.
  void on_written(Written written) { written_ = std::move(written); }
  /// Why the last snapshot could not be written. Empty if it was.
  const std::string& problem() const { return problem_; }

  std::vector<parts::Metric> metrics() const override;
  std::vector<peer::Fault> faults() const override;

 private:
  struct Result {
    std::optional<std::string> problem;
    std::uint64_t bytes = 0;
    std::chrono::milliseconds took{0};
  };

  void wait(std::chrono::milliseconds span);
  void write();
  void write_ports(const std::vector<core::KnownPort>& ports);
  void finished(const Result& result);
  Result write_file(const core::Snapshot& snapshot);
  std::uint64_t mark_wanted() const;
  bool changed_since(const core::Snapshot& snapshot) const;
  bool has_grown() const;

  std::string directory_;
  std::chrono::milliseconds period_;
  RegistryLoop& registry_;
  Log& log_;
  store::ClockMark mark_;  ///< the other thread uses it while a snapshot is being written
  SnapshotFigures figures_;
  std::uint64_t content_written_ = 0;
  Written written_;
  std::uint64_t revision_written_ = 0;
  std::size_t dead_written_ = 0;    ///< forgetting a tombstone is no write, and changes no content
  std::size_t instances_then_ = 0;  ///< when the last snapshot was started
  core::Monotonic next_{0};         ///< when the next one is due, unless the registry grows before
  model::VersionVector known_written_;
  std::uint64_t ports_written_ = 0;  ///< a sum over them; only the thread that writes uses it
  std::string problem_;
  std::shared_ptr<const core::Snapshot> under_way_;  ///< the one that is being written, or null
  boost::asio::steady_timer timer_;
  Background background_;
};

}  // namespace muster::app
