// Goal: damaged data is never delivered. A damaged generation is renamed, and the older one is used. Method: damage a
// small file in every single place, beside an older generation that is complete.
#include <filesystem>

#include "server/store/snapshot_format.hpp"
#include "tests/unit/store/faults.hpp"
#include "tests/unit/store/store_support.hpp"

using namespace muster::store;
using namespace muster::store::testing;
using Catch::Contains;

namespace {

const Chunks old_chunks = {"of the older", "generation"};
const Chunks new_chunks = {"one", "", "three and more", "four"};

/// The generations 1 and 2. Tests damage generation 2.
class TwoGenerations {
 public:
  TwoGenerations() {
    REQUIRE(write_snapshot(directory.path, old_chunks) == std::nullopt);
    REQUIRE(write_snapshot(directory.path, new_chunks) == std::nullopt);
    content = content_of(newest);
  }

  /// Returns why generation 2 is refused when it has this content. Fails the test if generation 1 is not used instead.
  std::string refusal_of(const std::string& damaged) const {
    std::filesystem::remove(newest + ".damaged");  // of the last call
    put_file(newest, damaged);
    Collected sink;
    const SnapshotReading reading = read_snapshot(directory.path, sink);
    REQUIRE(reading.generation == 1);
    REQUIRE(sink.chunks == old_chunks);
    REQUIRE(sink.begun == 1);  // no data of the damaged generation was delivered
    REQUIRE(reading.refused.size() == 1);
    REQUIRE(directory.names() == Names{"snapshot-000000000001", "snapshot-000000000002.damaged"});
    REQUIRE(content_of(newest + ".damaged") == damaged);
    REQUIRE_THAT(reading.refused[0], Contains(newest + ": ") && Contains("it is kept as " + newest + ".damaged"));
    return reading.refused[0];
  }

  TemporaryDirectory directory;
  std::string newest = directory / "snapshot-000000000002";
  std::string content;
};

/// A file with this header and these frames, and a trailer that matches them.
std::string file_of(const std::string& header, const std::string& frames, std::uint64_t count) {
  std::string file = header + frames + encode_trailer(count);
  RunningChecksum sum;
  sum.add(file);
  return file + encode_number(sum.value());
}

}  // namespace

TEST_CASE("every flipped bit is detected") {
  const TwoGenerations two;
  for (std::size_t at = 0; at < two.content.size(); ++at) {
    for (int bit = 0; bit < 8; ++bit) {
      INFO("byte " << at << ", bit " << bit);
      std::string damaged = two.content;
      damaged[at] = static_cast<char>(damaged[at] ^ (1 << bit));
      two.refusal_of(damaged);
    }
  }
}

TEST_CASE("a file that was cut is refused, whatever its length") {
  const TwoGenerations two;
  for (std::size_t length = 0; length < two.content.size(); ++length) {
    INFO("length " << length);
    two.refusal_of(two.content.substr(0, length));
  }
}

TEST_CASE("every lost and every added byte is detected") {
  const TwoGenerations two;
  for (std::size_t at = 0; at <= two.content.size(); ++at) {
    INFO("byte " << at);
    if (at < two.content.size()) two.refusal_of(std::string(two.content).erase(at, 1));
    two.refusal_of(std::string(two.content).insert(at, 1, '\0'));
  }
}

TEST_CASE("zeros in place of the end are detected; a crash can leave them") {
  const TwoGenerations two;
  for (std::size_t from = 0; from + 1 < two.content.size(); ++from) {
    INFO("from " << from);
    two.refusal_of(two.content.substr(0, from) + std::string(two.content.size() - from, '\0'));
  }
}

TEST_CASE("appended bytes are detected") {
  const TwoGenerations two;
  two.refusal_of(two.content + "garbage");
  two.refusal_of(two.content + two.content);
  two.refusal_of(two.content + two.content.substr(two.content.size() - snapshot_trailer_size));
}

TEST_CASE("chunks in a wrong order are detected") {
  const TwoGenerations two;
  const std::string first = encode_frame("1st", 0) + "1st";
  const std::string second = encode_frame("2nd", 1) + "2nd";
  put_file(two.newest, file_of(encode_header(), first + second, 2));
  CHECK(chunks_in(two.directory.path) == Chunks{"1st", "2nd"});
  CHECK_THAT(two.refusal_of(file_of(encode_header(), second + first, 2)), Contains("its chunk 0 has a wrong checksum"));
  CHECK_THAT(two.refusal_of(file_of(encode_header(), first, 2)), Contains("or belongs to another snapshot"));
}

TEST_CASE("an impossible length is detected before memory is allocated for it") {
  const TwoGenerations two;
  const auto with_length = [](std::uint32_t length) {
    return encode_number(length).substr(0, 4) + std::string(8, 'x') + "payload";
  };
  for (const std::uint32_t length : {8U, 32U, 4'194'304U, 4'194'305U, 0x7fffffffU, 0xffffffffU}) {
    const std::string file = file_of(encode_header(), with_length(length), 1);
    CHECK_THAT(two.refusal_of(file), Contains("the length of its chunk 0 is impossible"));
  }
  const std::string cut_frame = file_of(encode_header(), "half frame", 1);
  CHECK_THAT(two.refusal_of(cut_frame), Contains("at the end of its chunks"));
}

TEST_CASE("the error for a file of another program or format says so") {
  const TwoGenerations two;
  std::string header = encode_header().substr(0, 16);
  header[8] = 7;
  header += encode_number(checksum(header));
  CHECK_THAT(two.refusal_of(file_of(header, "", 0)), Contains("has format 7, this program reads 1"));
  CHECK_THAT(two.refusal_of("<?xml version=\"1.0\"?> that is longer than a header and a trailer"),
             Contains("is not a snapshot of muster"));
}

TEST_CASE("a chunk that the sink refuses discards the generation, and the sink starts over") {
  const TemporaryDirectory directory;
  REQUIRE(write_snapshot(directory.path, old_chunks) == std::nullopt);
  REQUIRE(write_snapshot(directory.path, {"sense", "nonsense", "sense"}) == std::nullopt);
  Collected sink;
  const SnapshotReading reading = read_snapshot(directory.path, sink);
  CHECK(reading.generation == 1);
  CHECK(sink.chunks == old_chunks);
  CHECK(sink.begun == 2);
  REQUIRE(reading.refused.size() == 1);
  CHECK_THAT(reading.refused[0], Contains("is complete, but its chunk 1 makes no sense"));
}

TEST_CASE("a generation that the sink finds incomplete is refused") {
  const TemporaryDirectory directory;
  REQUIRE(write_snapshot(directory.path, {"all", "end"}) == std::nullopt);
  REQUIRE(write_snapshot(directory.path, {}) == std::nullopt);
  Collected sink;
  sink.last = "end";
  const SnapshotReading reading = read_snapshot(directory.path, sink);
  CHECK(reading.generation == 1);
  CHECK(sink.chunks == Chunks{"all", "end"});
  CHECK_THAT(reading.refused.at(0), Contains("is undamaged, but some of its content is missing"));
}

TEST_CASE("if both generations are damaged, none is used, and both are reported and kept") {
  const TwoGenerations two;
  put_file(two.newest, two.content.substr(1));
  put_file(two.directory / "snapshot-000000000001", "");
  Collected sink;
  const SnapshotReading reading = read_snapshot(two.directory.path, sink);
  CHECK(reading.generation == std::nullopt);
  CHECK(sink.begun == 0);
  REQUIRE(reading.refused.size() == 2);
  CHECK_THAT(reading.refused[0], Contains("snapshot-000000000002: is not a snapshot"));
  CHECK_THAT(reading.refused[1], Contains("snapshot-000000000001: is cut off; it is kept as"));
  CHECK(two.directory.names() == Names{"snapshot-000000000001.damaged", "snapshot-000000000002.damaged"});

  CHECK(write_snapshot(two.directory.path, {"new"}) == std::nullopt);
  CHECK(two.directory.names() ==
        Names{"snapshot-000000000001.damaged", "snapshot-000000000002.damaged", "snapshot-000000000003"});
}

TEST_CASE("a file that cannot be read stays, and no older one takes its place") {
  const TwoGenerations two;
  const std::string call = GENERATE("open", "read");
  const int error = GENERATE(EACCES, EMFILE, ENFILE, ENOMEM, EIO, ESTALE);
  Collected sink;
  SnapshotReading reading;
  {
    Faults faults;
    faults.fail_from(call, 1, error);
    reading = read_snapshot(two.directory.path, sink);
  }
  CHECK_FALSE(reading.generation);
  CHECK_THAT(reading.inaccessible.value_or(""), Contains(failure(two.newest, "read", error)) && Contains("`mv "));
  CHECK(two.directory.names() == Names{"snapshot-000000000001", "snapshot-000000000002"});
  CHECK(chunks_in(two.directory.path) == new_chunks);
}

TEST_CASE("a snapshot that was set aside as unreadable outlasts all later ones") {
  const TwoGenerations two;
  std::filesystem::rename(two.newest, two.newest + ".unreadable");
  CHECK(chunks_in(two.directory.path) == old_chunks);
  for (int count = 0; count < 3; ++count) REQUIRE_FALSE(SnapshotWriter(two.directory.path).commit());
  CHECK(two.directory.names() ==
        Names{"snapshot-000000000002.unreadable", "snapshot-000000000004", "snapshot-000000000005"});
}

TEST_CASE("if the disk fails while chunks are delivered, the sink starts over") {
  const TemporaryDirectory directory;
  REQUIRE(write_snapshot(directory.path, old_chunks) == std::nullopt);
  REQUIRE(write_snapshot(directory.path, {"small", std::string(200'000, 'x')}) == std::nullopt);
  Collected sink;
  int reads = 0;
  {
    Faults faults;
    read_snapshot(directory.path, sink);
    reads = faults.count("read");
  }
  SnapshotReading reading;
  {
    Faults faults;
    faults.fail("read", reads - 1, EIO);
    sink.begun = 0;
    reading = read_snapshot(directory.path, sink);
  }
  CHECK(sink.begun == 2);
  CHECK(sink.chunks == chunks_in(directory.path));
  CHECK(reading.generation == 2);
}

TEST_CASE("a damaged file that cannot be renamed is reported and skipped") {
  const TwoGenerations two;
  put_file(two.newest, "x");
  Collected sink;
  SnapshotReading reading;
  {
    Faults faults;
    faults.fail("rename", 1, EROFS);
    reading = read_snapshot(two.directory.path, sink);
  }
  CHECK(sink.chunks == old_chunks);
  CHECK_THAT(reading.refused.at(0), Contains("it: cannot be renamed: Read-only file system"));
}
