#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

// The parts of which a node's history and the CLI make their sentences.
namespace muster::v1 {

/// Leaves out empty parts.
inline std::string joined(const std::vector<std::string>& parts, std::string_view separator = ", ") {
  std::string out;
  for (const std::string& part : parts)
    if (!part.empty()) out.append(out.empty() ? "" : separator).append(part);
  return out;
}

/// `1 instance`, `2 instances`.
inline std::string counted(std::int64_t count, const std::string& noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

/// Returns the two largest units: `45s`, `3m20s`, `2h`, `5d3h`. Less than a second is `0s`.
inline std::string duration_text(std::chrono::milliseconds duration) {
  constexpr std::array<std::pair<char, std::int64_t>, 4> units{{{'d', 86'400}, {'h', 3'600}, {'m', 60}, {'s', 1}}};
  std::int64_t rest = duration.count() / 1'000;
  std::string out;
  for (const auto& [name, seconds] : units) {
    const bool is_second_unit = !out.empty();
    if (rest >= seconds) out += std::to_string(rest / seconds) + name;
    if (is_second_unit) break;
    rest %= seconds;
  }
  return out.empty() ? "0s" : out;
}

}  // namespace muster::v1
