#include "server/store/clock_mark.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstdio>

#include "proto/model/hex.hpp"
#include "proto/model/version.hpp"
#include "server/store/damaged_files.hpp"
#include "server/store/read_errors.hpp"
#include "server/store/snapshot_format.hpp"

namespace muster::store {
namespace {

constexpr std::size_t digits = 16;
constexpr std::uint64_t checksum_seed = 0x636c6f636bU;  // "clock" in ASCII, so that other files have other checksums

std::string encode(std::uint64_t value) {
  std::string text, sum;
  model::append_hex(text, value, digits);
  model::append_hex(sum, checksum(text, checksum_seed), digits);
  return text + " " + sum + "\n";
}

std::optional<std::uint64_t> decode(const std::string& text) {
  std::uint64_t value = 0;
  std::from_chars(text.data(), text.data() + std::min(text.size(), digits), value, 16);
  if (text != encode(value)) return std::nullopt;  // from_chars accepts more than encode() writes
  return value;
}

}  // namespace

ClockMark::ClockMark(const std::string& directory) : directory_(directory), path_(directory + "/clock") {}

ClockMark::Reading ClockMark::read() {
  was_read_ = true;
  Reading reading;
  const FileContent file =
      read_patiently(path_, 2 * digits + 3);  // one byte more than a mark, to detect appended bytes
  if (file.error != 0) {
    if (file.error != ENOENT) reading.problem = failure(path_, "read", file.error);
    return reading;
  }
  reading.value = decode(file.text);
  if (reading.value && *reading.value >= model::clock_max) {
    reading.value.reset();
    reading.problem =
        path_ + ": is beyond all possible clocks, probably because the clock of a peer was wrong; it will be replaced";
  } else if (reading.value) {
    durable_ = reading.value;
    const struct stat& status = file.status;
    reading.written_wall_ms = std::int64_t{status.st_mtim.tv_sec} * 1000 + status.st_mtim.tv_nsec / 1'000'000;
  } else {
    reading.problem = path_ + ": is damaged; it will be replaced";
    ::rename(path_.c_str(), unused_damaged_path(path_).c_str());
  }
  return reading;
}

Problem ClockMark::reserve(std::uint64_t value) {
  if (!was_read_) read();
  if (durable_ && value <= *durable_) return std::nullopt;
  return set(value);
}

Problem ClockMark::set(std::uint64_t value) {
  was_read_ = true;
  const std::string temporary = path_ + ".new";
  FileDescriptor file = create_file(temporary);
  if (!file.is_open()) return failure(temporary, "written", errno);
  if (const int error = write_all(file, encode(value)); error != 0) {
    ::unlink(temporary.c_str());
    return failure(temporary, "written", error);
  }
  if (Problem problem = publish(file, temporary, path_, directory_)) return problem;
  durable_ = value;
  return std::nullopt;
}

}  // namespace muster::store
