#include "server/app/registry/durable_store.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <limits>
#include <set>
#include <string_view>
#include <utility>

#include <boost/asio/post.hpp>

#include "server/app/process/file_reports.hpp"
#include "server/app/registry/saved_state.hpp"
#include "server/core/encoding/dated_writes.hpp"
#include "server/store/snapshot_directory.hpp"

namespace muster::app {
namespace {

constexpr std::chrono::seconds save_time_max{4};         ///< then the disk counts as hanging
constexpr std::chrono::milliseconds room_patience{100};  ///< a hanging disk must not hold up a registration
constexpr std::chrono::minutes cleanup_period{10};       ///< it reads all rows, and writes wait meanwhile
constexpr std::size_t temporary_rows_max = 10'000;       ///< more of them bring the cleanup forward

std::vector<core::EntryPtr> durable_entries(const core::Snapshot& snapshot) {
  std::vector<core::EntryPtr> out;
  const auto add_if_durable = [&](const core::EntryPtr& entry) {
    if (core::is_durable(entry->record)) out.push_back(entry);
  };
  snapshot.live.for_each(add_if_durable);
  snapshot.dead.for_each(add_if_durable);
  return out;
}

std::string not_stored_text(const std::string& problem) {
  return "this node cannot store checked instances, drains and weights, and depends on the disks of its peers: " +
         problem;
}

}  // namespace

DurableStore::DurableStore(boost::asio::io_context& loop, Log& log, RegistryLoop& registry,
                           const config::Settings& settings, bool is_damaged)
    : loop_(loop), log_(log), registry_(registry), data_directory_(settings.data_dir), hang_alarm_(loop) {
  if (settings.in_memory) return;
  if (data_directory_.empty()) {
    fail_all_saves();
    return;
  }
  database_.emplace(data_directory_, is_damaged);
  registry_.on_save([this](core::Save entries) { save_records(std::move(entries)); });
  watch_room();
}

void DurableStore::fail_all_saves() {
  registry_.on_save([this](const core::Save&) {
    boost::asio::post(loop_, [this] { registry_.notify(core::DiskReport::not_saved); });
  });
  boost::asio::post(loop_, [this] {
    report_unusable(
        "it cannot create its default data directory. Give it --data-dir, or --in-memory if it is for tests");
  });
}

/// So the peers know of a full disk before they rely on it.
void DurableStore::watch_room() {
  room_alarm_.set(net::Alarm::Clock::now() + std::chrono::seconds(1), [this] { check_room([this] { watch_room(); }); });
}

void DurableStore::check_room(std::function<void()> done) {
  // A job that is under way has just looked, or hangs.
  const bool is_known = problem_ || (background_ && background_->jobs() > 0);
  if (!database_ || is_known) return done();
  const auto timer = std::make_shared<boost::asio::steady_timer>(loop_, room_patience);
  timer->async_wait([go_on = std::move(done)](const boost::system::error_code&) { go_on(); });
  run([this] { return database_->lack_of_room(); },
      [this, timer](const store::Problem& problem) {
        report_unusable(problem);
        timer->cancel();
      });
}

void DurableStore::drop_obsolete(std::shared_ptr<const core::Snapshot> snapshot) {
  if (problem_ || (registry_.monotonic() < next_cleanup_ && temporary_rows_ < temporary_rows_max)) return;
  temporary_rows_ = 0;
  next_cleanup_ = registry_.monotonic() + cleanup_period;
  const auto job = [this, written = std::move(snapshot)] {
    std::set<core::Key> needed;
    for (const core::EntryPtr& entry : durable_entries(*written)) needed.insert(entry->key());
    return database_->erase_if([&](const core::Key& key, std::string_view bytes) {
      const auto item = needed.contains(key) ? std::nullopt : record_of_row(bytes);
      return item && !core::lacking(item->record, written->known);
    });
  };
  run(job, [this](const store::Problem& problem) { report_unusable(problem); });
}

void DurableStore::run(std::function<store::Problem()> job, Finished finished) {
  struct Result {
    store::Problem problem;
    bool found_damage = false;
  };
  if (!background_) background_.emplace(loop_, log_, std::numeric_limits<std::size_t>::max());
  background_->submit([this, work = std::move(job)] { return Result{work(), database_->take_damage()}; },
                      [this, finish = std::move(finished)](const std::optional<Result>& result) {
                        if (!result) return finish(job_failure_text);
                        must_rewrite_all_ = must_rewrite_all_ || result->found_damage;
                        finish(result->problem);
                      });
}

void DurableStore::save_records(core::Save entries) {
  hang_alarm_.set(net::Alarm::Clock::now() + save_time_max, [this] {
    report_unusable(store::checked_directory_of(data_directory_) + ": the disk has not finished a write for " +
                    std::to_string(save_time_max.count()) + " s");
  });
  for (const core::EntryPtr& entry : *entries) temporary_rows_ += core::is_durable(entry->record) ? 0U : 1U;
  if (must_rewrite_all_) {
    std::vector<core::EntryPtr> all = *entries;
    std::ranges::move(durable_entries(registry_.snapshot()), std::back_inserter(all));
    entries = std::make_shared<const std::vector<core::EntryPtr>>(std::move(all));
  }
  run([this, entries] { return write(*entries); },
      [this, has_all = std::exchange(must_rewrite_all_, false)](const store::Problem& problem) {
        hang_alarm_.cancel();
        must_rewrite_all_ = must_rewrite_all_ || (has_all && problem);
        set_problem(problem);
        registry_.notify(problem ? core::DiskReport::not_saved : core::DiskReport::saved);
      });
}

/// Runs on the other thread.
store::Problem DurableStore::write(const std::vector<core::EntryPtr>& entries) {
  if (store::Problem problem = database_->put(entries.size(), [&](std::size_t at) { return row_of(*entries[at]); }))
    return problem;
  // The first save has all that was restored, so the files of 0.3.0 are no longer needed.
  if (!std::exchange(has_imported_, true)) {
    const std::string directory = store::checked_directory_of(data_directory_);
    for (const std::uint64_t generation : store::list_snapshots(directory).generations)
      store::remove_if_readable(store::generation_path(directory, generation));
  }
  return std::nullopt;
}

void DurableStore::set_problem(const store::Problem& problem) {
  if (problem && !problem_) log_->error("{}", not_stored_text(*problem));
  if (!problem && problem_) log_->info("this node can store checked instances, drains and weights again");
  problem_ = problem;
}

/// The core then tries the disk until it works again.
void DurableStore::report_unusable(const store::Problem& problem) {
  if (!problem) return;
  set_problem(problem);
  registry_.notify(core::DiskReport::unusable);
}

std::vector<parts::Metric> DurableStore::metrics() const {
  return {file_error_metric("checked", problem_.has_value())};
}

std::vector<std::string> DurableStore::warnings() const {
  if (!problem_) return {};
  return {not_stored_text(*problem_)};
}

std::vector<peer::Fault> DurableStore::faults() const {
  if (!problem_) return {};
  return {unusable_file_fault("checked", not_stored_text(*problem_))};
}

}  // namespace muster::app
