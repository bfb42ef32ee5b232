#include "server/store/database.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <stdexcept>
#include <vector>

#include "proto/model/hex.hpp"
#include "proto/model/number.hpp"
#include "server/store/damaged_files.hpp"
#include "server/store/read_errors.hpp"
#include "server/store/snapshot_directory.hpp"
#include "server/store/snapshot_format.hpp"
#include "server/store/sqlite.hpp"

namespace muster::store {
namespace {

constexpr std::int64_t database_format = 1;
constexpr int checkpoint_pages = 1000;  ///< SQLite's default
constexpr std::uint64_t room_bytes_min = std::uint64_t{64} << 10;

// With an exclusive lock, the WAL needs no file of shared memory, for which a full disk would have no room.
constexpr const char* lock_sql = "PRAGMA locking_mode = EXCLUSIVE";
// After a failed sync, Linux may show pages that are not on the disk, and never writes them. Commits behind such a gap
// in the WAL would be lost with the power. So the checkpoint writes what an earlier connection has left anew.
constexpr const char* schema_sql = R"(
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = FULL;
  PRAGMA journal_size_limit = 8388608;
  PRAGMA temp_store = MEMORY;
  PRAGMA wal_checkpoint(TRUNCATE);
  BEGIN;
  CREATE TABLE IF NOT EXISTS records (service TEXT, id TEXT, record BLOB, checksum INTEGER, PRIMARY KEY (service, id));
  CREATE TABLE IF NOT EXISTS commits AS SELECT 0 AS count;
  PRAGMA user_version = 1;
  COMMIT)";
constexpr const char* put_sql = R"(
  INSERT INTO records VALUES (CAST(?1 AS TEXT), CAST(?2 AS TEXT), ?3, ?4)
  ON CONFLICT (service, id) DO UPDATE SET record = ?3, checksum = ?4 WHERE record IS NOT ?3)";

std::int64_t checksum_of(const Row& row) {
  return static_cast<std::int64_t>(checksum(row.bytes, checksum(row.key.id, checksum(row.key.service, 0))));
}

/// Ends one attempt to read. Its text is that of DatabaseReading::inaccessible.
struct Inaccessible : std::runtime_error {
  using std::runtime_error::runtime_error;
};

[[noreturn]] void fail_to_read(const std::string& path, int error) {
  throw Inaccessible(
      unreadable_text(path, error, "the writes since the last snapshot are then lost, unless a peer has them"));
}

bool has_content(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0 && is_read_error(errno)) fail_to_read(path, errno);
  return S_ISREG(status.st_mode) && status.st_size > 0;
}

bool write_count(const FileDescriptor& file, std::int64_t commits) {
  const std::string count = std::to_string(commits) + '\n';
  return ::pwrite(file.get(), count.data(), count.size(), 0) == std::ssize(count);
}

bool is_error_of_system(const sqlite::Error& error) {
  return error.code == SQLITE_IOERR || error.code == SQLITE_BUSY || error.code == SQLITE_NOMEM ||
         error.code == SQLITE_CANTOPEN || error.code == SQLITE_PERM || error.code == SQLITE_PROTOCOL;
}

/// A damaged page ends a pass over the table. A second pass from the other end finds the rows behind it.
void read_rows(const sqlite::Connection& connection, const RowSink& take, DatabaseReading& out) {
  for (const char* sql : {"SELECT * FROM records ORDER BY rowid", "SELECT * FROM records ORDER BY rowid DESC"}) {
    try {
      for (sqlite::Statement query(connection, sql); query.next();) {
        const Row row{{std::string(query.bytes(0)), std::string(query.bytes(1))}, std::string(query.bytes(2))};
        if (checksum_of(row) == query.number(3))
          take(row);
        else
          out.damage = "a record has a wrong checksum";
      }
      return;
    } catch (const sqlite::Error& error) {
      if (is_error_of_system(error)) throw;
      out.damage = error.what();
    }
  }
}

/// Without a WAL, SQLite is told not to create one.
sqlite::Connection open_for_reading(const std::string& path, bool has_wal) {
  std::string uri = "file:";
  for (const char c : path) model::append_hex(uri += '%', static_cast<std::uint8_t>(c), 2);
  sqlite::Connection connection(has_wal ? uri : uri + "?immutable=1",
                                SQLITE_OPEN_URI | (has_wal ? SQLITE_OPEN_READWRITE : SQLITE_OPEN_READONLY));
  sqlite3_db_config(connection.handle(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
  connection.execute(lock_sql);
  return connection;
}

/// Returns the number of commits, or -1 if the tables are missing.
std::int64_t read_content(const sqlite::Connection& connection, const RowSink& take, DatabaseReading& out) {
  const std::int64_t format = sqlite::number_from(connection, "PRAGMA user_version");
  if (format == 0 && sqlite::number_from(connection, "SELECT count(*) FROM sqlite_master") == 0)
    return -1;  // its creation was interrupted
  read_rows(connection, take, out);
  if (format != database_format) out.damage = "its format is unknown";
  sqlite::Statement check(connection, "PRAGMA integrity_check(1)");
  if (!check.next() || check.bytes(0) != "ok") out.damage = "its pages do not fit together";
  return sqlite::number_from(connection, "SELECT count FROM commits");
}

/// SQLite's own hook ignores errors, so the WAL would grow in silence while the database cannot be written.
int checkpoint_if_due(void* /*context*/, sqlite3* connection, const char* name, int wal_pages) {
  return wal_pages < checkpoint_pages ? SQLITE_OK : sqlite3_wal_checkpoint(connection, name);
}

/// 0 if the file is missing. Throws Inaccessible if the system does not tell.
ino_t inode_of(const std::string& path) {
  struct stat status{};
  if (try_patiently([&] { return ::stat(path.c_str(), &status) == 0 || !is_read_error(errno); })) return status.st_ino;
  const int error = errno;
  throw Inaccessible(failure(path, "read", error));
}

/// SQLite finds no fault in a file whose header has an unknown write version, but never writes it.
/// Precondition: the database is closed, since closing any descriptor of it would end SQLite's locks.
bool has_unwritable_header(const std::string& path) {
  constexpr std::size_t version_offset = 18;
  constexpr unsigned char version_max = 2;
  const std::string header = read_patiently(path, version_offset + 1).text;
  return header.size() > version_offset && static_cast<unsigned char>(header[version_offset]) > version_max;
}

/// Returns what read_content() does. Throws Inaccessible if the system has failed, whatever SQLite has made of that.
std::int64_t read_files(const std::string& path, const RowSink& take, DatabaseReading& out) {
  sqlite::take_file_error();
  std::int64_t commits = -1;
  std::optional<sqlite::Error> failed;
  try {
    commits = read_content(open_for_reading(path, has_content(path + "-wal")), take, out);
  } catch (const sqlite::Error& error) {
    failed = error;
  }
  const sqlite::FileError noted = sqlite::take_file_error();
  if (noted.is_of_lock) throw Inaccessible(failure(path, "locked", noted.error));
  if (noted.error != 0) fail_to_read(noted.is_of_wal ? path + "-wal" : path, noted.error);
  if (!failed) return commits;
  if (failed->code == SQLITE_BUSY) throw Inaccessible(path + ": another program has it open; end that program");
  if (failed->code == SQLITE_NOMEM) fail_to_read(path, ENOMEM);
  if (is_error_of_system(*failed)) fail_to_read(path, failed->system_error != 0 ? failed->system_error : EIO);
  out.damage = failed->what();
  return commits;
}

/// The sound rows of a file that was set aside count until its successor has them.
void add_rows_of_damaged(const std::string& path, const RowSink& take) {
  std::string newest;
  for (const std::string& file : damaged_paths(path))
    if (has_content(file)) newest = file;
  DatabaseReading damaged;  // that was reported when it was found
  if (!newest.empty()) read_files(newest, take, damaged);
}

/// The file of the count is created and synced after the tables, and before the first commit.
void compare_with_count(const std::string& counter, std::int64_t commits, DatabaseReading& out) {
  constexpr std::size_t count_bytes_max = 32;
  const FileContent file = read_patiently(counter, count_bytes_max);
  if (is_read_error(file.error) && commits >= 0) {
    out.warning = failure(counter, "read", file.error) + ". It has no records, so it is written anew";
    ::rename(counter.c_str(), (counter + ".unreadable").c_str());
    write_count(create_file(counter), commits);
    return;
  }
  const auto counted = model::leading_number<std::int64_t>(file.text, -1);
  if (commits < counted || (commits < 0 && (file.error == 0 || ::access(counter.c_str(), F_OK) == 0)))
    out.damage = "some of its writes are missing";
  else if (commits > 0 && counted < 0)
    out.damage = "the count of its writes is lost, so some may be missing";
}

DatabaseReading read_database_once(const DatabaseFiles& files, const RowSink& take) {
  DatabaseReading out;
  try {
    const bool exists = has_content(files.database);
    const std::int64_t commits = exists ? read_files(files.database, take, out) : -1;
    if (!exists && has_content(files.wal)) out.damage = "some of its writes are missing";
    if (!out.damage) compare_with_count(files.commits, commits, out);
    if (!out.damage && commits <= 0) add_rows_of_damaged(files.database, take);
  } catch (const Inaccessible& error) {
    out.damage.reset();
    out.inaccessible = error.what();
  }
  if (out.damage) out.damage = files.database + ": is damaged: " + *out.damage;
  return out;
}

}  // namespace

DatabaseFiles database_files(const std::string& data_directory) {
  // Here, the commands with which 0.3.0 restores a backup remove them too.
  const std::string path = checked_directory_of(data_directory) + "/durable.db";
  return {path, path + "-wal", path + "-commits"};
}

DatabaseReading read_database(const std::string& data_directory, const RowSink& take) {
  DatabaseReading out;
  try_patiently([&] {
    out = read_database_once(database_files(data_directory), take);
    return !out.inaccessible;
  });
  return out;
}

struct Database::Open {
  sqlite::Connection connection;
  FileDescriptor counter;
  ino_t inode, wal_inode;
  sqlite::Statement put{connection, put_sql};
  sqlite::Statement count{connection, "UPDATE commits SET count = ?"};
  std::int64_t commits = sqlite::number_from(connection, "SELECT count FROM commits");
};

Database::Database(std::string data_directory, bool is_damaged)
    : data_directory_(std::move(data_directory)), files_(database_files(data_directory_)), is_damaged_(is_damaged) {
  set_aside_if_damaged();
}

Database::~Database() = default;

Problem Database::put(std::size_t count, const std::function<Row(std::size_t)>& row_at) {
  return transact([&] {
    for (std::size_t at = 0; at < count; ++at) {
      const Row row = row_at(at);
      open_->put.run(row.key.service, row.key.id, row.bytes, checksum_of(row));
    }
  });
}

Problem Database::erase_if(const std::function<bool(const model::Key&, std::string_view)>& is_obsolete) {
  if (std::error_code error; std::filesystem::is_empty(files_.database, error) || error) return std::nullopt;
  return transact([&] {
    std::vector<std::int64_t> obsolete;
    for (sqlite::Statement query(open_->connection, "SELECT service, id, record, rowid FROM records"); query.next();)
      if (is_obsolete({std::string(query.bytes(0)), std::string(query.bytes(1))}, query.bytes(2)))
        obsolete.push_back(query.number(3));
    sqlite::Statement erase(open_->connection, "DELETE FROM records WHERE rowid = ?");
    for (const std::int64_t row : obsolete) erase.run(row);
  });
}

Problem Database::lack_of_room() const {
  struct statvfs disk{};
  const std::string directory = checked_directory_of(data_directory_);
  if (::statvfs(directory.c_str(), &disk) != 0 && ::statvfs(data_directory_.c_str(), &disk) != 0) return std::nullopt;
  if (disk.f_blocks == 0 || std::uint64_t{disk.f_bavail} * disk.f_frsize >= room_bytes_min) return std::nullopt;
  return failure(files_.database, "written", ENOSPC);
}

Problem Database::open() {
  const std::string directory = checked_directory_of(data_directory_);
  if (Problem problem = set_aside_if_damaged()) return problem;
  if (Problem problem = create_directory(directory, data_directory_)) return problem;
  // Records may have secrets. SQLite would let all users read the file, and gives the WAL the same rights.
  const auto open_private = [](const std::string& path) {
    return FileDescriptor(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR));
  };
  if (!open_private(files_.database).is_open()) return failure(files_.database, "written", errno);
  sqlite::Connection connection(std::filesystem::absolute(files_.database), SQLITE_OPEN_READWRITE);
  connection.execute(lock_sql);
  connection.execute(schema_sql);
  sqlite3_wal_hook(connection.handle(), checkpoint_if_due, nullptr);
  open_.reset(new Open{std::move(connection), open_private(files_.commits), inode_of(files_.database),
                       inode_of(files_.wal)});  // NOLINT(modernize-make-unique)
  if (open_->commits < synced_commits_) return note_damage("has lost writes while the node was running");
  const bool counted = write_count(open_->counter, open_->commits) && ::fsync(open_->counter.get()) == 0;
  Problem problem = counted ? sync_names_in(directory) : failure(files_.commits, "written", errno);
  if (problem) open_.reset();
  return problem;
}

Problem Database::note_damage(const std::string& what) {
  open_.reset();
  is_damaged_ = found_damage_ = true;
  return files_.database + ": " + what;
}

Problem Database::set_aside_if_damaged() {
  if (!is_damaged_) return std::nullopt;
  // SQLite finds a WAL by the name of its database. The count goes last: until then, each start notices the damage.
  const std::string aside = unused_damaged_path(files_.database);
  for (const std::string& file : files_.all())
    if (::rename(file.c_str(), (aside + file.substr(files_.database.size())).c_str()) != 0 && errno != ENOENT)
      return failure(file, "renamed", errno);
  is_damaged_ = false;
  synced_commits_ = 0;
  return std::nullopt;
}

Problem Database::transact(const std::function<void()>& write) {
  try {
    // Writes to a removed file would succeed.
    if (open_ && (inode_of(files_.database) != open_->inode || inode_of(files_.wal) != open_->wal_inode))
      return note_damage("was removed or replaced while the node was running");
    if (lack_of_room()) open_.reset();  // this frees the room of the WAL, if its pages fit into the database
    if (Problem problem = lack_of_room()) return problem;
    if (Problem problem = open_ ? std::nullopt : open()) return problem;
    open_->connection.execute("BEGIN");
    write();
    open_->count.run(++open_->commits);
    open_->connection.execute("COMMIT");
  } catch (const Inaccessible& error) {
    return error.what();
  } catch (const sqlite::Error& error) {
    open_.reset();
    // A page that stays unreadable would stop all writes. The node has the records in memory, so a new file is better.
    constexpr int failed_reads_max = 5;
    const sqlite::FileError noted = sqlite::take_file_error();
    if (noted.is_of_lock) return failure(files_.database, "locked", noted.error);
    if (error.code == SQLITE_CORRUPT || error.code == SQLITE_NOTADB) {
      if (noted.error == 0 || ++failed_reads_ >= failed_reads_max) is_damaged_ = found_damage_ = true;
      if (noted.error != 0) return failure(files_.database, "read", noted.error);
    }
    if (noted.error != 0) return failure(noted.is_of_wal ? files_.wal : files_.database, "written", noted.error);
    if (error.code == SQLITE_READONLY && has_unwritable_header(files_.database))
      return note_damage("is damaged: its header forbids writes");
    if (error.code == SQLITE_FULL) return failure(files_.database, "written", ENOSPC);
    if (error.code == SQLITE_IOERR && error.system_error != 0)
      return failure(files_.database, "written", error.system_error);
    return files_.database + ": cannot be written: " + error.what();
  } catch (...) {
    open_.reset();  // ends the transaction
    throw;
  }
  failed_reads_ = 0;
  synced_commits_ = open_->commits;
  write_count(open_->counter, synced_commits_);
  return std::nullopt;
}

}  // namespace muster::store
