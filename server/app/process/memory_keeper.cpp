#include "server/app/process/memory_keeper.hpp"

#include <malloc.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace muster::app {
namespace {

constexpr std::chrono::seconds period{10};
/// The fewest removed records whose memory is returned: they use a few megabytes. Less is not worth the work, and will
/// be reused.
constexpr std::size_t records_min = 5'000;

}  // namespace

bool RecordPeak::fell_to(std::size_t count) {
  peak_ = std::max(peak_, count);
  const std::size_t gone = peak_ - count;
  if (gone < records_min || gone < peak_ / 4) return false;
  peak_ = count;
  return true;
}

MemoryKeeper::MemoryKeeper(boost::asio::io_context& loop, std::function<core::Gauges()> gauges,
                           std::function<bool()> drop_caches)
    : gauges_(std::move(gauges)), drop_caches_(std::move(drop_caches)), timer_(loop) {
  wait();
}

MemoryKeeper::~MemoryKeeper() {
  if (trimming_.joinable()) trimming_.join();
}

void MemoryKeeper::wait() {
  timer_.expires_after(period);
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (error) return;
    check();
    wait();
  });
}

void MemoryKeeper::check() {
  const core::Gauges now = gauges_();
  const bool live = live_.fell_to(now.instances);
  const bool dead = dead_.fell_to(now.tombstones);
  const bool caches = drop_caches_();
  if (!live && !dead && !caches) return;
  if (trimming_.joinable()) trimming_.join();  // started at least ten seconds ago
  // This needs about 100 ms per gigabyte. Meanwhile the loop blocks only if it needs memory that its thread has not
  // cached.
  trimming_ = std::thread([] { ::malloc_trim(0); });
}

}  // namespace muster::app
