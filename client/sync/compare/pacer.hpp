#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/sync/compare/compare.hpp"
#include "client/sync/time.hpp"

namespace muster::sync {

/// Decides when the steps for one service at one side are made. A new step is made at once, with three exceptions:
///
/// * A write is not repeated before the watch has had time to show it. If it never shows, the pauses grow.
/// * If another process has just changed a copy, it has probably seen the source earlier. So this one waits for its
///   own news, instead of undoing the change. Its watch may be silent, so it may also wait for a new list.
/// * If a removal or replacement is undone again and again, the other process disagrees, and the copy is left to it
///   for a while.
class Pacer {
 public:
  static constexpr std::chrono::seconds contested_for{600};

  /// After which a contested step is due again.
  struct Pauses {
    std::chrono::seconds of_removal = contested_for;
    std::chrono::seconds first_max = contested_for;
  };

  struct Due {
    std::vector<Step> steps = {};
    std::optional<Time> again = {};           ///< When the next of the other steps is due.
    std::vector<std::string> contested = {};  ///< Keys that are left to another process from now on.
    bool needs_list = false;                  ///< A step waits only for `source_listed`.
  };

  /// Takes all steps of a plan. Returns at most `count_max`, which then count as made.
  Due take(std::vector<Step> steps, Time now, std::size_t count_max, Pauses pauses);
  /// A step that `take` has returned was not sent, so it does not count.
  void untried(const std::string& key);
  /// The watch has shown a change of one of the link's keys.
  void changed(const std::string& key, bool exists, Time now);
  /// If that change was not this process's, it is not undone before `source_listed`.
  void hold_for_list(const std::string& key, Time now);
  /// Returns whether a step has waited for it.
  bool source_listed();
  /// Drops what no longer matters. Returns true if nothing is left.
  bool tidy(Time now);

 private:
  struct Note {
    std::size_t write = 0;  ///< a hash of the last write
    bool removes = false;
    bool shown = true;     ///< the watch has shown a change since then
    bool foreign = false;  ///< the last change was not that write
    bool needed = false;   ///< the last plan had a step for the key
    bool contested = false;
    bool awaits_list = false;
    unsigned repeats = 0;
    Time written = {};
    Time held_until = {};
  };

  static Time due_at(Note& note, const Step& step, std::size_t write, Pauses pauses, Due& due);

  std::map<std::string, Note> notes_;
};

}  // namespace muster::sync
