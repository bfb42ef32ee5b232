#include "server/api/v1/watch_cursor.hpp"

#include <xxhash.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <utility>
#include <vector>

#include "proto/model/hex.hpp"

// A cursor is `1.KNOWN.CHECK`. KNOWN has `NODE-BOOT-CLOCK_` for each origin. All numbers are hexadecimal.
// With Position::knows_more, KNOWN begins with `m`.
namespace muster::api::v1 {
namespace {

constexpr std::string_view format = "1.";
constexpr char knows_more_mark = 'm';
constexpr std::size_t entries_max = 128;     // about 4 KiB
constexpr std::size_t entry_bytes_max = 51;  // three numbers, each with its separator
constexpr std::size_t check_digits = 8;

void append_number(std::string& out, std::uint64_t number, char end) {
  char text[17];
  char* const last = std::to_chars(text, text + sizeof text - 1, number, 16).ptr;
  *last = end;
  out.append(text, static_cast<std::size_t>(last + 1 - text));
}

std::string check_of(std::string_view text) {
  std::string digits;
  model::append_hex(digits, XXH3_64bits(text.data(), text.size()) & 0xffffffff, check_digits);
  return digits;
}

/// Reads a number that ends with `end`, and removes both from the text.
std::optional<std::uint64_t> read_number(std::string_view& text, char end) {
  std::uint64_t number = 0;
  const auto [rest, error] = std::from_chars(text.data(), text.data() + text.size(), number, 16);
  const auto length = static_cast<std::size_t>(rest - text.data());
  if (error != std::errc{} || length == text.size() || *rest != end) return std::nullopt;
  text.remove_prefix(length + 1);
  return number;
}

}  // namespace

std::string write_cursor(const model::VersionVector& known, bool knows_more) {
  std::vector<std::pair<model::Origin, std::uint64_t>> entries(known.clocks().begin(), known.clocks().end());
  if (entries.size() > entries_max) {
    const auto last = entries.begin() + entries_max;
    std::nth_element(entries.begin(), last, entries.end(),
                     [](const auto& a, const auto& b) { return a.second > b.second; });
    entries.erase(last, entries.end());
  }
  std::string out(format);
  out.reserve((entries.size() + 1) * entry_bytes_max);
  if (knows_more) out += knows_more_mark;
  for (const auto& [origin, clock] : entries) {
    append_number(out, origin.node, '-');
    append_number(out, origin.boot, '-');
    append_number(out, clock, '_');
  }
  out += '.' + check_of(out);
  return out;
}

std::optional<core::Position> read_cursor(std::string_view text) {
  if (text.size() < format.size() + 1 + check_digits || !text.starts_with(format)) return std::nullopt;
  const std::size_t end = text.size() - check_digits - 1;
  if (text[end] != '.' || check_of(text.substr(0, end)) != text.substr(end + 1)) return std::nullopt;
  text = text.substr(format.size(), end - format.size());
  core::Position out;
  out.knows_more = text.starts_with(knows_more_mark);
  if (out.knows_more) text.remove_prefix(1);
  while (!text.empty()) {
    const auto node = read_number(text, '-');
    const auto boot = node ? read_number(text, '-') : std::nullopt;
    const auto clock = boot ? read_number(text, '_') : std::nullopt;
    if (!clock) return std::nullopt;
    out.known.raise({*node, *boot}, *clock);
  }
  return out;
}

}  // namespace muster::api::v1
