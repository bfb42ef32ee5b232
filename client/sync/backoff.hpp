#pragma once

#include <algorithm>
#include <chrono>

namespace muster::sync {

/// The pauses between attempts that fail: from 100 ms, doubling up to 5 s.
class Backoff {
 public:
  std::chrono::milliseconds next() {
    pause_ = std::clamp(pause_ * 2, std::chrono::milliseconds(100), std::chrono::milliseconds(5000));
    return pause_;
  }
  void reset() { pause_ = {}; }

 private:
  std::chrono::milliseconds pause_{0};
};

}  // namespace muster::sync
