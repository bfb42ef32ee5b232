#include "muster/cache_guard.hpp"

#include <utility>

#include "client/cpp/src/balance/consistent_hash.hpp"
#include "client/cpp/src/balance/ownership.hpp"

namespace muster {
namespace {

/// Keys with the same number share the time of their last write.
constexpr std::uint32_t last_writes = 1U << 16U;

/// A node that is cut off from the others notices it after five seconds. Until then it confirms old lists.
constexpr std::chrono::seconds node_delay(5);

/// How long a list counts. Even if a poll fails, the next one comes in time.
constexpr std::chrono::milliseconds trust(std::chrono::milliseconds poll) {
  return 5 * poll / 2;
}

Time or_now(Time time) noexcept {
  return time == Time() ? std::chrono::steady_clock::now() : time;
}

}  // namespace

// No instance uses a list that lacks a change for longer than `trust + node_delay`. client/cpp/README.md says why
// the handover takes twice as long.
CacheGuard::CacheGuard(std::string id, std::chrono::milliseconds poll)
    : handover_(2 * (trust(poll) + node_delay)),
      ownership_(std::make_shared<detail::Ownership>(std::move(id), trust(poll))),
      last_writes_(new std::atomic<std::int64_t>[last_writes]()) {}

CacheGuard::~CacheGuard() = default;

void CacheGuard::update(const std::vector<Endpoint>& endpoints, Time sent, Time now) {
  auto next = std::make_shared<detail::Ownership>(*ownership());
  next->update(endpoints, sent, or_now(now));
  std::shared_ptr<const detail::Ownership> before = std::move(next);  // its memory is freed after the lock
  const std::lock_guard lock(mutex_);
  std::swap(ownership_, before);
}

std::shared_ptr<const detail::Ownership> CacheGuard::ownership() const noexcept {
  const std::lock_guard lock(mutex_);
  return ownership_;
}

bool CacheGuard::may_use(std::string_view key, Time read_at, Time now) const noexcept {
  const std::uint32_t slot = detail::slot_of(key);
  return read_at.time_since_epoch().count() > last_write(slot).load() && alone_since(read_at, slot, or_now(now));
}

bool CacheGuard::alone_since(Time moment, std::uint32_t slot, Time now) const noexcept {
  const Time since = ownership()->since(slot, now);
  return since != detail::Ownership::never && moment > since + handover_;
}

std::atomic<std::int64_t>& CacheGuard::last_write(std::uint32_t slot) const noexcept {
  return last_writes_[slot % last_writes];
}

CacheGuard::Write CacheGuard::begin_write(std::string_view key, Time now) noexcept {
  return Write(*this, detail::slot_of(key), or_now(now));
}

CacheGuard::Write::Write(CacheGuard& guard, std::uint32_t slot, Time began) noexcept
    : guard_(&guard), slot_(slot), began_(began), allowed_(guard.alone_since(began, slot, began)) {}

bool CacheGuard::Write::end(Time now) noexcept {
  if (guard_ == nullptr) return false;
  now = or_now(now);
  const std::int64_t ended = now.time_since_epoch().count();
  std::atomic<std::int64_t>& last = guard_->last_write(slot_);
  for (std::int64_t known = last.load(); known < ended && !last.compare_exchange_weak(known, ended);) {
  }
  return std::exchange(guard_, nullptr)->alone_since(began_, slot_, now);
}

}  // namespace muster
