#include "server/store/event_file.hpp"

#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "server/store/snapshot_format.hpp"
#include "server/store/sqlite.hpp"

namespace muster::store {
namespace {

constexpr std::int64_t event_file_format = 1;
constexpr std::uint64_t event_page_bytes = 4096;
/// With less room than this, nothing is written.
constexpr std::uint64_t event_room_min = std::uint64_t{4} << 20;
/// Removing a smaller file would not help a full disk.
constexpr std::uint64_t event_file_negligible = std::uint64_t{1} << 20;

// With an exclusive lock, the WAL needs no file of shared memory. The WAL and the cache stay near 512 and 256 KiB.
constexpr const char* event_options_sql = R"(
  PRAGMA locking_mode = EXCLUSIVE;
  PRAGMA synchronous = NORMAL;
  PRAGMA secure_delete = OFF;
  PRAGMA temp_store = MEMORY;
  PRAGMA cache_size = 64;
  PRAGMA wal_autocheckpoint = 120;
  PRAGMA journal_size_limit = 524288)";
// An empty file is not worth a sync.
constexpr const char* event_schema_sql = R"(
  PRAGMA synchronous = OFF;
  PRAGMA page_size = 4096;
  PRAGMA auto_vacuum = FULL;
  PRAGMA journal_mode = WAL;
  BEGIN;
  CREATE TABLE blocks (first INTEGER, last INTEGER PRIMARY KEY, from_ms INTEGER, until_ms INTEGER, checksum INTEGER,
                       events BLOB);
  CREATE TABLE mark (id INTEGER PRIMARY KEY, last INTEGER, at_ms INTEGER, stopped INTEGER, first INTEGER,
                     since_ms INTEGER);
  CREATE TABLE gaps (from_ms INTEGER, until_ms INTEGER, reason INTEGER, last_lost INTEGER);
  CREATE TABLE nodes (id INTEGER, address TEXT);
  PRAGMA user_version = 1;
  COMMIT;
  PRAGMA synchronous = NORMAL)";

std::int64_t as_column(std::uint64_t number) {
  return static_cast<std::int64_t>(number);
}

std::uint64_t count_in(const sqlite::Statement& row, int column) {
  return static_cast<std::uint64_t>(row.number(column));
}

/// All zero if the file is missing.
struct stat file_status(const std::string& path) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0) status = {};
  return status;
}

/// False if the disk does not tell.
bool is_gone_or_replaced(const std::string& path, ino_t inode) {
  struct stat status {};
  return ::stat(path.c_str(), &status) == 0 ? status.st_ino != inode : errno == ENOENT;
}

bool is_damage(const sqlite::Error& error) {
  if (sqlite::take_file_error().error != 0) return false;
  return error.code == SQLITE_CORRUPT || error.code == SQLITE_NOTADB || error.code == SQLITE_ERROR;
}

sqlite::Connection connect_to_events(const std::string& path) {
  // SQLite may take a relative path that begins with "file:" for a URI.
  sqlite::Connection connection(path.starts_with('/') ? path : "./" + path, SQLITE_OPEN_READWRITE);
  sqlite3_db_config(connection.handle(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);  // it would wait for a sync
  connection.execute(event_options_sql);
  return connection;
}

EventContext read_event_context(const sqlite::Connection& connection) {
  EventContext out;
  for (sqlite::Statement row(connection, "SELECT * FROM gaps WHERE reason BETWEEN 0 AND 3 ORDER BY rowid"); row.next();)
    out.gaps.push_back({row.number(0), row.number(1), static_cast<EventGap::Reason>(row.number(2)), count_in(row, 3)});
  for (sqlite::Statement row(connection, "SELECT * FROM nodes"); row.next();)
    out.addresses.emplace(count_in(row, 0), row.bytes(1));
  return out;
}

void write_event_context(const sqlite::Connection& connection, const EventContext& context) {
  connection.execute("DELETE FROM gaps; DELETE FROM nodes");
  sqlite::Statement add_gap(connection, "INSERT INTO gaps VALUES (?, ?, ?, ?)");
  for (const EventGap& gap : context.gaps)
    add_gap.run(gap.from_ms, gap.until_ms, static_cast<std::int64_t>(gap.reason), as_column(gap.last_lost));
  sqlite::Statement add_node(connection, "INSERT INTO nodes VALUES (?, CAST(? AS TEXT))");
  for (const auto& [id, address] : context.addresses) add_node.run(as_column(id), address);
}

}  // namespace

struct EventFile::Open {
  Open(sqlite::Connection opened, const std::string& path)
      : connection(std::move(opened)), inode(file_status(path).st_ino), wal_inode(file_status(path + "-wal").st_ino) {}

  sqlite::Connection connection;
  sqlite::Statement begin{connection, "BEGIN"}, commit{connection, "COMMIT"};
  sqlite::Statement add_block{connection, "REPLACE INTO blocks VALUES (?, ?, ?, ?, ?, ?)"};
  sqlite::Statement set_mark{connection, "REPLACE INTO mark VALUES (1, ?, ?, ?, ?, ?)"};
  ino_t inode, wal_inode;
  std::shared_ptr<const EventContext> context;  ///< as it was last written
  core::WallMs oldest_ms = 0;                   ///< no block has ended before this time
};

EventFile::EventFile(std::string data_directory, std::uint64_t bytes_max, core::WallMs now_ms)
    : directory_(std::move(data_directory)),
      path_(directory_ + "/events.db"),
      bytes_max_(bytes_max),
      written_{.at_ms = now_ms},
      reach_{.since_ms = now_ms} {}

EventFile::~EventFile() = default;

Problem EventFile::load(std::optional<Found>& found) {
  constexpr std::uint64_t number_max = std::uint64_t{1} << 52;
  if (file_status(path_).st_size == 0) return std::nullopt;
  try {
    sqlite::Connection connection = connect_to_events(path_);
    const auto format = static_cast<std::uint64_t>(sqlite::number_from(connection, "PRAGMA user_version"));
    if (format == 0) return std::nullopt;  // its creation was interrupted
    if (as_column(format) != event_file_format) return path_ + " has an unknown format";
    sqlite::Statement row(connection, "SELECT * FROM mark");
    if (!row.next()) return std::nullopt;
    Found read{{count_in(row, 1), row.number(2), row.number(3) != 0},
               {count_in(row, 4), row.number(5)},
               read_event_context(connection)};
    if (read.mark.last > number_max || read.reach.first - 1 > read.mark.last) return path_ + " has wrong numbers";
    open_ = std::make_unique<Open>(std::move(connection), path_);
    written_ = read.mark;
    reach_ = read.reach;
    found = std::move(read);
    return std::nullopt;
  } catch (const sqlite::Error& error) {
    is_unread_ = !is_damage(error);
    return path_ + " cannot be read: " + error.what();
  }
}

Problem EventFile::read(const Range& range, const Visit& visit) {
  constexpr const char* forwards = "SELECT * FROM blocks WHERE last >= ?1 AND until_ms >= ?3 ORDER BY last";
  constexpr const char* backwards = R"(
    SELECT * FROM blocks WHERE last BETWEEN ?1 AND coalesce((SELECT min(last) FROM blocks WHERE last >= ?2), ?2)
    AND first <= ?2 AND until_ms >= ?3 ORDER BY last DESC)";
  if (!open_) return std::nullopt;
  try {
    sqlite::Statement row(open_->connection, range.backwards ? backwards : forwards);
    for (row.select(range.first, range.last, range.since_ms); row.next();) {
      const EventSpan span{count_in(row, 0), count_in(row, 1), row.number(2), row.number(3)};
      const std::string_view bytes = row.bytes(5);
      if (span.first > range.last || !visit(span, checksum(bytes, span.last) == count_in(row, 4) ? bytes : "")) break;
    }
    return std::nullopt;
  } catch (const sqlite::Error& error) {
    if (is_damage(error)) remove();
    return path_ + " cannot be read: " + error.what();
  }
}

Problem EventFile::write(const EventBlocks& blocks, const EventMark& mark,
                         const std::shared_ptr<const EventContext>& context) {
  if (is_unread_) return path_ + " could not be read at the start; repair or remove it, and restart the node";
  struct statvfs disk {};
  if (::statvfs(directory_.c_str(), &disk) != 0) return failure(directory_, "read", errno);
  const std::uint64_t size_before = size();
  const std::uint64_t room = disk.f_blocks == 0 ? 4 * bytes_max_ + event_room_min  // it does not tell its size
                                                : size_before + std::uint64_t{disk.f_bavail} * disk.f_frsize;
  if (room < event_room_min) {
    give_way();
    return "the disk of " + directory_ + " is nearly full";
  }
  try {
    if (!open_ || is_gone_or_replaced(path_, open_->inode) || is_gone_or_replaced(path_ + "-wal", open_->wal_inode))
      create();
    const std::uint64_t allowed = std::min(bytes_max_, room / 4);
    std::uint64_t size_after = size_before;
    open_->begin.run();
    for (const auto& block : blocks) {
      const auto& [span, bytes] = *block;
      open_->add_block.run(as_column(span.first), as_column(span.last), span.from_ms, span.until_ms,
                           as_column(checksum(bytes, span.last)), bytes);
      size_after += bytes.size() + event_page_bytes;
    }
    if (context != open_->context) write_event_context(open_->connection, *context);
    const bool may_drop = size_after > allowed || open_->oldest_ms < mark.at_ms - event_retention.count();
    const EventReach reach = may_drop ? drop_oldest(allowed, mark.at_ms) : reach_;
    open_->set_mark.run(as_column(mark.last), mark.at_ms, std::int64_t{mark.stopped}, as_column(reach.first),
                        reach.since_ms);
    open_->commit.run();
    open_->context = context;
    written_ = mark;
    reach_ = reach;
    if (may_drop && size() > allowed + event_file_negligible)
      sqlite3_wal_checkpoint_v2(open_->connection.handle(), nullptr, SQLITE_CHECKPOINT_TRUNCATE, nullptr, nullptr);
    return std::nullopt;
  } catch (const sqlite::Error& error) {
    if (open_) {
      open_->connection.roll_back();
      open_->oldest_ms = 0;
    }
    if (is_damage(error)) remove();
    if (error.code == SQLITE_FULL) give_way();
    return path_ + " cannot be written: " + error.what();
  }
}

/// Returns how far the rest reaches. A full file loses a little more than it must, so that this seldom runs.
EventReach EventFile::drop_oldest(std::uint64_t bytes_max, core::WallMs now_ms) {
  const sqlite::Connection& connection = open_->connection;
  for (EventReach reach = reach_;;) {
    const std::uint64_t pages = static_cast<std::uint64_t>(sqlite::number_from(connection, "PRAGMA page_count") -
                                                           sqlite::number_from(connection, "PRAGMA freelist_count"));
    const std::uint64_t used = pages * event_page_bytes;
    // A block can take twice its size in pages. So each round drops only half of the excess, and measures again.
    const std::uint64_t wanted = used > bytes_max ? (used - bytes_max) / 2 + bytes_max / 32 : 0;
    const std::uint64_t first_before = reach.first;
    open_->oldest_ms = now_ms;
    std::uint64_t freed = 0;
    for (sqlite::Statement row(connection, "SELECT last, until_ms, length(events) FROM blocks ORDER BY last");
         row.next(); freed += count_in(row, 2)) {
      if (freed >= wanted && row.number(1) >= now_ms - event_retention.count()) {
        open_->oldest_ms = row.number(1);
        break;
      }
      reach = {count_in(row, 0) + 1, std::max(reach.since_ms, row.number(1))};
    }
    if (reach.first <= first_before) return reach;
    sqlite::Statement(connection, "DELETE FROM blocks WHERE last < ?").run(as_column(reach.first));
  }
}

void EventFile::create() {
  remove();
  create_file(path_);  // so that only its owner can read it; if this fails, so does the next step
  sqlite::Connection connection = connect_to_events(path_);
  connection.execute(event_schema_sql);
  open_ = std::make_unique<Open>(std::move(connection), path_);
}

void EventFile::remove() {
  open_.reset();
  for (const char* suffix : {"", "-wal", "-journal"}) ::unlink((path_ + suffix).c_str());
  reach_ = {written_.last + 1, written_.at_ms};
}

/// Dropping only some events would need room in the WAL.
void EventFile::give_way() {
  if (size() > event_file_negligible) remove();
}

std::uint64_t EventFile::size() const {
  return static_cast<std::uint64_t>(file_status(path_).st_size + file_status(path_ + "-wal").st_size);
}

}  // namespace muster::store
