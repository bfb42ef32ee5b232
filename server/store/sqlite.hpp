#pragma once

#include <sqlite3.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>

#include "server/store/sqlite_errors.hpp"

// Owners of SQLite's handles. Their errors are exceptions, which never leave this folder.
namespace muster::store::sqlite {

struct Error : std::runtime_error {
  explicit Error(sqlite3* connection)
      : std::runtime_error(sqlite3_errmsg(connection)),
        code(sqlite3_errcode(connection)),
        system_error(sqlite3_system_errno(connection)) {}
  int code;
  int system_error;  ///< an errno, which may be of an earlier call
};

class Connection {
 public:
  Connection(const std::string& path, int flags) {
    sqlite3* opened = nullptr;
    const int code = sqlite3_open_v2(path.c_str(), &opened, flags | SQLITE_OPEN_NOMUTEX, noting_file_system());
    handle_.reset(opened);
    if (code != SQLITE_OK) throw Error(opened);
  }
  sqlite3* handle() const { return handle_.get(); }
  void execute(const char* sql) const {
    if (sqlite3_exec(handle(), sql, nullptr, nullptr, nullptr) != SQLITE_OK) throw Error(handle());
  }
  /// Makes the connection and its statements usable again after an error.
  void roll_back() const {
    for (auto* each = sqlite3_next_stmt(handle(), nullptr); each != nullptr; each = sqlite3_next_stmt(handle(), each))
      sqlite3_reset(each);
    sqlite3_exec(handle(), "ROLLBACK", nullptr, nullptr, nullptr);  // the error may have done that already
  }

 private:
  std::unique_ptr<sqlite3, decltype(&sqlite3_close_v2)> handle_{nullptr, sqlite3_close_v2};
};

class Statement {
 public:
  Statement(const Connection& connection, const char* sql) {
    sqlite3_stmt* prepared = nullptr;
    if (sqlite3_prepare_v2(connection.handle(), sql, -1, &prepared, nullptr) != SQLITE_OK)
      throw Error(connection.handle());
    handle_.reset(prepared);
  }

  /// Executes a statement that returns no rows.
  template <class... Values>
  void run(const Values&... values) {
    [[maybe_unused]] int place = 0;
    (bind(++place, values), ...);
    next();
    sqlite3_reset(handle_.get());
  }

  /// Sets the parameters of a query.
  template <class... Numbers>
  void select(Numbers... numbers) {
    sqlite3_reset(handle_.get());
    int place = 0;
    (bind(++place, static_cast<std::int64_t>(numbers)), ...);
  }

  /// Moves to the next row. Returns false if there is none.
  bool next() {
    const int code = sqlite3_step(handle_.get());
    if (code != SQLITE_ROW && code != SQLITE_DONE) throw Error(sqlite3_db_handle(handle_.get()));
    return code == SQLITE_ROW;
  }
  std::int64_t number(int column) const { return sqlite3_column_int64(handle_.get(), column); }
  /// Valid until the next row.
  std::string_view bytes(int column) const {
    const auto* first = static_cast<const char*>(sqlite3_column_blob(handle_.get(), column));
    return {first, static_cast<std::size_t>(sqlite3_column_bytes(handle_.get(), column))};
  }

 private:
  void bind(int place, std::int64_t number) { sqlite3_bind_int64(handle_.get(), place, number); }
  void bind(int place, const std::string& bytes) {
    sqlite3_bind_blob64(handle_.get(), place, bytes.c_str(), bytes.size(), nullptr);
  }

  std::unique_ptr<sqlite3_stmt, decltype(&sqlite3_finalize)> handle_{nullptr, sqlite3_finalize};
};

/// Returns the first column of the first row, or 0 if there is no row.
inline std::int64_t number_from(const Connection& connection, const char* sql) {
  Statement query(connection, sql);
  return query.next() ? query.number(0) : 0;
}

}  // namespace muster::store::sqlite
