#include "server/api/access/rate_limiter.hpp"

#include <algorithm>

namespace muster::api {

bool RateLimiter::allow(std::string_view key, unsigned count, std::chrono::nanoseconds period, core::Monotonic now) {
  if (now >= next_sweep_) {
    next_sweep_ = now + std::chrono::seconds(1);
    std::erase_if(full_at_, [&](const auto& item) { return item.second <= now; });
  }
  auto place = full_at_.find(key);
  if (place == full_at_.end()) place = full_at_.emplace(size() < keys_max ? key : "", now).first;
  const auto full_at = std::max<std::chrono::nanoseconds>(place->second, now) + period / count;
  if (full_at > now + period) return false;
  place->second = full_at;
  return true;
}

}  // namespace muster::api
