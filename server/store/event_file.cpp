#include "server/store/event_file.hpp"

#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <system_error>
#include <utility>

#include "server/store/damaged_files.hpp"
#include "server/store/event_salvage.hpp"
#include "server/store/snapshot_format.hpp"
#include "server/store/sqlite.hpp"

namespace muster::store {
namespace {

constexpr std::int64_t event_file_format = 1;
constexpr std::uint64_t stored_event_number_max = std::uint64_t{1} << 52;
/// Without events, the node notes this often that it still runs. So the gap after a kill begins at most that early.
constexpr core::WallMs idle_mark_period_ms = 300'000;
constexpr const char* add_block_sql = "REPLACE INTO blocks VALUES (?, ?, ?, ?, ?, ?)";
constexpr const char* set_mark_sql = "REPLACE INTO mark VALUES (1, ?, ?, ?, ?, ?)";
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
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) status = {};
  return status;
}

/// False if the disk does not tell.
bool is_gone_or_replaced(const std::string& path, ino_t inode) {
  struct stat status{};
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
  for (sqlite::Statement row(connection, "SELECT * FROM gaps WHERE reason BETWEEN 0 AND 5 ORDER BY rowid"); row.next();)
    out.gaps.push_back({row.number(0), row.number(1), static_cast<EventGap::Reason>(row.number(2)), count_in(row, 3)});
  for (sqlite::Statement row(connection, "SELECT * FROM nodes"); row.next();)
    out.addresses.emplace(count_in(row, 0), row.bytes(1));
  return out;
}

void write_event_context(const sqlite::Connection& connection, const EventContext& context) {
  connection.execute("DELETE FROM gaps; DELETE FROM nodes");
  sqlite::Statement add_gap(connection, "INSERT INTO gaps VALUES (?, ?, ?, ?)");
  for (const EventGap& gap : context.gaps)
    add_gap.run(gap.from_ms, gap.until_ms, static_cast<std::int64_t>(gap.reason), as_column(gap.last));
  sqlite::Statement add_node(connection, "INSERT INTO nodes VALUES (?, CAST(? AS TEXT))");
  for (const auto& [id, address] : context.addresses) add_node.run(as_column(id), address);
}

void add_event_block(sqlite::Statement& add, const EventBlock& block) {
  const auto& [span, bytes] = block;
  add.run(as_column(span.first), as_column(span.last), span.from_ms, span.until_ms,
          as_column(checksum(bytes, span.last)), bytes);
}

void set_event_mark(sqlite::Statement& set, const EventMark& mark, const EventReach& reach) {
  set.run(as_column(mark.last), mark.at_ms, std::int64_t{mark.stopped}, as_column(reach.first), reach.since_ms);
}

bool has_possible_numbers(const EventMark& mark, const EventReach& reach) {
  return mark.last <= stored_event_number_max && reach.first - 1 <= mark.last;
}

bool passes_quick_check(const sqlite::Connection& connection) {
  sqlite::Statement row(connection, "PRAGMA quick_check(1)");
  return row.next() && row.bytes(0) == "ok";
}

void remove_with_journals(const std::string& path) {
  for (const char* suffix : {"", "-wal", "-journal"}) ::unlink((path + suffix).c_str());
}

/// Renames both or neither. A missing file is no problem.
Problem rename_with_wal(const std::string& path, const std::string& to) {
  if (::rename(path.c_str(), to.c_str()) != 0) return errno == ENOENT ? Problem() : failure(path, "renamed", errno);
  if (::rename((path + "-wal").c_str(), (to + "-wal").c_str()) == 0 || errno == ENOENT) return std::nullopt;
  const int error = errno;
  if (::rename(to.c_str(), path.c_str()) != 0) return failure(to, "renamed", errno);
  return failure(path + "-wal", "renamed", error);
}

}  // namespace

struct EventFile::Open {
  Open(sqlite::Connection opened, const std::string& path)
      : connection(std::move(opened)), inode(file_status(path).st_ino), wal_inode(file_status(path + "-wal").st_ino) {}

  sqlite::Connection connection;
  sqlite::Statement begin{connection, "BEGIN"}, commit{connection, "COMMIT"};
  sqlite::Statement add_block{connection, add_block_sql};
  sqlite::Statement set_mark{connection, set_mark_sql};
  ino_t inode, wal_inode;
  std::shared_ptr<const EventContext> context;  ///< as it was last written
  EventSpan oldest;                             ///< of the oldest block; zero if that is not known
};

EventFile::EventFile(std::string data_directory, std::uint64_t bytes_max, core::WallMs now_ms)
    : directory_(std::move(data_directory)),
      path_(directory_ + "/events.db"),
      bytes_max_(bytes_max),
      written_{.at_ms = now_ms},
      reach_{.since_ms = now_ms} {}

EventFile::~EventFile() = default;

Problem EventFile::load(std::optional<Found>& found) {
  is_unread_ = false;
  Problem problem = open(found);
  if (is_of_later_release_) {
    path_ = directory_ + "/events-format-" + std::to_string(event_file_format) + ".db";
    is_of_later_release_ = false;
    if (const Problem own = open(found)) problem->append("; ").append(*own);
    is_unread_ = is_unread_ || is_of_later_release_;
  }
  if (!is_damaged_) return problem;
  if (const Problem failed = repair()) {
    is_unread_ = true;
    is_damaged_ = false;
    return problem.value_or("") + "; " + *failed;
  }
  if (!open_) return problem.value_or("") + "; it was set aside";
  found = Found{written_, reach_, *open_->context};
  return problem.value_or("") + "; its sound parts were copied to a new file";
}

Problem EventFile::open(std::optional<Found>& found) {
  const struct stat status = file_status(path_);
  if (status.st_ino == 0 || size() == 0) return std::nullopt;
  is_damaged_ = status.st_size == 0;  // SQLite would remove the WAL
  if (is_damaged_) return path_ + " is empty";
  try {
    const std::uint64_t last_in_wal = last_event_in_wal(path_);
    sqlite::Connection connection = connect_to_events(path_);
    const std::int64_t format = sqlite::number_from(connection, "PRAGMA user_version");
    is_of_later_release_ = format > event_file_format;
    if (is_of_later_release_) return path_ + " is of a later release, and stays as it is";
    if (format == 0 && last_in_wal == 0 && sqlite::number_from(connection, "SELECT count(*) FROM sqlite_master") == 0)
      return std::nullopt;  // its creation was interrupted, and the next write begins it anew
    sqlite::Statement row(connection, "SELECT * FROM mark");
    is_damaged_ = format != event_file_format || !passes_quick_check(connection);
    if (is_damaged_) return path_ + " is damaged";
    const std::uint64_t last_stored = std::max(
        last_in_wal, static_cast<std::uint64_t>(sqlite::number_from(connection, "SELECT max(last) FROM blocks")));
    if (!row.next()) {  // its first write was interrupted, unless it has blocks
      is_damaged_ = last_stored != 0;
      if (is_damaged_) return path_ + " is damaged";
      open_ = std::make_unique<Open>(std::move(connection), path_);
      return std::nullopt;
    }
    Found read{{count_in(row, 1), row.number(2), row.number(3) != 0},
               {count_in(row, 4), row.number(5)},
               read_event_context(connection)};
    // The mark has no checksum, so it must agree with the blocks.
    sqlite::Statement oldest(connection, "SELECT min(first, last), last, from_ms FROM blocks ORDER BY last LIMIT 1");
    if (oldest.next() && count_in(oldest, 1) < read.reach.first) read.reach = {count_in(oldest, 0), oldest.number(2)};
    is_damaged_ = !has_possible_numbers(read.mark, read.reach) || last_stored > read.mark.last;
    if (is_damaged_) return path_ + " has wrong numbers";
    open_ = std::make_unique<Open>(std::move(connection), path_);
    written_ = read.mark;
    reach_ = read.reach;
    knows_mark_ = true;
    found = std::move(read);
    return std::nullopt;
  } catch (const sqlite::Error& error) {
    is_damaged_ = is_damage(error);
    is_unread_ = !is_damaged_;
    return path_ + " cannot be read: " + error.what();
  } catch (const std::system_error& error) {
    is_unread_ = true;
    return failure(path_, "read", error.code().value());
  }
}

Problem EventFile::repair() {
  struct statvfs disk{};
  if (::statvfs(directory_.c_str(), &disk) == 0 && disk.f_blocks != 0 &&
      std::uint64_t{disk.f_bavail} * disk.f_frsize < 2 * size() + event_room_min)
    return "the disk has no room to repair " + path_;
  open_.reset();
  is_damaged_ = true;
  const std::string copy = path_ + ".new";
  Problem problem = copy_sound_rows(copy);
  const bool has_earlier_original = !damaged_paths(path_).empty();
  const std::string aside = unused_damaged_path(path_);
  if (!problem) problem = rename_with_wal(path_, aside);
  if (!problem) ::unlink((path_ + "-wal").c_str());  // it is left if somebody has removed only the database
  if (!problem && knows_mark_) {
    if (::rename(copy.c_str(), path_.c_str()) != 0) {
      problem = failure(copy, "renamed", errno);
      rename_with_wal(aside, path_);
    } else if (has_earlier_original) {
      remove_with_journals(aside);  // it was understood, and a bad disk must not fill up with originals
    }
  }
  remove_with_journals(copy);
  if (problem) return problem;
  is_damaged_ = false;
  std::optional<Found> found;
  problem = open(found);
  if (found) open_->context = std::make_shared<const EventContext>(std::move(found->context));
  is_damaged_ = problem.has_value();
  is_unread_ = false;
  return problem;
}

/// `knows_mark_` stays false if nothing in the file was understood.
Problem EventFile::copy_sound_rows(const std::string& copy) {
  remove_with_journals(copy);
  try {
    create_file(copy);
    const sqlite::Connection connection = connect_to_events(copy);
    connection.execute(event_schema_sql);
    connection.execute("PRAGMA journal_mode = MEMORY; BEGIN");
    sqlite::Statement add_block(connection, add_block_sql), set_mark(connection, set_mark_sql);
    std::optional<EventSpan> oldest, newest;
    const SalvagedRows rows = salvage_events(path_, [&](const EventBlock& block) {
      add_event_block(add_block, block);
      if (!oldest || block.span.last < oldest->last) oldest = block.span;
      if (!newest || block.span.last > newest->last) newest = block.span;
    });
    if (!knows_mark_) {
      if (rows.mark && has_possible_numbers(*rows.mark, rows.reach)) {
        written_ = *rows.mark;
        reach_ = rows.reach;
      } else if (oldest) {
        reach_ = {oldest->first, oldest->from_ms};
      } else {
        return std::nullopt;
      }
    }
    if (newest && newest->last > written_.last) written_ = {newest->last, newest->until_ms};
    sqlite::Statement(connection, "DELETE FROM blocks WHERE last < ?").run(as_column(reach_.first));
    write_event_context(connection, rows.context);
    set_event_mark(set_mark, written_, reach_);
    connection.execute("COMMIT; PRAGMA journal_mode = WAL");  // both are synced
    knows_mark_ = true;
    return std::nullopt;
  } catch (const std::runtime_error& error) {
    sqlite::take_file_error();
    return path_ + " cannot be repaired: " + error.what();
  }
}

Problem EventFile::read(const Range& range, const Visit& visit) {
  constexpr const char* forwards = "SELECT * FROM blocks WHERE last BETWEEN ?1 AND ?2 ORDER BY last";
  constexpr const char* backwards = "SELECT * FROM blocks WHERE last BETWEEN ?1 AND ?2 ORDER BY last DESC";
  if (!open_) return is_damaged_ ? Problem(path_ + " is damaged") : std::nullopt;
  try {
    sqlite::Statement row(open_->connection, range.backwards ? backwards : forwards);
    for (row.select(range.first, range.last); row.next();) {
      const EventSpan span{count_in(row, 0), count_in(row, 1), row.number(2), row.number(3)};
      const std::string_view bytes = row.bytes(5);
      if (checksum(bytes, span.last) != count_in(row, 4)) {
        is_damaged_ = true;
        return path_ + " has a damaged block";
      }
      if (!visit(span, bytes)) break;
    }
    return std::nullopt;
  } catch (const sqlite::Error& error) {
    if (is_damage(error)) is_damaged_ = true;
    return path_ + " cannot be read: " + error.what();
  }
}

Problem EventFile::write(const EventBlocks& blocks, const EventMark& mark,
                         const std::shared_ptr<const EventContext>& context, const EventExpiry& expiry) {
  if (is_unread_) return path_ + " has not been read yet";
  struct statvfs disk{};
  if (::statvfs(directory_.c_str(), &disk) != 0) return failure(directory_, "read", errno);
  const std::uint64_t size_before = size();
  const std::uint64_t room = disk.f_blocks == 0 ? 4 * bytes_max_ + event_room_min  // it does not tell its size
                                                : size_before + std::uint64_t{disk.f_bavail} * disk.f_frsize;
  if (room < event_room_min) {
    give_way();
    return "the disk of " + directory_ + " is nearly full";
  }
  if (!open_ && is_damaged_) return path_ + " is damaged";
  try {
    if (!open_ || is_gone_or_replaced(path_, open_->inode) || is_gone_or_replaced(path_ + "-wal", open_->wal_inode))
      if (Problem problem = create()) return problem;
    const std::uint64_t allowed = std::min(bytes_max_, room / 4);
    const bool has_news = !blocks.empty() || context != open_->context || mark.stopped;
    const bool is_too_large = size_before > allowed + event_file_negligible;
    if (!has_news && !is_too_large && std::abs(mark.at_ms - written_.at_ms) < idle_mark_period_ms) return std::nullopt;
    std::uint64_t size_after = size_before;
    open_->begin.run();
    for (const auto& block : blocks) {
      add_event_block(open_->add_block, *block);
      size_after += block->bytes.size() + event_page_bytes;
    }
    if (context != open_->context) write_event_context(open_->connection, *context);
    const bool may_drop = size_after > allowed || expiry.covers(open_->oldest);
    const EventReach reach = may_drop ? drop_oldest(allowed, expiry) : reach_;
    set_event_mark(open_->set_mark, mark, reach);
    open_->commit.run();
    open_->context = context;
    written_ = mark;
    reach_ = reach;
    knows_mark_ = true;
    if (may_drop && size() > allowed + event_file_negligible)
      sqlite3_wal_checkpoint_v2(open_->connection.handle(), nullptr, SQLITE_CHECKPOINT_TRUNCATE, nullptr, nullptr);
    return std::nullopt;
  } catch (const sqlite::Error& error) {
    if (open_) {
      open_->connection.roll_back();
      open_->oldest = {};
    }
    if (is_damage(error)) is_damaged_ = true;
    if (error.code == SQLITE_FULL) give_way();
    return path_ + " cannot be written: " + error.what();
  }
}

/// Returns how far the rest reaches. A full file loses a little more than it must, so that this seldom runs.
EventReach EventFile::drop_oldest(std::uint64_t bytes_max, const EventExpiry& expiry) {
  const sqlite::Connection& connection = open_->connection;
  for (EventReach reach = reach_;;) {
    const std::uint64_t pages = static_cast<std::uint64_t>(sqlite::number_from(connection, "PRAGMA page_count") -
                                                           sqlite::number_from(connection, "PRAGMA freelist_count"));
    const std::uint64_t used = pages * event_page_bytes;
    // A block can take twice its size in pages. So each round drops only half of the excess, and measures again.
    const std::uint64_t wanted = used > bytes_max ? (used - bytes_max) / 2 + bytes_max / 32 : 0;
    const std::uint64_t first_before = reach.first;
    open_->oldest = {};
    std::uint64_t freed = 0;
    for (sqlite::Statement row(connection, "SELECT last, until_ms, length(events) FROM blocks ORDER BY last");
         row.next(); freed += count_in(row, 2)) {
      const EventSpan span{.last = count_in(row, 0), .until_ms = row.number(1)};
      if (freed >= wanted && !expiry.covers(span)) {
        open_->oldest = span;
        break;
      }
      reach = {span.last + 1, span.until_ms};
    }
    if (reach.first <= first_before) return reach;
    sqlite::Statement(connection, "DELETE FROM blocks WHERE last < ?").run(as_column(reach.first));
  }
}

Problem EventFile::create() {
  if (open_ && is_gone_or_replaced(path_, open_->inode))  // somebody may have put another file there
    if (Problem problem = rename_with_wal(path_, unused_damaged_path(path_))) return problem;
  remove();
  create_file(path_);  // so that only its owner can read it; if this fails, so does the next step
  sqlite::Connection connection = connect_to_events(path_);
  connection.execute(event_schema_sql);
  open_ = std::make_unique<Open>(std::move(connection), path_);
  return std::nullopt;
}

void EventFile::remove() {
  open_.reset();
  remove_with_journals(path_);
  is_damaged_ = false;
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
