// Goal: the file of events keeps a week, stays within its size, and outlasts its own loss.
// Method: write blocks of ten events at chosen times, and read their spans.
#include <catch2/catch.hpp>

#include "server/store/event_file.hpp"
#include "tests/unit/store/store_support.hpp"

namespace muster::store {
namespace {

constexpr core::WallMs event_day_ms = 86'400'000;
using Lasts = std::vector<std::uint64_t>;

void write_ten_events(EventFile& file, std::uint64_t last, core::WallMs at_ms, std::size_t bytes = 100) {
  const auto block = std::make_shared<EventBlock>(EventBlock{{last - 9, last, at_ms, at_ms}, std::string(bytes, 'x')});
  REQUIRE_FALSE(file.write({block}, {last, at_ms}, std::make_shared<EventContext>()));
}

Lasts lasts_in(EventFile& file, const EventFile::Range& range = {}) {
  Lasts out;
  REQUIRE_FALSE(
      file.read(range, [&](const EventSpan& span, std::string_view) { return out.emplace_back(span.last) != 0; }));
  return out;
}

}  // namespace

TEST_CASE("event file: blocks stay for a week, and are found by number and time") {
  const testing::TemporaryDirectory directory;
  EventFile file(directory.path, 1 << 20, 0);
  for (unsigned day = 1; day <= 10; ++day) write_ten_events(file, std::uint64_t{day} * 10, day * event_day_ms);
  CHECK(lasts_in(file) == Lasts{30, 40, 50, 60, 70, 80, 90, 100});
  CHECK(file.reach().first == 21);
  CHECK(file.reach().since_ms == 2 * event_day_ms);
  CHECK(lasts_in(file, {.first = 40, .last = 51}) == Lasts{40, 50, 60});
  CHECK(lasts_in(file, {.first = 41, .last = 65, .backwards = true}) == Lasts{70, 60, 50});
  CHECK(lasts_in(file, {.since_ms = 9 * event_day_ms}) == Lasts{90, 100});
}

TEST_CASE("event file: the oldest blocks make room, also after the limit was lowered") {
  const testing::TemporaryDirectory directory;
  std::uint64_t last = 0;
  for (const std::uint64_t limit : {4U << 20, 1U << 20}) {
    EventFile file(directory.path, limit, 0);
    std::optional<EventFile::Found> found;
    REQUIRE_FALSE(file.load(found));
    CHECK(found.value_or(EventFile::Found{}).mark.last == last);
    for (std::uint64_t bytes = 0; bytes < limit * 3 / 2; bytes += 100'000)
      write_ten_events(file, last += 10, 1, 100'000);
    CHECK(std::filesystem::file_size(directory / "events.db") <= limit);
    CHECK(lasts_in(file).size() * 100'000 > limit * 3 / 4);
    CHECK(lasts_in(file).back() == last);
    CHECK(lasts_in(file).front() == file.reach().first + 9);
  }
}

TEST_CASE("event file: one that must shrink keeps what fits, however its blocks fill the pages") {
  const testing::TemporaryDirectory directory;
  const std::size_t bytes = GENERATE(110U, 2100U);
  EventBlocks blocks;
  for (std::uint64_t number = 1; number * bytes < 2 << 20; ++number)
    blocks.push_back(std::make_shared<EventBlock>(EventBlock{{number, number, 1, 1}, std::string(bytes, 'x')}));
  REQUIRE_FALSE(
      EventFile(directory.path, 8 << 20, 0).write(blocks, {blocks.size(), 1}, std::make_shared<EventContext>()));
  constexpr std::uint64_t limit = 512 << 10;
  EventFile file(directory.path, limit, 0);
  std::optional<EventFile::Found> found;
  REQUIRE_FALSE(file.load(found));
  write_ten_events(file, blocks.size() + 10, 1);
  CHECK(std::filesystem::file_size(directory / "events.db") <= limit);
  CHECK(std::filesystem::file_size(directory / "events.db") > limit * 3 / 4);
}

TEST_CASE("event file: one that is deleted while it is open is begun anew") {
  const testing::TemporaryDirectory directory;
  EventFile file(directory.path, 1 << 20, 0);
  write_ten_events(file, 10, 5);
  REQUIRE(std::filesystem::remove(directory / GENERATE("events.db", "events.db-wal")));
  write_ten_events(file, 20, 6);
  CHECK(lasts_in(file) == Lasts{20});
  CHECK(file.reach().first == 11);
  CHECK(file.reach().since_ms == 5);
}

}  // namespace muster::store
