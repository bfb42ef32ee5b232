#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

// The parts of which the sentences of the history are made.
namespace muster::app::history {

/// Leaves out empty parts.
std::string joined(const std::vector<std::string>& parts, std::string_view separator = ", ");
/// `1 instance`, `2 instances`.
std::string counted(std::int64_t count, const std::string& noun);
/// Returns the two largest units: `45s`, `3m20s`, `2h`, `5d3h`. Less than a second is `0s`.
std::string duration_text(std::chrono::milliseconds duration);

}  // namespace muster::app::history
