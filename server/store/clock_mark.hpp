#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/store/file.hpp"

namespace muster::store {

/// A number on disk that stays above all that were used, across restarts. It is kept in the file `clock` of a
/// directory: the value and a checksum, each with 16 hexadecimal digits. Numbers are reserved before they are used, so
/// a crash can waste some but never repeats one.
///
/// Blocks on the disk. Use one object for each directory.
class ClockMark {
 public:
  struct Reading {
    std::optional<std::uint64_t> value;  // none if nothing was reserved yet, or if there is a problem
    std::int64_t written_wall_ms = 0;    // wall-clock time of the last reservation
    Problem problem;                     // set if the file is damaged or cannot be read
  };

  explicit ClockMark(const std::string& directory);

  Reading read();

  /// Raises the mark to at least `value`, durably. The mark is never lowered, unless it was damaged. If a problem is
  /// returned, the file has either the old or the new mark.
  Problem reserve(std::uint64_t value);
  /// Like reserve(), but also lowers the mark. Precondition: no number above `value` has been used.
  Problem set(std::uint64_t value);

 private:
  std::string directory_;
  std::string path_;
  bool was_read_ = false;
  std::optional<std::uint64_t> durable_;
};

}  // namespace muster::store
