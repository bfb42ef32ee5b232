#include "server/api/eureka/readers/reader_record.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <utility>

#include "proto/model/hex.hpp"
#include "server/core/base/guesses.hpp"

namespace muster::api::eureka {
namespace {

/// The value consists of these numbers, in hexadecimal and with dots between them.
constexpr std::string_view cookie_prefix = "muster-delta=";
using CookieNumbers = std::array<std::uint64_t, 10>;
/// Larger numbers would overflow as microseconds.
constexpr std::uint64_t cookie_number_max = std::uint64_t{1} << 48;

/// One missed read makes two intervals uneven, which must not count as a second reader.
constexpr int irregularity_step = 4, irregularity_of_one_reader_max = 2 * irregularity_step, irregularity_max = 24;

std::optional<CookieNumbers> read_cookie_numbers(std::string_view text) {
  CookieNumbers numbers{};
  for (std::uint64_t& number : numbers) {
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, 16);
    if (error != std::errc() || number > cookie_number_max) return std::nullopt;
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    if (text.starts_with('.')) text.remove_prefix(1);
  }
  return numbers;
}

}  // namespace

bool ReaderRecord::note_interval(core::Monotonic pause, core::Monotonic usual_interval) {
  using std::chrono::milliseconds;
  const core::Monotonic before = std::exchange(interval, std::max<core::Monotonic>(pause, milliseconds(1)));
  if (before == core::Monotonic{0}) return false;
  // No client reads more than twice a second. Readers that have started in turn may also read in turn.
  const core::Monotonic pause_min = saw_two_starts ? usual_interval * 2 / 3 : milliseconds(400);
  const bool is_even = pause >= pause_min && std::chrono::abs(pause - before) <= before / 10 + milliseconds(250);
  irregularity = static_cast<std::uint8_t>(std::clamp(
      irregularity + (is_even && applies(core::Guess::even_reads) ? -1 : irregularity_step), 0, irregularity_max));
  return is_even;
}

bool ReaderRecord::is_shared() const {
  return irregularity > irregularity_of_one_reader_max && applies(core::Guess::uneven_reads);
}

std::string to_cookie(const ReaderRecord& record, std::uint32_t nonce, core::Now now) {
  constexpr std::chrono::milliseconds unit{1};
  const auto wall_ms = [&](core::Monotonic time) {
    return static_cast<std::uint64_t>(std::max<core::WallMs>(now.wall_ms - (now.monotonic - time) / unit, 1));
  };
  const CookieNumbers numbers{wall_ms(record.repaired_at),
                              wall_ms(record.first_read),
                              wall_ms(record.last_read),
                              record.doubted_at ? wall_ms(*record.doubted_at) : 0,
                              static_cast<std::uint64_t>(record.interval / unit),
                              record.node,
                              record.cluster,
                              record.irregularity,
                              record.owes_full_read ? 1U : 0U,
                              nonce};
  std::string cookie(cookie_prefix);
  for (const std::uint64_t number : numbers) {
    model::append_hex(cookie, number);
    cookie.push_back('.');
  }
  cookie.pop_back();
  return cookie;
}

std::optional<ReaderRecord> from_cookies(std::string_view cookies, core::Now now) {
  // Clients send the cookie of an earlier release first, since it has a longer path.
  const std::size_t place = cookies.rfind(cookie_prefix);
  if (place == std::string_view::npos) return std::nullopt;
  const auto numbers = read_cookie_numbers(cookies.substr(place + cookie_prefix.size()));
  if (!numbers) return std::nullopt;
  const auto time = [&](std::uint64_t wall_ms) -> core::Monotonic {
    const core::WallMs age_ms = std::max<core::WallMs>(now.wall_ms - static_cast<core::WallMs>(wall_ms), 0);
    return now.monotonic - std::chrono::milliseconds(age_ms);
  };
  const auto [repaired, first, last, doubted, interval, node, cluster, irregularity, owes, nonce] = *numbers;
  return ReaderRecord{.first_read = time(first),
                      .last_read = time(last),
                      .repaired_at = time(repaired),
                      .interval = std::chrono::milliseconds(interval),
                      .doubted_at = doubted != 0 ? std::optional(time(doubted)) : std::nullopt,
                      .node = static_cast<std::uint32_t>(node),
                      .cluster = static_cast<std::uint32_t>(cluster),
                      .irregularity = static_cast<std::uint8_t>(irregularity),
                      .owes_full_read = owes != 0};
}

}  // namespace muster::api::eureka
