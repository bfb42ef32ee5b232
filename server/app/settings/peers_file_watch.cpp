#include "server/app/settings/peers_file_watch.hpp"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>

#include "config/input_file.hpp"
#include "proto/model/text_file.hpp"
#include "server/app/process/file_reports.hpp"
#include "server/app/settings/peers_file.hpp"

namespace muster::app {
namespace {

constexpr std::size_t file_bytes_max = 64 * 1024;

}  // namespace

PeersFileWatch::PeersFileWatch(boost::asio::io_context& loop, Log& log, bool tls, std::function<void()> changed)
    : loop_(loop), log_(log), tls_(tls), changed_(std::move(changed)) {}

void PeersFileWatch::set_path(const std::string& path) {
  if (path != path_) {
    text_.clear();
    peers_.clear();
  }
  path_ = path;
  if (path_.empty()) return;
  if (!background_) background_.emplace(loop_, log_, 1);
  apply(read(path_));
}

void PeersFileWatch::check() {
  if (path_.empty()) return;
  background_->submit(
      [path = path_] {
        config::refresh_if_pipe(path, file_bytes_max + 1);
        return read(path);
      },
      [this, path = path_](std::optional<Found> found) {
        if (found && path == path_ && apply(std::move(*found))) changed_();
      });
}

std::vector<parts::Metric> PeersFileWatch::metrics() const {
  if (path_.empty()) return {};
  return {file_error_metric("peers", !faults().empty())};
}

std::vector<peer::Fault> PeersFileWatch::faults() const {
  if (problem_.empty() && (complete_ || text_.empty())) return {};
  return {unusable_file_fault("peers", "cluster.peers_file " + path_ + " " + (problem_.empty() ? flaw_ : problem_) +
                                           ". Meanwhile, the node keeps its earlier peers")};
}

PeersFileWatch::Found PeersFileWatch::read(const std::string& path) {
  const config::BoundedFile file = config::read_input_file(path, file_bytes_max + 1);
  Found found;
  if (file.error != 0)
    found.problem = "cannot be read: " + config::input_error_text(file.error);
  else if (file.text.size() > file_bytes_max)
    found.problem = "is longer than " + std::to_string(file_bytes_max) + " bytes";
  else if (auto text = model::text_of_file(file.text))
    found.text = std::move(*text);
  else
    found.problem = std::move(text.error());
  return found;
}

/// Returns whether the list has changed.
bool PeersFileWatch::apply(Found found) {
  PeersFile parsed;
  if (found.problem.empty() && found.text != text_) parsed = parse_peers_file(found.text, tls_);
  // A file that is read while it is being written may be empty. The node must not lose its cluster because of this.
  if (found.problem.empty() && found.text != text_ && parsed.peers.empty() && !peers_.empty())
    found.problem = "lists no nodes any more";
  if (!found.problem.empty() && found.problem != problem_)
    log_->warn("cluster.peers_file {} {}; the last valid list stays in force. The file must have one URL per line",
               path_, found.problem);
  problem_ = std::move(found.problem);
  const bool unchanged = problem_.empty() && found.text == text_;
  unchanged_checks_ = unchanged ? std::min(unchanged_checks_ + 1, checks_to_settle) : 0;
  if (!problem_.empty() || unchanged) return false;
  ends_last_line_ = ends_last_line_ || found.text.ends_with('\n');
  complete_ = parsed.problems.empty() && ends_last_line_ == found.text.ends_with('\n');
  flaw_ = parsed.problems.empty() ? "may be half written: its last line has no end" : parsed.problems.front();
  if (!complete_)
    log_->warn(
        "cluster.peers_file {} may be half written: {}. Until that is corrected, nodes that it no longer lists keep "
        "their links",
        path_, parsed.problems.empty() ? "its last line has no end" : "it has invalid lines");
  for (const std::string& each : parsed.problems) log_->warn("cluster.peers_file {} {}", path_, each);
  log_->info("read cluster.peers_file {} peers={}", path_, parsed.peers.size());
  text_ = std::move(found.text);
  peers_ = std::move(parsed.peers);
  return true;
}

}  // namespace muster::app
