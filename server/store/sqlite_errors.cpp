#include "server/store/sqlite_errors.hpp"

#include <sqlite3.h>

#include <cerrno>
#include <new>
#include <utility>

namespace muster::store::sqlite {
namespace {

/// Lies behind the usual file system's own data of an open file.
struct NotingMethods : sqlite3_io_methods {
  const sqlite3_io_methods* usual;
  bool is_of_wal;
};

FileError& file_error_of_thread() {
  thread_local FileError last;
  return last;
}

int read_and_note(sqlite3_file* file, void* into, int size, sqlite3_int64 offset) {
  const auto& methods = *static_cast<const NotingMethods*>(file->pMethods);
  const int code = methods.usual->xRead(file, into, size, offset);
  if (code != SQLITE_OK && code != SQLITE_IOERR_SHORT_READ) file_error_of_thread() = {errno, methods.is_of_wal};
  return code;
}

int lock_and_note(sqlite3_file* file, int level) {
  errno = 0;
  const int code = static_cast<const NotingMethods*>(file->pMethods)->usual->xLock(file, level);
  const bool is_held_by_another = errno == 0 || errno == EAGAIN || errno == EACCES;
  // SQLite opens a file for reading if it may not write it, and only the lock fails then.
  if (code != SQLITE_OK && !is_held_by_another)
    file_error_of_thread() = {.error = errno == EBADF ? EACCES : errno, .is_of_lock = true};
  return code;
}

int open_noting(sqlite3_vfs* /*own*/, const char* name, sqlite3_file* file, int flags, int* used_flags) {
  sqlite3_vfs* const usual = sqlite3_vfs_find(nullptr);
  const bool is_of_wal = (flags & SQLITE_OPEN_WAL) != 0;
  if (const int code = usual->xOpen(usual, name, file, flags, used_flags); code != SQLITE_OK) {
    file_error_of_thread() = {errno, is_of_wal};
    return code;
  }
  auto* const methods =
      new (reinterpret_cast<char*>(file) + usual->szOsFile) NotingMethods{*file->pMethods, file->pMethods, is_of_wal};
  methods->xRead = read_and_note;
  methods->xLock = lock_and_note;
  file->pMethods = methods;
  return SQLITE_OK;
}

}  // namespace

const char* noting_file_system() {
  static const char* const name = [] {
    static sqlite3_vfs noting = *sqlite3_vfs_find(nullptr);
    noting.zName = "muster";
    noting.szOsFile += static_cast<int>(sizeof(NotingMethods));
    noting.xOpen = open_noting;
    sqlite3_vfs_register(&noting, /*makeDflt=*/0);
    return noting.zName;
  }();
  return name;
}

FileError take_file_error() {
  return std::exchange(file_error_of_thread(), {});
}

}  // namespace muster::store::sqlite
