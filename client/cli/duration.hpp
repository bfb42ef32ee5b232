#pragma once

#include <chrono>
#include <optional>
#include <string_view>

#include "proto/v1/wording.hpp"

namespace muster::cli {

using v1::duration_text;

/// Reads `500ms`, `90s`, `1.5h`, `1h30m` or `2d`, up to ten years. Only 0 needs no unit: `--for 30` could mean
/// anything.
std::optional<std::chrono::milliseconds> parse_duration(std::string_view text);

}  // namespace muster::cli
