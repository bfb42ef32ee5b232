#include "server/app/registry/saved_state.hpp"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <utility>

#include "proto/peer/decode.hpp"
#include "proto/peer/encode.hpp"
#include "server/app/registry/known_ports_file.hpp"
#include "server/app/settings/settings_map.hpp"
#include "server/core/encoding/dated_writes.hpp"
#include "server/core/merge/merge.hpp"
#include "server/parts/interface/start_refused.hpp"
#include "server/store/clock_mark.hpp"
#include "server/store/damaged_files.hpp"
#include "server/store/snapshot_directory.hpp"

namespace muster::app {
namespace {

void report_problems(const store::SnapshotReading& read, Log& log) {
  for (const std::string& refused : read.refused) log->warn("{}", refused);
  if (read.inaccessible) throw parts::StartRefused("data_dir: " + *read.inaccessible);
  for (const std::string& file : read.unreadable)
    log->warn("{} is not used, because an earlier start could not read it; remove it if no data is missing", file);
  if (read.problem) log->warn("{}", *read.problem);
}

// The first byte of a chunk is its kind.
constexpr char known_chunk = 'K';
constexpr char floors_chunk = 'F';
constexpr char records_chunk = 'R';
constexpr char removed_by_chunk = 'B';   ///< who requested the removals in the records chunk before it
constexpr char unreachable_chunk = 'U';  ///< which records in the records chunk before it are unreachable
/// The extensions of the records before it. Up to 0.7.0, it also has whole records with unusual keys. The chunk is a
/// peer::Repair message, so it refers to no other chunk, and can grow as messages do.
constexpr char later_chunk = 'L';
constexpr char ports_chunk = 'P';  ///< known ports, only in backups
// Releases up to 0.7.0 write a peer::Notices message with the retirements. 0.7.0 adds the time at which they had their
// ages, as a decimal number.
constexpr char notices_chunk = 'N';
constexpr char retirements_time_chunk = 'T';
constexpr std::size_t ports_per_chunk = 16'384;
constexpr std::size_t records_per_chunk = 256;
constexpr core::WallMs clock_setback_min_ms = 1'000;  ///< file systems round their times

class ChunkReader final : public store::SnapshotSink {
 public:
  explicit ChunkReader(SavedState& saved) : saved_(saved) {}

  void begin() override {
    saved_.records.clear();
    saved_.retirements.clear();
    retirements_listed_ms_.reset();
    saved_.ports.clear();
    saved_.known = saved_.floors = {};
    known_ = floors_ = false;
    last_run_.clear();
    unusable_ = {};
  }

  bool take(std::string_view chunk) override {
    if (chunk.empty()) return false;
    const std::string_view bytes = chunk.substr(1);
    switch (chunk.front()) {
      case known_chunk:
        return known_ = vector_from(bytes, saved_.known);
      case floors_chunk:
        return floors_ = vector_from(bytes, saved_.floors);
      case records_chunk:
        add(peer::decode_records(bytes, widest_limits()));
        return true;
      case removed_by_chunk:
        note(peer::decode_removed_by(bytes, last_run_));
        return true;
      case unreachable_chunk:
        note(peer::decode_unreachable(bytes, last_run_));
        return true;
      case later_chunk:
        add(join_last_run(later_records_from(bytes)));
        return true;
      case notices_chunk:
        saved_.retirements = peer::decode_notices(bytes).value_or(peer::Notices{}).retirements;
        return true;
      case retirements_time_chunk:
        std::from_chars(bytes.data(), bytes.data() + bytes.size(), retirements_listed_ms_.emplace());
        return true;
      case ports_chunk:
        std::ranges::copy(decode_known_ports(bytes), std::back_inserter(saved_.ports));
        return true;
      default:
        return true;  // written by a newer version
    }
  }

  bool end() override {
    keep_last_run();
    return known_ && floors_;
  }

  const peer::Unusable& unusable() const { return unusable_; }
  std::optional<core::WallMs> retirements_listed_ms() const { return retirements_listed_ms_; }

 private:
  static bool vector_from(std::string_view bytes, model::VersionVector& out) {
    auto read = peer::decode_vector(bytes);
    if (auto* vector = std::get_if<model::VersionVector>(&read)) out = std::move(*vector);
    return !std::holds_alternative<peer::Refused>(read);
  }

  static peer::DecodedRecords later_records_from(std::string_view bytes) {
    peer::Decoded read = peer::decode(bytes, widest_limits());
    if (const auto* refused = std::get_if<peer::Refused>(&read)) return {{}, {1, refused->problem, {}}};
    auto* partly = std::get_if<peer::PartlyUsable>(&read);
    auto* repair = std::get_if<peer::Repair>(partly ? &partly->message : std::get_if<peer::Message>(&read));
    if (!repair) return {{}, {1, "a chunk has no records", {}}};
    return {std::move(repair->records), partly ? partly->unusable : peer::Unusable{}};
  }

  /// Moves extensions to their records in the last run, so that an instance is never published without them. Both
  /// chunks have the same order. Returns the other records.
  peer::DecodedRecords join_last_run(peer::DecodedRecords later) {
    auto next = last_run_.begin();
    std::vector<peer::KeyedRecord> others;
    for (peer::KeyedRecord& item : later.records) {
      const auto found = std::find_if(next, last_run_.end(), [&](const auto& one) { return one.key == item.key; });
      if (found == last_run_.end()) {
        others.push_back(std::move(item));
      } else {
        found->record = core::merge(found->record, item.record);
        next = found;
      }
    }
    later.records = std::move(others);
    return later;
  }

  void add(peer::DecodedRecords read) {
    note(read.unusable);
    keep_last_run();
    last_run_ = std::move(read.records);
  }

  void keep_last_run() {
    for (peer::KeyedRecord& item : std::exchange(last_run_, {}))
      if (!peer::is_unusable(item)) saved_.records.push_back(std::move(item));
  }

  void note(const peer::Unusable& more) {
    if (unusable_.count == 0)
      unusable_ = more;
    else
      unusable_.count += more.count;
  }

  SavedState& saved_;
  std::vector<peer::KeyedRecord> last_run_;  ///< of the last records chunk, which the chunks after it complete
  bool known_ = false;
  bool floors_ = false;
  peer::Unusable unusable_;
  std::optional<core::WallMs> retirements_listed_ms_;
};

/// Collects records and writes them in chunks.
class ChunkWriter {
 public:
  explicit ChunkWriter(store::SnapshotOutput& file) : file_(file) {}

  bool add(const core::EntryPtr& entry) {
    records_.push_back({entry->key(), entry->record});
    if (entry->record.extensions) {
      later_.push_back({entry->key(), {}});
      later_.back().record.extensions = entry->record.extensions;
    }
    bytes_ += core::bytes_of(entry->record);
    const bool has_room = records_.size() < records_per_chunk;
    return (has_room && bytes_ < core::message_bytes_max) || flush();
  }
  bool add(char kind, const std::string& bytes) {
    bytes_written_ += bytes.size() + 1;
    return file_.add(kind + bytes);
  }
  bool flush() {
    bytes_ = 0;
    return flush_records() &&
           (later_.empty() || add(later_chunk, peer::encode(peer::Repair{0, std::exchange(later_, {}), {}})));
  }
  std::uint64_t bytes_written() const { return bytes_written_; }

 private:
  bool flush_records() {
    if (records_.empty()) return true;
    const bool is_written = add(records_chunk, peer::encode_records(records_)) &&
                            add(removed_by_chunk, peer::encode_removed_by(records_)) &&
                            add(unreachable_chunk, peer::encode_unreachable(records_));
    records_.clear();
    return is_written;
  }

  store::SnapshotOutput& file_;
  std::vector<peer::KeyedRecord> records_;
  std::vector<peer::KeyedRecord> later_;
  std::size_t bytes_ = 0;
  std::uint64_t bytes_written_ = 0;
};

/// Reads what 0.3.0 has left. Leaves out the writes that the snapshot knows: it has them, or they were deleted.
std::vector<core::KeyedRecord> read_checked(const std::string& directory, const model::VersionVector& known, Log& log) {
  SavedState checked;
  ChunkReader reader(checked);
  const store::SnapshotReading read = store::read_snapshot(store::checked_directory_of(directory), reader);
  report_problems(read, log);
  std::vector<core::KeyedRecord> out;
  if (!read.generation) return out;
  for (const core::KeyedRecord& item : checked.records)
    if (auto news = core::lacking(item.record, known)) out.push_back({item.key, std::move(*news)});
  if (!out.empty()) log->info("restored file={} records={}", read.file, out.size());
  return out;
}

/// After a rollback the snapshot may be newer than the rows, so they are filtered in the same way.
void add_database(const std::string& directory, SavedState& saved, Log& log) {
  bool has_rows = false, has_unusable_row = false;
  store::DatabaseReading read = store::read_database(directory, [&](const store::Row& row) {
    has_rows = true;
    if (const auto item = record_of_row(row.bytes)) {
      if (auto news = core::lacking(item->record, saved.known))
        saved.later_writes.push_back({item->key, std::move(*news)});
    } else {
      has_unusable_row = true;
    }
  });
  if (read.inaccessible) throw parts::StartRefused("data_dir: " + *read.inaccessible);
  if (read.warning) log->warn("{}", *read.warning);
  const std::string file = store::database_files(directory).database;
  if (has_unusable_row) read.damage = file + ": has a record that this release cannot use";
  saved.has_damaged_database = read.damage.has_value();
  if (read.damage)
    log->error("{}. All readable records are restored, and peers may have the others; its files are kept as {}*",
               *read.damage, store::unused_damaged_path(file));
  if (!saved.later_writes.empty() && has_rows)
    log->info("restored file={} records={}", file, saved.later_writes.size());
}

}  // namespace

bool has_durable_instances(const SavedState& saved) {
  return std::ranges::any_of(
      saved.later_writes, [](const auto& item) { return core::is_live(item.record) && core::is_durable(item.record); });
}

SavedState read_saved_state(const std::string& directory, core::WallMs now_ms, Log& log) {
  SavedState saved;
  const auto mark = store::ClockMark(directory).read();
  if (mark.problem) log->warn("{}", *mark.problem);
  // The mark is minutes ahead. With it, the writes of this node would win over later ones of its peers.
  if (mark.written_wall_ms > now_ms + clock_setback_min_ms) saved.clock_mark = mark.value.value_or(0);
  ChunkReader reader(saved);
  const store::SnapshotReading read = store::read_snapshot(directory, reader);
  report_problems(read, log);
  saved.found = read.generation.has_value();
  if (!saved.found) {
    saved.records.clear();
    saved.retirements = {};
    saved.known = saved.floors = {};
  }
  if (const peer::Unusable& unusable = reader.unusable(); saved.found && unusable.count > 0) {
    saved.unusable = unusable.count;
    log->error("{}: {}. All other records are restored, and peers may have these; {}", read.file,
               peer::to_string(unusable), store::keep_as_damaged(directory, *read.generation));
  }
  saved.later_writes = read_checked(directory, saved.known, log);
  saved.served_before =
      !saved.found && (mark.value || mark.problem || !read.refused.empty() || !read.unreadable.empty());
  if (saved.found) {
    const core::WallMs ran_ms = std::max<core::WallMs>(read.written_wall_ms, mark.written_wall_ms);
    saved.away = std::chrono::milliseconds(std::max<core::WallMs>(now_ms - ran_ms, 0));
    const core::WallMs listed_ms = std::min(reader.retirements_listed_ms().value_or(read.written_wall_ms), now_ms);
    for (peer::Retirement& one : saved.retirements) one.stamp = listed_ms - one.age_ms;
  }
  if (saved.found)
    log->info("restored file={} age_s={} records={} bytes={}", read.file,
              std::max<core::WallMs>(now_ms - read.written_wall_ms, 0) / 1000, saved.records.size(), read.bytes);
  add_database(directory, saved, log);
  std::ranges::copy(read_known_ports(directory), std::back_inserter(saved.ports));
  if (saved.served_before)
    log->warn("this data directory has been used before but has no valid snapshot: starting with {}",
              saved.later_writes.empty() ? "an empty registry"
                                         : "only the durable data; other instances return with their next heartbeat");
  return saved;
}

store::Problem read_saved_file(const std::string& path, SavedState& saved) {
  ChunkReader reader(saved);
  if (store::Problem problem = store::read_snapshot_file(path, reader)) return problem;
  if (reader.unusable().count > 0) return path + ": " + peer::to_string(reader.unusable());
  return std::nullopt;
}

std::uint64_t write_saved_state(const core::Snapshot& snapshot, store::SnapshotOutput& file,
                                std::span<const core::KnownPort> ports) {
  ChunkWriter writer(file);
  bool good = writer.add(known_chunk, peer::encode_vector(snapshot.known)) &&
              writer.add(floors_chunk, peer::encode_vector(snapshot.floors));
  for (std::size_t at = 0; good && at < ports.size(); at += ports_per_chunk)
    good = writer.add(ports_chunk, encode_known_ports(ports.subspan(at, std::min(ports_per_chunk, ports.size() - at))));
  const auto add = [&](const core::EntryPtr& entry) { good = good && writer.add(entry); };
  snapshot.live.for_each(add);
  snapshot.dead.for_each(add);
  if (good) writer.flush();
  return writer.bytes_written();
}

store::Row row_of(const core::Entry& entry) {
  core::Record record = entry.record;
  // The tombstone is enough to end the registration that a snapshot has.
  if (!core::is_durable(record) && core::is_deregistered(record)) record.registration.reset();
  return {entry.key(), peer::encode(peer::Repair{0, {{entry.key(), std::move(record)}}, {}})};
}

std::optional<core::KeyedRecord> record_of_row(std::string_view bytes) {
  peer::Decoded read = peer::decode(bytes, widest_limits());
  auto* repair = std::get_if<peer::Repair>(std::get_if<peer::Message>(&read));
  if (repair == nullptr || repair->records.size() != 1) return std::nullopt;
  return std::move(repair->records.front());
}

}  // namespace muster::app
