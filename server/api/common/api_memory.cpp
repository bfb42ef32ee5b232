#include "server/api/common/api_memory.hpp"

#include <functional>

namespace muster::api {

std::size_t ApiMemory::cache_bytes() const {
  std::size_t sum = 0;
  for (const Cache* cache : caches_) sum += cache->bytes();
  return sum;
}

void ApiMemory::fit_caches(std::size_t instances) {
  const std::size_t room =
      std::min(std::clamp(instances * cache_bytes_per_instance, cache_bytes_min, cache_bytes_max), shares.cache_bytes);
  if (cache_bytes() <= room) return;
  std::ranges::sort(caches_, std::greater(), &Cache::bytes);
  for (Cache* cache : caches_) {
    const std::size_t of_others = cache_bytes() - cache->bytes();
    cache->shrink_to(std::max(room - std::min(room, of_others), room / caches_.size()));
  }
}

}  // namespace muster::api
