#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace muster::api {

/// What the APIs may keep for their callers, in bytes. A node with a memory limit sets these: see app::MemoryPlan.
struct MemoryShares {
  std::size_t cache_bytes = SIZE_MAX;  ///< for the cached lists of all APIs together
  /// For each table about callers, such as the readers of Eureka's lists. So a flood of one API fills only its own.
  std::size_t table_bytes = SIZE_MAX;
  std::size_t subscription_bytes = SIZE_MAX;  ///< for the names that the clients of one API watch
  bool is_exhausted = false;

  /// How many rows of this size a table may have, if its own limit is `rows_max`.
  std::size_t table_rows(std::size_t rows_max, std::size_t row_bytes) const {
    return std::min(rows_max, table_bytes / row_bytes);
  }
};

/// The part of a node's memory budget that its APIs share. Belongs to the registry loop.
class ApiMemory {
 public:
  class Cache {
   public:
    virtual std::size_t bytes() const = 0;
    /// Forgets what was read least recently, until it has this size or can spare no more.
    virtual void shrink_to(std::size_t bytes_max) = 0;

   protected:
    ~Cache() = default;
  };

  /// The room for the caches grows with the registry, since the APIs have several lists of each instance.
  static constexpr std::size_t cache_bytes_per_instance = 16 << 10, cache_bytes_min = 32 << 20,
                               cache_bytes_max = 1 << 30;

  void add(Cache& cache) { caches_.push_back(&cache); }
  void remove(Cache& cache) { std::erase(caches_, &cache); }
  std::size_t cache_bytes() const;
  /// Whether they fit, however few instances there are.
  bool are_caches_small() const { return cache_bytes() <= std::min(cache_bytes_min, shares.cache_bytes); }
  /// Shrinks the caches until they fit. Each keeps an equal part of the room, so the readers of one API cannot take it
  /// from those of another.
  void fit_caches(std::size_t instances);

  MemoryShares shares;

 private:
  std::vector<Cache*> caches_;
};

}  // namespace muster::api
