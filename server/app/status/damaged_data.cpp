#include "server/app/status/damaged_data.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string_view>
#include <utility>

#include "server/store/damaged_files.hpp"

namespace muster::app {
namespace {

constexpr std::string_view damage_alert = "MusterDataDamaged";
constexpr std::chrono::milliseconds damage_review_period{500};

}  // namespace

DamagedData::DamagedData(boost::asio::io_context& loop, Log& log, const RegistryLoop& registry,
                         const NoticeExchange& notices, std::string data_directory)
    : log_(log), registry_(registry), notices_(notices), data_directory_(std::move(data_directory)), alarm_(loop) {
  if (!data_directory_.empty()) files_ = store::unrecovered_files(data_directory_);
  if (files_.empty()) return;
  for (const std::string& file : files_) written_ms_ = std::max(written_ms_, store::modified_ms(file));
  background_.emplace(loop, log, 1);
  review_later();
}

void DamagedData::review_later() {
  alarm_.set(net::Alarm::Clock::now() + damage_review_period, [this] { review(); });
}

void DamagedData::review() {
  struct Review {
    bool is_supplied = false;
    std::vector<std::string> left = {};
  };
  const auto job = [this, files = files_, peers = judge_peers()] {
    bool is_supplied = false;
    for (const auto& [peer, has_data] : peers) {
      if (has_data)
        is_supplied = is_supplied || !store::is_marked_as_lacking(files.back(), peer);
      else if (!store::is_marked_as_lacking(files.back(), peer))
        store::mark_as_lacking(files.back(), peer);
    }
    if (!is_supplied) return Review{.left = store::unrecovered_files(data_directory_)};
    std::ranges::for_each(files, store::mark_recovered);
    return Review{.is_supplied = true};
  };
  background_->submit(job, [this](const std::optional<Review>& result) {
    if (!result) return review_later();
    if (result->is_supplied) log_->info("a peer has supplied the registry, so {} can be removed", files_.front());
    files_ = result->left;
    if (!files_.empty()) review_later();
  });
}

/// A peer that has started empty after the files were written, or with damage of its own, has nothing to supply. The
/// number of a boot is its time.
std::map<std::uint64_t, bool> DamagedData::judge_peers() const {
  const auto faults = notices_.faults_of_peers();
  std::map<std::uint64_t, bool> out;
  for (const core::PeerView& peer : registry_.peers_now()) {
    if (!peer.linked || !peer.refill) continue;  // no beacon has arrived
    if (peer.first_boot_known > written_ms_)
      out[peer.origin.node] = false;
    else if (peer.merged && notices_.has_heard_from(peer.origin) &&
             std::ranges::count(faults.at(peer.origin), damage_alert, &peer::Fault::alert) == 0)
      out[peer.origin.node] = true;
  }
  return out;
}

std::vector<parts::Metric> DamagedData::metrics() const {
  return {parts::single_metric("muster_damaged_files", "Damaged files in data_dir whose content no peer has supplied.",
                               files_.size())};
}

std::vector<peer::Fault> DamagedData::faults() const {
  if (files_.empty()) return {};
  std::string names;
  for (const std::string& file : files_) names.append(names.empty() ? "" : ", ").append(file);
  return {{std::string(damage_alert), "has damaged data that no peer could supply", "it has set aside " + names}};
}

}  // namespace muster::app
