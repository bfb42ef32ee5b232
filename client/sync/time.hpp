#pragma once

#include <chrono>

namespace muster::sync {

using Time = std::chrono::steady_clock::time_point;

}  // namespace muster::sync
