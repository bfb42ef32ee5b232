#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/balancer.hpp"

namespace muster {

namespace detail {
class Ownership;
}

/// For instances that keep values in memory, and are called with `Policy::consistent_hash`. Such an instance gets all
/// calls for its keys, until the list changes and a key moves. Then callers with the old list still ask the old owner,
/// which would answer with an old value after a write at the new one.
///
/// The guard says when an instance may use a value that it has in memory, and when it may write: only if it has owned
/// the key for the *handover*, which is five times `poll` and 10 seconds. Until then it reads from the database, and
/// refuses writes. docs/caching.md explains this and its limits; client/cpp/examples/cached_orders.hpp is an example.
///
/// Thread-safe. Uses 512 KiB, and allocates nothing for a key.
class CacheGuard {
 public:
  /// `id`: of the instance itself. `poll`: the time between two lists. All instances of a service need the same.
  explicit CacheGuard(std::string id, std::chrono::milliseconds poll = std::chrono::seconds(5));
  ~CacheGuard();

  /// Whether the instance may answer with a value that it has in memory. `read_at`: when it began to read the value
  /// from the database. If not, read it from there again.
  bool may_use(std::string_view key, Time read_at, Time now = {}) const noexcept;

  /// A write of one key. Values that were read before its end are not used any more, even if it fails.
  class [[nodiscard]] Write {
   public:
    Write(Write&& other) noexcept
        : guard_(std::exchange(other.guard_, nullptr)),
          slot_(other.slot_),
          began_(other.began_),
          allowed_(other.allowed_) {}
    ~Write() {
      if (guard_ != nullptr) (void)end();
    }

    /// Whether the instance may write. If not, refuse the request, so that the caller repeats it later.
    explicit operator bool() const noexcept { return allowed_; }

    /// Call it when the database has the new value. Returns whether the write is complete. If not, the key has moved
    /// meanwhile: let the caller repeat the request.
    [[nodiscard]] bool end(Time now = {}) noexcept;

   private:
    friend class CacheGuard;
    Write(CacheGuard& guard, std::uint32_t slot, Time began) noexcept;

    CacheGuard* guard_;
    std::uint32_t slot_;
    Time began_;
    bool allowed_;
  };

  /// Call it before each write to the database.
  Write begin_write(std::string_view key, Time now = {}) noexcept;

  /// Sets the list. `sent`: when the request for it was sent. The client does this for the guards of
  /// `Service::cache_guard`.
  void update(const std::vector<Endpoint>& endpoints, Time sent, Time now = {});

 private:
  std::shared_ptr<const detail::Ownership> ownership() const noexcept;
  /// Whether this instance has been the only one that uses the slot, from a moment until now.
  bool alone_since(Time moment, std::uint32_t slot, Time now) const noexcept;
  std::atomic<std::int64_t>& last_write(std::uint32_t slot) const noexcept;

  const std::chrono::milliseconds handover_;
  mutable std::mutex mutex_;  // guards the pointer
  std::shared_ptr<const detail::Ownership> ownership_;
  std::unique_ptr<std::atomic<std::int64_t>[]> last_writes_;
};

}  // namespace muster
