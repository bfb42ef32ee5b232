#include "server/app/registry/checked_file.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <utility>

#include "server/app/registry/saved_state.hpp"
#include "server/core/cluster/replication.hpp"
#include "server/core/values/checked_record.hpp"
#include "server/store/snapshot_directory.hpp"

namespace muster::app {
namespace {

/// The time until a write for which nobody waits.
constexpr std::chrono::seconds unhurried_write_pause{1};
constexpr std::chrono::seconds write_time_max{5};
/// For keys, framing and whole blocks.
constexpr std::size_t spare_room_bytes = std::size_t{16} * 1024;

bool is_checked_entry(const core::EntryPtr& entry) {
  return entry && entry->record.registration && core::is_checked(entry->record);
}

store::Problem write_checked(const std::string& data_directory, const core::Snapshot& instances) {
  const std::string directory = store::checked_directory_of(data_directory);
  if (store::Problem problem = store::create_directory(directory, data_directory)) return problem;
  store::SnapshotWriter file(directory);
  write_saved_state(instances, file);
  return std::move(file).commit();
}

/// Writes a file of this size, and removes it without a sync.
store::Problem try_room(const std::string& data_directory, std::size_t bytes) {
  const std::string directory = store::checked_directory_of(data_directory), path = directory + "/room";
  if (store::Problem problem = store::create_directory(directory, data_directory)) return problem;
  const store::FileDescriptor file = store::create_file(path);
  const int error = file.is_open() ? store::write_all(file, std::string(bytes, ' ')) : errno;
  store::remove_file(path);
  return error == 0 ? store::Problem() : store::failure(path, "written", error);
}

}  // namespace

CheckedFile::CheckedFile(boost::asio::io_context& loop, Log& log, api::Registry& registry, std::string data_directory,
                         const std::vector<core::Key>& restored, std::function<std::uint64_t()> snapshot_revision)
    : loop_(loop),
      log_(log),
      registry_(registry),
      data_directory_(std::move(data_directory)),
      snapshot_revision_(std::move(snapshot_revision)),
      subscription_(registry.subscribe(*this, nullptr)) {
  for (const core::Key& key : restored) note(key);
  saved_revision_ = changed_revision_;
}

void CheckedFile::on_changes(const std::vector<core::Change>& changes) {
  for (const core::Change& change : changes) {
    if (!is_checked_entry(change.entry) && !is_checked_entry(change.earlier)) continue;
    if (changed_revision_ == saved_revision_ && !writing_)
      subscription_->wake_at(registry_.monotonic() + unhurried_write_pause);
    note(change.entry->key());
  }
}

void CheckedFile::note(const core::Key& key) {
  const core::Node& node = registry_.core();
  changed_revision_ = node.revision();
  const core::EntryPtr live = node.instance(key).entry;
  not_in_snapshot_[key] = {changed_revision_, live ? live : node.ended(key)};
}

void CheckedFile::save(Saved saved) {
  if (changed_revision_ == saved_revision_) return saved(std::nullopt);
  if (problem_) return saved(problem_);
  waiting_.push_back({changed_revision_, std::move(saved)});
  write();
}

void CheckedFile::find_room(std::size_t bytes, Saved found) {
  if (problem_) return found(problem_);
  wanting_room_.push_back(std::move(found));
  wanted_bytes_ += bytes;
  write();
}

void CheckedFile::on_time() {
  if (!writing_) return write();
  set_problem(store::checked_directory_of(data_directory_) + ": the disk has not finished a write for " +
              std::to_string(write_time_max.count()) + " s");
  answer_saved(changed_revision_, problem_);
  answer_room(wanting_room_.size());
}

/// Saves the changes, if there are any. Then tests for room, if that is in question.
void CheckedFile::write() {
  const bool saves = changed_revision_ != saved_revision_, tests = problem_ || !wanting_room_.empty();
  if (writing_ || (!saves && !tests)) return;
  std::erase_if(not_in_snapshot_, [covered = snapshot_revision_()](const auto& item) {
    return item.second.revision <= covered || !item.second.entry;
  });
  struct Job {
    core::Snapshot instances;
    std::size_t bytes = 0;
    store::Problem of_save = "the checked instances could not be encoded", of_room;
  };
  const auto job = std::make_shared<Job>();
  job->instances.state.live = std::make_shared<const core::RegistryView>();
  job->bytes = std::exchange(wanted_bytes_, 0);
  for (const auto& [key, unsaved] : not_in_snapshot_) job->instances.state.dead.push_back(unsaved.entry);
  const auto work = [this, job, saves, tests] {
    job->of_save = saves ? write_checked(data_directory_, job->instances) : std::nullopt;
    if (!tests || job->of_save) return;
    for (const core::EntryPtr& entry : job->instances.state.dead) job->bytes += core::bytes_of(entry->record);
    job->of_room = try_room(data_directory_, 2 * job->bytes + spare_room_bytes);
  };
  const auto done = [this, job, revision = changed_revision_, wanting = wanting_room_.size()] {
    if (!job->of_save) saved_revision_ = revision;
    set_problem(job->of_save ? job->of_save : job->of_room);
    answer_saved(job->of_save ? changed_revision_ : revision, job->of_save);
    answer_room(wanting);
    writing_ = false;  // only now, so that one write takes all the registrations that have found room
    subscription_->wake_at(registry_.monotonic() + unhurried_write_pause);
    if (!waiting_.empty() || !wanting_room_.empty()) write();
  };
  if (!background_) background_.emplace(loop_, log_, 1);
  writing_ = background_->run(work, done);
  subscription_->wake_at(registry_.monotonic() + write_time_max);
}

void CheckedFile::set_problem(store::Problem problem) {
  if (problem && !problem_) log_->error("checked instances are refused until they can be saved: {}", *problem);
  if (!problem && problem_) log_->info("checked instances can be saved again");
  problem_ = std::move(problem);
}

/// Answers those who wait for this revision or an earlier one.
void CheckedFile::answer_saved(std::uint64_t revision, const store::Problem& problem) {
  while (!waiting_.empty() && waiting_.front().revision <= revision) {
    const Saved saved = std::move(waiting_.front().saved);
    waiting_.pop_front();
    saved(problem);
  }
}

/// Answers those who have asked first.
void CheckedFile::answer_room(std::size_t count) {
  for (count = std::min(count, wanting_room_.size()); count > 0; --count) {
    const Saved found = std::move(wanting_room_.front());
    wanting_room_.pop_front();
    found(problem_);
  }
}

}  // namespace muster::app
