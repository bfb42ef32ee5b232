#pragma once

#include <cstddef>
#include <string>
#include <vector>

/// Makes system calls fail in tests. faults.cpp defines open, read, pread64, stat, flock, write, fsync, fdatasync,
/// close, rename and unlink; the linker prefers these definitions to those of the C library. The code under test needs
/// no change. For one thread only.
namespace muster::store::testing {

/// Active from construction to destruction. Meanwhile, sleeping takes no time. Only one object may exist at a time.
class Faults {
 public:
  Faults();
  ~Faults();
  Faults(const Faults&) = delete;
  Faults& operator=(const Faults&) = delete;

  /// Makes the nth next `call` fail with this errno; the first is 1. The file is closed even if close() fails.
  Faults& fail(const std::string& call, int nth, int error);
  /// The same for this call and all later ones.
  Faults& fail_from(const std::string& call, int nth, int error);
  /// Makes every write from the nth on fail with this errno, like a full disk.
  Faults& fail_writes_from(int nth, int error);
  /// The same for fdatasync, with which SQLite syncs.
  Faults& fail_data_syncs_from(int nth, int error);
  /// Ends the process instead of its nth call of any kind.
  Faults& crash_at(int nth);
  /// Makes each write accept at most this many bytes.
  Faults& write_at_most(std::size_t bytes);

  /// The system calls so far, in order.
  const std::vector<std::string>& calls() const;
  int count(const std::string& call) const;
};

inline constexpr int crashed = 99;  // exit code

}  // namespace muster::store::testing
