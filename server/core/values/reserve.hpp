#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "server/core/values/view.hpp"

// A *reserve* is an instance that gets calls only while too few instances of a better rank can take them. At other
// times it is *idle*: readers see it as OUT_OF_SERVICE, although its record says UP. Each node decides that for itself.
namespace muster::core {

/// Reads the metadata `muster-reserve`, with its patch. This is cheap for a record without that key.
Rank rank_of(const Record& record);
/// How many instances of a better rank it takes to hold this one back. That is the metadata `muster-reserve-below` for
/// Rank::reserve, and otherwise 1.
std::uint32_t threshold_of(const Entry& entry);

inline bool is_doubted_reserve_in_use(const Entry& entry) {
  return entry.standing.rank != Rank::own && entry.standing.doubt != Doubt::none && entry.visible == Status::up;
}

/// Counts the instances that are UP or idle by their standing, and so tells which reserves are needed.
class Standings {
 public:
  // These return whether the answers of is_idle() may have changed.
  bool add(const Entry& entry);
  bool remove(const Entry& entry);
  /// The number of the service's own instances that do not respond: see Liveness::tell_reserves().
  bool set_silent(std::size_t count);
  /// Whether most of its own instances have failed: see FailedMajorities.
  bool set_most_have_failed(bool have);
  /// Whether an answer of is_idle() has changed since the last call. Most changes cross no threshold, and the instances
  /// of the service need not be read for them.
  bool take_change();

  /// Whether an instance that is UP or idle should be idle.
  bool is_idle(const Entry& entry) const;
  /// Whether so many instances of a better rank are at least as fit for calls: they are not more in doubt, and they
  /// have a weight if the reserve has.
  bool holds_back(Standing reserve, std::uint32_t threshold = 1) const;
  /// Whether a reserve gets calls that has a weight and is not in doubt.
  bool has_sound_reserve_in_use() const { return sound_reserves_in_use_ > 0; }

  /// The number of reserves, whatever their status.
  std::size_t reserves() const { return reserves_; }
  /// The number of those for which is_doubted_reserve_in_use() holds.
  std::size_t doubted_reserves_in_use() const { return doubted_reserves_in_use_; }

 private:
  static constexpr std::size_t ranks = 3, doubts = 3;

  /// The least and the greatest value that a number has had.
  struct Range {
    std::uint32_t least = 0, most = 0;
  };
  /// All that is_idle() depends on: count_of_fit() by place_of(), and then the two majorities.
  using Inputs = std::array<std::uint32_t, ranks * doubts * 2 + 2>;

  static std::size_t place_of(std::size_t rank, std::size_t doubt, bool is_weightless);
  std::uint32_t& count_of(Standing standing);
  std::uint32_t count_of_sound(Rank rank) const;
  std::uint32_t count_of_fit(std::size_t rank, std::size_t doubt, bool is_weightless) const;
  bool can_replace_silent_majority() const;
  std::uint32_t highest_threshold() const { return thresholds_.empty() ? 1 : thresholds_.back().first; }
  void count_threshold(const Entry& entry, bool adds);
  Inputs inputs() const;
  void note_inputs();

  std::array<std::uint32_t, ranks * doubts * 2> counts_{};
  std::uint32_t reserves_ = 0;
  std::uint32_t doubted_reserves_in_use_ = 0, sound_reserves_in_use_ = 0;
  std::uint32_t silent_ = 0;
  bool have_most_failed_ = false;
  /// Those above 1 in ascending order, each with the number of reserves that are UP or idle and have it.
  std::vector<std::pair<std::uint32_t, std::uint32_t>> thresholds_;
  std::array<Range, std::tuple_size_v<Inputs>> seen_{};  ///< since take_change()
};

}  // namespace muster::core
