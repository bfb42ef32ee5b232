#include "server/store/event_salvage.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <map>
#include <string_view>
#include <system_error>
#include <utility>

#include "server/store/snapshot_format.hpp"

namespace muster::store {
namespace {

constexpr std::uint64_t wal_header_bytes = 32, wal_frame_header_bytes = 24;
constexpr std::uint64_t wal_frame_bytes = wal_frame_header_bytes + event_page_bytes;
/// Far more than a block of any release has.
constexpr std::uint64_t salvaged_row_bytes_max = std::uint64_t{1} << 20;

/// Takes SQLite's encodings from the front of a text. Beyond its end, all bytes are zero.
struct PageCursor {
  std::string_view rest;

  std::string_view text(std::uint64_t size) {
    const std::string_view out = rest.substr(0, size);
    rest.remove_prefix(out.size());
    return out;
  }
  std::uint64_t big_endian(std::uint64_t size) {
    std::uint64_t out = 0;
    for (const char byte : text(size)) out = out << 8 | static_cast<std::uint8_t>(byte);
    return out;
  }
  std::uint64_t varint() {
    std::uint64_t out = 0;
    for (int i = 0; i < 8; ++i) {
      const std::uint64_t byte = big_endian(1);
      out = out << 7 | (byte & 0x7f);
      if (byte < 0x80) return out;
    }
    return out << 8 | big_endian(1);
  }
};

/// A missing file counts as empty.
class RawFile {
 public:
  explicit RawFile(const std::string& path) : file_(::open(path.c_str(), O_RDONLY | O_CLOEXEC)) {
    if (!file_.is_open() && errno == ENOENT) return;
    struct stat status{};
    if (!file_.is_open() || ::fstat(file_.get(), &status) != 0) throw std::system_error(errno, std::generic_category());
    size_ = static_cast<std::uint64_t>(status.st_size);
  }

  std::uint64_t size() const { return size_; }
  std::string read(std::uint64_t offset, std::uint64_t size) const {
    std::string out(size, '\0');
    if (offset < size_ && ::pread(file_.get(), out.data(), size, static_cast<off_t>(offset)) < 0)
      throw std::system_error(errno, std::generic_category());
    return out;
  }

 private:
  FileDescriptor file_;
  std::uint64_t size_ = 0;
};

/// Whether the frame at this offset matches its checksum, which continues that of the frame before it.
bool is_whole_frame(const RawFile& wal, std::uint64_t at) {
  const bool has_big_endian_words = (wal.read(3, 1).front() & 1) != 0;
  const auto word = [has_big_endian_words](std::string bytes) {
    if (!has_big_endian_words) std::reverse(bytes.begin(), bytes.end());
    return static_cast<std::uint32_t>(PageCursor{bytes}.big_endian(4));
  };
  const auto stored_at = [&wal](std::uint64_t offset) { return PageCursor{wal.read(offset, 8)}.big_endian(8); };
  const std::uint64_t before = stored_at(at == wal_header_bytes ? 24 : at - wal_frame_bytes + 16);
  auto high = static_cast<std::uint32_t>(before >> 32), low = static_cast<std::uint32_t>(before);
  const std::string covered = wal.read(at, 8) + wal.read(at + wal_frame_header_bytes, event_page_bytes);
  for (std::size_t i = 0; i < covered.size(); i += 8) {
    high += word(covered.substr(i, 4)) + low;
    low += word(covered.substr(i + 4, 4)) + high;
  }
  return (std::uint64_t{high} << 32 | low) == stored_at(at + 16);
}

/// The latest committed content of each page, from the WAL or else from the database.
class RawPages {
 public:
  explicit RawPages(const std::string& path) : database_(path), wal_(path + "-wal") {
    // Frames with another salt are left over from before a checkpoint. Any one copy of the salt may be damaged.
    std::string salt = wal_.read(wal_header_bytes + 8, 8);
    if (salt != wal_.read(wal_header_bytes + wal_frame_bytes + 8, 8)) salt = wal_.read(16, 8);
    std::map<std::uint64_t, std::uint64_t> uncommitted;
    for (std::uint64_t at = wal_header_bytes; at + wal_frame_bytes <= wal_.size(); at += wal_frame_bytes) {
      const std::string bytes = wal_.read(at, wal_frame_header_bytes);
      PageCursor header{bytes};
      const std::uint64_t page = header.big_endian(4);
      const bool commits = header.big_endian(4) != 0;
      if (header.text(8) != salt) continue;
      uncommitted[page] = at + wal_frame_header_bytes;
      if (!commits) continue;
      // SQLite writes a frame's header before its page. After a kill between the two, the last commit is incomplete.
      if (wal_.read(at + wal_frame_bytes + 8, 8) != salt && !is_whole_frame(wal_, at)) continue;
      for (const auto& [number, offset] : uncommitted) in_wal_[number] = offset;
      uncommitted.clear();
    }
  }

  std::uint64_t count_in_database() const { return (database_.size() + event_page_bytes - 1) / event_page_bytes; }
  /// Offsets by page number.
  const std::map<std::uint64_t, std::uint64_t>& in_wal() const { return in_wal_; }
  std::string read(std::uint64_t page) const {
    const auto found = in_wal_.find(page);
    return found != in_wal_.end() ? wal_.read(found->second, event_page_bytes)
                                  : database_.read((page - 1) * event_page_bytes, event_page_bytes);
  }

 private:
  RawFile database_, wal_;
  std::map<std::uint64_t, std::uint64_t> in_wal_;
};

/// The tables differ in the types of their columns, so a row tells where it belongs.
struct RawRow {
  std::uint64_t id = 0;
  std::string types = {};                  ///< for each column: '-' for null, 'n' for a number, 'b' for a blob or text
  std::vector<std::int64_t> numbers = {};  ///< by column
  std::string bytes = {};                  ///< of the last blob or text

  std::uint64_t count(std::size_t column) const { return static_cast<std::uint64_t>(numbers.at(column)); }
};

RawRow decode_raw_row(std::uint64_t id, std::string_view record) {
  constexpr std::array<std::uint64_t, 12> number_bytes{0, 1, 2, 3, 4, 6, 8, 8, 0, 0, 0, 0};
  constexpr std::size_t columns_max = 7;
  RawRow row{.id = id};
  PageCursor values{record};
  PageCursor header{values.text(PageCursor{record}.varint())};
  for (header.varint(); !header.rest.empty() && row.types.size() < columns_max;) {
    const std::uint64_t type = header.varint();
    const bool is_number = type < number_bytes.size();
    row.types.push_back(type == 0 ? '-' : is_number ? 'n' : 'b');
    // Shifting up and down again extends the sign.
    const std::uint64_t size = is_number ? number_bytes.at(type) : 0, unused_bits = (64 - 8 * size) % 64;
    const auto number = static_cast<std::int64_t>(values.big_endian(size) << unused_bits) >> unused_bits;
    row.numbers.push_back(type == 9 ? 1 : number);
    if (!is_number) row.bytes = values.text((type - number_bytes.size()) / 2);
  }
  return row;
}

/// A long record goes on in a chain of overflow pages.
std::string read_raw_record(const RawPages& pages, PageCursor cell, std::uint64_t size) {
  constexpr std::uint64_t local_max = event_page_bytes - 35, local_min = (event_page_bytes - 12) * 32 / 255 - 23;
  if (size <= local_max) return std::string(cell.text(size));
  const std::uint64_t local = local_min + (size - local_min) % (event_page_bytes - 4);
  std::string record(cell.text(local <= local_max ? local : local_min));
  for (std::uint64_t next = cell.big_endian(4); next != 0 && record.size() < size;) {
    const std::string bytes = pages.read(next);
    PageCursor overflow{bytes};
    next = overflow.big_endian(4);
    record.append(overflow.text(size - record.size()));
  }
  return record;
}

void visit_raw_rows(const RawPages& pages, std::uint64_t page, const std::function<void(RawRow)>& visit) {
  constexpr std::uint64_t leaf_of_table = 13;
  const std::string bytes = pages.read(page);
  PageCursor header{bytes};
  if (header.big_endian(1) != leaf_of_table) return;
  header.text(2);
  std::uint64_t cells = header.big_endian(2);
  for (header.text(3); cells > 0 && !header.rest.empty(); --cells) {
    PageCursor cell{bytes};
    cell.text(header.big_endian(2));
    const std::uint64_t size = cell.varint(), id = cell.varint();
    if (size <= salvaged_row_bytes_max) visit(decode_raw_row(id, read_raw_record(pages, cell, size)));
  }
}

bool is_sound_block(const RawRow& row) {
  return row.types == "n-nnnb" && checksum(row.bytes, row.id) == row.count(4);
}

}  // namespace

SalvagedRows salvage_events(const std::string& path, const std::function<void(const EventBlock&)>& take) {
  SalvagedRows out;
  std::map<std::uint64_t, EventGap> gaps;
  const std::function<void(RawRow)> sort_in = [&](RawRow row) {
    const std::vector<std::int64_t>& numbers = row.numbers;
    if (is_sound_block(row)) {
      take({{row.count(0), row.id, numbers[2], numbers[3]}, std::move(row.bytes)});
    } else if (row.types == "-nnnnn" && row.id == 1) {
      out.mark = EventMark{row.count(1), numbers[2], numbers[3] != 0};
      out.reach = {row.count(4), numbers[5]};
    } else if (row.types == "nnnn" && row.count(2) <= static_cast<std::uint64_t>(EventGap::Reason::set_back)) {
      gaps.emplace(row.id, EventGap{numbers[0], numbers[1], static_cast<EventGap::Reason>(numbers[2]), row.count(3)});
    } else if (row.types == "nb") {
      out.context.addresses.emplace(row.count(0), std::move(row.bytes));
    }
  };
  const RawPages pages(path);
  for (std::uint64_t page = 1; page <= pages.count_in_database(); ++page) visit_raw_rows(pages, page, sort_in);
  for (const auto& [page, offset] : pages.in_wal())
    if (page > pages.count_in_database()) visit_raw_rows(pages, page, sort_in);
  for (const auto& [id, gap] : gaps) out.context.gaps.push_back(gap);
  return out;
}

std::uint64_t last_event_in_wal(const std::string& path) {
  std::uint64_t last = 0;
  const std::function<void(RawRow)> note = [&last](const RawRow& row) {
    if (is_sound_block(row)) last = std::max(last, row.id);
  };
  const RawPages pages(path);
  for (const auto& [page, offset] : pages.in_wal()) visit_raw_rows(pages, page, note);
  return last;
}

}  // namespace muster::store
