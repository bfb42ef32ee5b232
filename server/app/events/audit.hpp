#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "server/app/events/audit_lines.hpp"
#include "server/app/process/background.hpp"
#include "server/app/process/log.hpp"
#include "server/parts/interface/reporter.hpp"

namespace muster::app {

/// The audit log. Another thread appends the lines ten times per second. It opens the file each time, so rotation needs
/// no signal.
///
/// Requests never wait for the disk. While it fails, lines wait in memory. Above a limit they are dropped, and a later
/// line says how many. Call every member on the loop.
class Audit {
 public:
  static constexpr std::size_t waiting_bytes_max = 16 << 20;
  /// Lowers that limit.
  void set_memory_share(std::size_t bytes) { memory_share_ = bytes; }
  static constexpr unsigned refusals_per_minute = 6'000;  ///< from all addresses together

  /// Returns why the file cannot be written, or an empty text. Creates nothing.
  static std::string problem_of(const std::string& path);

  /// `origin` is that of this node.
  Audit(boost::asio::io_context& loop, Log& log, std::string path, model::Origin origin);
  /// Writes the remaining lines. The loop must not run afterwards.
  ~Audit();

  /// Writes the remaining lines now, unless a write hangs. The process may end before the destructor runs. The loop
  /// must not run afterwards.
  void finish();

  void add(const core::Command& command, const core::Caller& caller, core::Result result, core::WallMs at_ms);
  void add(const api::Request& request, api::RefusalReason reason, const api::Problem& problem);
  /// Writes a line only if a rule of this node made the change. So each change is in the log of one node.
  void add(const core::Change& change);
  /// A request that concerns this node as a whole.
  void add_node_action(std::string_view action, std::string_view result, const core::Caller& caller,
                       core::WallMs at_ms);
  /// A complete line of audit_lines.hpp. Returns false if it is dropped.
  bool add(const std::string& line);
  /// The same for a line that only an operator can cause. It is kept even above the limit.
  void add_always(const std::string& line);
  /// The same for a refusal. It is dropped above the rate for all refusals.
  void add_refusal(const std::string& line);
  /// Replaces another file once all lines so far are written, so that it never knows more than the log.
  void save_after_lines(std::string path, std::string content);
  /// Counts a line that is left out.
  void drop_line();

  std::uint64_t dropped() const { return dropped_; }
  /// Whether the last write has failed, or the current one hangs.
  bool fails() const;
  /// Why it fails. Empty if it does not.
  std::string problem() const;

 private:
  struct Companion {
    std::string path;
    std::string content;
  };

  int write_taken();
  void write_later();
  void write_rest();
  void take_waiting();
  void on_written();

  Log& log_;
  const std::string path_;
  const std::uint64_t node_;
  const std::uint64_t boot_;
  api::RateLimiter refusals_;
  std::string waiting_;
  std::string writing_;  ///< belongs to the thread while its job runs
  std::optional<Companion> waiting_companion_;
  std::optional<Companion> writing_companion_;  ///< belongs to the thread while its job runs
  int error_ = 0;                               ///< errno of the last job; belongs to the thread while its job runs
  std::uint64_t dropped_ = 0;
  std::uint64_t reported_ = 0;                               ///< the part of `dropped_` that has its line
  bool busy_ = false;                                        ///< the timer or a job runs
  int failure_ = 0;                                          ///< errno of the last job that has ended
  core::Monotonic write_deadline_ = core::Monotonic::max();  ///< of the job that runs
  boost::asio::steady_timer timer_;
  std::size_t memory_share_ = waiting_bytes_max;
  Background writer_;
};

/// Reports the state of the audit log. Its metrics also exist on a node that has none.
class AuditReport final : public parts::Reporter {
 public:
  /// The reference must outlive this object.
  explicit AuditReport(const std::optional<Audit>& audit) : audit_(audit) {}

  std::vector<parts::Metric> metrics() const override;
  std::vector<std::string> warnings() const override;
  std::vector<peer::Fault> faults() const override;

 private:
  const std::optional<Audit>& audit_;
};

}  // namespace muster::app
