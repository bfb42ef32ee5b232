#pragma once

// SQLite hides some errors of the system. It reports a read that fails with EIO as a corrupt database, and a volume
// without locks as a busy one. So the connections use a file system that notes these errors before SQLite sees them.
namespace muster::store::sqlite {

struct FileError {
  int error = 0;  ///< an errno, or 0 if nothing has failed
  bool is_of_wal = false;
  bool is_of_lock = false;
};

/// The name of that file system, for sqlite3_open_v2().
const char* noting_file_system();

/// Returns the last failed read or lock of this thread, and forgets it.
FileError take_file_error();

}  // namespace muster::store::sqlite
