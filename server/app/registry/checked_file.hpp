#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/api/common/registry.hpp"
#include "server/app/process/background.hpp"
#include "server/app/process/log.hpp"
#include "server/store/file.hpp"

namespace muster::app {

/// Keeps on disk the checked instances that have changed since the last snapshot, since nobody registers them again.
/// They are a small snapshot of their own, which another thread replaces: see checked_directory_of(). Call every member
/// on the registry loop.
class CheckedFile final : api::Follower {
 public:
  using Saved = std::function<void(const store::Problem&)>;

  /// `restored` are those that the file had at the start. `snapshot_revision` returns the revision of the registry that
  /// the last snapshot contains.
  CheckedFile(boost::asio::io_context& loop, Log& log, api::Registry& registry, std::string data_directory,
              const std::vector<core::Key>& restored, std::function<std::uint64_t()> snapshot_revision);

  /// Calls `saved` when all changes so far are on disk, or when that has failed or takes too long.
  void save(Saved saved);
  /// Calls `found` when it is known whether the disk would take an instance of this size.
  void find_room(std::size_t bytes, Saved found);
  /// Why the last write has failed, or the disk had no room. It is tried again every second.
  const store::Problem& problem() const { return problem_; }

 private:
  struct Unsaved {
    std::uint64_t revision = 0;
    core::EntryPtr entry;
  };
  struct Waiting {
    std::uint64_t revision = 0;
    Saved saved;
  };

  void on_changes(const std::vector<core::Change>& changes) override;
  void on_time() override;
  void note(const core::Key& key);
  void write();
  void set_problem(store::Problem problem);
  void answer_saved(std::uint64_t revision, const store::Problem& problem);
  void answer_room(std::size_t count);

  boost::asio::io_context& loop_;
  Log& log_;
  api::Registry& registry_;
  const std::string data_directory_;
  const std::function<std::uint64_t()> snapshot_revision_;
  std::map<core::Key, Unsaved> not_in_snapshot_;
  std::uint64_t changed_revision_ = 0;  ///< of the last change of a checked instance
  std::uint64_t saved_revision_ = 0;
  std::deque<Waiting> waiting_;
  std::deque<Saved> wanting_room_;
  std::size_t wanted_bytes_ = 0;  ///< since the last test for room
  bool writing_ = false;
  store::Problem problem_;
  const std::unique_ptr<api::Subscription> subscription_;
  std::optional<Background> background_;  ///< from the first write on
};

}  // namespace muster::app
