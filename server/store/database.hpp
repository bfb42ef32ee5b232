#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "proto/model/record.hpp"
#include "server/store/file.hpp"

// The SQLite database of the durable records. All functions block on the disk.
//
// SQLite has no checksums in its pages, so each row has one. And it takes a damaged WAL for one that ends early. So the
// commits are counted twice: in the database, and afterwards in a small file. That file is not synced and may lag, but
// if it is ahead, commits are lost.
namespace muster::store {

struct Row {
  model::Key key;
  std::string bytes;  ///< only the caller interprets them
};

/// Some may not exist.
struct DatabaseFiles {
  std::string database, wal, commits;
  std::array<std::string, 3> all() const { return {database, wal, commits}; }
};
DatabaseFiles database_files(const std::string& data_directory);

struct DatabaseReading {
  Problem damage;
  Problem inaccessible;  ///< the files may be sound, but this process cannot use them
  Problem warning;       ///< no record is affected
};

using RowSink = std::function<void(const Row&)>;

/// Passes on one row at a time, since all together may not fit into memory. After damage, these are the rows that can
/// still be read. After an error of the system it starts over, so a row may come twice. Changes no record, and works on
/// a full disk. It is normal if there is no database.
DatabaseReading read_database(const std::string& data_directory, const RowSink& take);

/// Opens or creates the database at the first write, and again after each failure. Use it on one thread at a time.
class Database {
 public:
  /// If `is_damaged`, the files are set aside, and nothing is written until that has succeeded.
  Database(std::string data_directory, bool is_damaged);
  ~Database();

  /// Replaces `count` rows in one transaction, and syncs it. It asks for one row at a time, by its number.
  Problem put(std::size_t count, const std::function<Row(std::size_t)>& row_at);
  Problem erase_if(const std::function<bool(const model::Key&, std::string_view bytes)>& is_obsolete);
  /// Fails if the disk is full. It writes nothing.
  Problem lack_of_room() const;
  /// Whether the files were found damaged since the last call. All rows must then be put again.
  bool take_damage() { return std::exchange(found_damage_, false); }

 private:
  struct Open;
  Problem open();
  Problem note_damage(const std::string& what);
  Problem set_aside_if_damaged();
  Problem transact(const std::function<void()>& write);

  const std::string data_directory_;
  const DatabaseFiles files_;
  bool is_damaged_;
  bool found_damage_ = false;
  int failed_reads_ = 0;             ///< transactions in a row
  std::int64_t synced_commits_ = 0;  ///< the files must have these when they are opened again
  std::unique_ptr<Open> open_;
};

}  // namespace muster::store
