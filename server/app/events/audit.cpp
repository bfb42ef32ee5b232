#include "server/app/events/audit.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include "server/app/process/clock.hpp"
#include "server/app/process/file_reports.hpp"
#include "server/store/file.hpp"

namespace muster::app {
namespace {

constexpr std::chrono::milliseconds audit_period{100};
/// A write that takes longer counts as failed until it ends.
constexpr std::chrono::seconds audit_write_max{5};

/// Removes from `text` what was written. Returns errno, or 0 if all was written.
int append_to_file(const std::string& path, std::string& text, bool durably) {
  const int file = ::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
  if (file < 0) return errno;
  int error = 0;
  while (!text.empty() && error == 0) {
    const ssize_t written = ::write(file, text.data(), text.size());
    if (written >= 0)
      text.erase(0, static_cast<std::size_t>(written));
    else if (errno != EINTR)
      error = errno;
  }
  if (durably) ::fdatasync(file);  // it fails for a pipe or a terminal
  ::close(file);
  return error;
}

store::Problem replace_whole_file(const std::string& path, const std::string& content) {
  const std::string temporary = path + ".new";
  store::FileDescriptor file = store::create_file(temporary);
  if (const int error = file.is_open() ? store::write_all(file, content) : errno)
    return store::failure(path, "written", error);
  return store::publish(file, temporary, path, std::filesystem::path(path).parent_path());
}

}  // namespace

std::string Audit::problem_of(const std::string& path) {
  std::error_code ignored;
  if (std::filesystem::is_directory(path, ignored)) return "audit.file " + path + " is a directory; name a file";
  const std::string folder = std::filesystem::absolute(path, ignored).parent_path();
  if (::access(path.c_str(), W_OK) == 0 || (errno == ENOENT && ::access(folder.c_str(), W_OK) == 0)) return {};
  const std::string reason = std::generic_category().message(errno);
  return "audit.file " + path + " cannot be written: " + reason +
         ". Check the path and the rights of the user that musterd runs as";
}

Audit::Audit(boost::asio::io_context& loop, Log& log, std::string path, model::Origin origin)
    : log_(log), path_(std::move(path)), node_(origin.node), boot_(origin.boot), timer_(loop), writer_(loop, log, 1) {
  write_later();  // creates the file
}

Audit::~Audit() {
  write_rest();
}

void Audit::finish() {
  const bool hangs = Clock::monotonic() > write_deadline_;
  if (!hangs) write_rest();
}

void Audit::write_rest() {
  writer_.stop();
  take_waiting();
  if ((!writing_.empty() || writing_companion_) && write_taken() != 0)
    log_->error("audit.file {} cannot be written: its last {} bytes are lost", path_, writing_.size());
  writing_.clear();
}

void Audit::add(const core::Command& command, const core::Caller& caller, core::Result result, core::WallMs at_ms) {
  // Some clients register again instead of sending a heartbeat.
  if (result == core::Result::unchanged && std::holds_alternative<core::Register>(command)) return;
  add(allowed_line(command, caller, result, node_, at_ms));
}

void Audit::add(const api::Request& request, api::RefusalReason reason, const api::Problem& problem) {
  add_refusal(refusal_line(request, reason, problem, node_, Clock::wall_ms()));
}

void Audit::add_refusal(const std::string& line) {
  if (refusals_.allow({}, refusals_per_minute, std::chrono::minutes(1), Clock::monotonic()))
    add(line);
  else
    drop_line();
}

void Audit::add_node_action(std::string_view action, std::string_view result, const core::Caller& caller,
                            core::WallMs at_ms) {
  add(node_action_line(action, result, caller, node_, at_ms));
}

void Audit::drop_line() {
  ++dropped_;
  write_later();
}

void Audit::add(const core::Change& change) {
  // After a crash, the peers send back what this node wrote before.
  if (change.past || change.node != node_ || change.boot != boot_) return;
  if (const auto line = rule_line(change)) add(*line);
}

bool Audit::add(const std::string& line) {
  const bool has_room = waiting_.size() < std::min(waiting_bytes_max, memory_share_);
  if (has_room)
    add_always(line);
  else
    drop_line();
  return has_room;
}

void Audit::add_always(const std::string& line) {
  waiting_ += line;
  write_later();
}

void Audit::save_after_lines(std::string path, std::string content) {
  waiting_companion_ = {std::move(path), std::move(content)};
  write_later();
}

/// Runs on the other thread, unless that has stopped. Returns errno, or 0 if all lines were written.
int Audit::write_taken() {
  if (const int error = append_to_file(path_, writing_, writing_companion_.has_value()); error != 0) return error;
  if (const auto companion = std::exchange(writing_companion_, std::nullopt))
    if (const store::Problem problem = replace_whole_file(companion->path, companion->content))
      log_->warn("the audit log may repeat lines after a restart: {}", *problem);
  return 0;
}

void Audit::take_waiting() {
  if (waiting_companion_) writing_companion_ = std::exchange(waiting_companion_, std::nullopt);
  writing_ += std::exchange(waiting_, {});
  if (dropped_ > reported_) writing_ += gap_line(dropped_ - reported_, node_, Clock::wall_ms());
  reported_ = dropped_;
}

void Audit::write_later() {
  if (std::exchange(busy_, true)) return;
  timer_.expires_after(audit_period);
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (error) return;
    if (writing_.empty()) take_waiting();
    write_deadline_ = Clock::monotonic() + audit_write_max;
    const auto done = [this](std::optional<int> result) {
      error_ = result.value_or(ENOMEM);
      on_written();
    };
    if (!writer_.submit([this] { return write_taken(); }, done)) on_written();
  });
}

bool Audit::fails() const {
  return failure_ != 0 || Clock::monotonic() > write_deadline_;
}

std::string Audit::problem() const {
  if (!fails()) return "";
  return "audit.file cannot be written: " +
         (failure_ != 0 ? std::generic_category().message(failure_) : "the disk hangs");
}

void Audit::on_written() {
  write_deadline_ = core::Monotonic::max();
  if (error_ != 0 && failure_ == 0)
    log_->error(
        "audit.file {} cannot be written: {}. Lines wait in memory, up to 16 MiB; check the disk and the rights", path_,
        std::generic_category().message(error_));
  if (error_ == 0 && failure_ != 0) log_->info("audit.file {} can be written again", path_);
  failure_ = error_;
  busy_ = false;
  if (writing_.empty()) writing_.shrink_to_fit();
  if (failure_ != 0 || !writing_.empty() || !waiting_.empty() || waiting_companion_ || dropped_ > reported_)
    write_later();
}

std::vector<parts::Metric> AuditReport::metrics() const {
  return {file_error_metric("audit", audit_ && audit_->fails()),
          parts::single_metric("muster_audit_dropped_total", "Lines that are missing from the audit log.",
                               audit_ ? audit_->dropped() : 0)};
}

std::vector<std::string> AuditReport::warnings() const {
  if (!audit_ || !audit_->fails()) return {};
  return {audit_->problem()};
}

std::vector<peer::Fault> AuditReport::faults() const {
  if (!audit_ || !audit_->fails()) return {};
  return {unusable_file_fault("audit", audit_->problem())};
}

}  // namespace muster::app
