#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "config/settings.hpp"
#include "server/app/cluster/cluster.hpp"
#include "server/app/cluster/empty_start.hpp"
#include "server/app/process/background.hpp"
#include "server/app/registry/saved_state.hpp"
#include "server/app/registry/snapshots.hpp"
#include "server/parts/interface/reporter.hpp"

namespace muster::app {

/// Returns none if the node starts with the data of its cluster, or has no peers. Otherwise it also writes the mark, so
/// call it before the first snapshot. `saved` is none without a data directory. Blocks.
std::optional<store::EmptyMark> mark_empty_start(const config::Settings& settings,
                                                 const std::optional<SavedState>& saved);

/// Holds /readyz back while EmptyStart says so. It gives that class its facts, and passes its state on to the peers,
/// the disk and the operators. Call every member on the registry loop.
class DataWait final : public parts::Reporter {
 public:
  /// `mark` is the result of mark_empty_start(). The references must outlive this object, and `settings` may change.
  DataWait(boost::asio::io_context& loop, const std::optional<store::EmptyMark>& mark, std::string own_address,
           const config::Settings& settings, const RegistryLoop& registry, Cluster& cluster,
           const std::optional<Snapshots>& snapshots, std::optional<Audit>& audit, Log& log);

  /// Why the node waits at this moment. Empty if it does not.
  std::string reason();
  /// Call it when the node begins to serve reads, before it takes further requests.
  void review();
  /// Ends the wait for good. Returns false, and changes nothing, if the node does not wait.
  bool end(const core::Caller& caller);
  /// Call it when the node begins to stop. The links that then end say nothing about the peers.
  void stop();
  /// Writes the mark on the calling thread. Call it at the end, after the last snapshot has been written.
  void write_last();

  std::vector<std::string> warnings() const override;
  std::vector<peer::Fault> faults() const override;

 private:
  void review_periodically();
  EmptyStart::View view() const;
  void publish();
  void save();

  const std::string own_address_;
  const config::Settings& settings_;
  const RegistryLoop& registry_;
  Cluster& cluster_;
  const std::optional<Snapshots>& snapshots_;
  std::optional<Audit>& audit_;
  Log& log_;
  const core::Monotonic started_;
  EmptyStart start_;
  std::string reason_;
  std::optional<store::EmptyMark> on_disk_;
  std::uint64_t copied_revision_ = 0;  ///< the mark stays until a snapshot has this revision
  bool writing_ = false;
  bool write_failed_ = false;
  bool stopped_ = false;
  boost::asio::steady_timer timer_;
  std::optional<Background> writer_;  ///< none if there is no mark to keep
};

}  // namespace muster::app
