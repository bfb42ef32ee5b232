#include "server/app/cluster/flush_waits.hpp"

#include <algorithm>
#include <utility>

namespace muster::app {

void FlushWaits::note_flushed(const model::Origin& origin, std::uint64_t flushed) {
  const auto place = links_.find(origin);
  if (place == links_.end()) return;
  Link& link = place->second;
  link.slow = false;
  std::uint64_t write = 0;
  while (!link.unflushed.empty() && link.unflushed.front().number <= flushed) {
    write = link.unflushed.front().write;
    link.unflushed.pop_front();
  }
  if (write) release(write);
}

void FlushWaits::wait(std::function<void()> done) {
  if (!has_writable_peer()) {
    if (!links_.empty()) ++writes_unflushed_;
    return done();
  }
  waiting_.push_back({writes_, std::chrono::steady_clock::now() + flush_patience, std::move(done)});
  await_deadline();
}

bool FlushWaits::has_writable_peer() const {
  return std::any_of(links_.begin(), links_.end(), [](const auto& item) { return !item.second.slow; });
}

void FlushWaits::await_deadline() {
  if (deadline_set_ || waiting_.empty()) return;
  deadline_set_ = true;
  deadline_.expires_at(waiting_.front().until);
  deadline_.async_wait([this](const boost::system::error_code& error) {
    if (error) return;
    deadline_set_ = false;
    const auto now = std::chrono::steady_clock::now();
    while (!waiting_.empty() && waiting_.front().until <= now) {
      for (auto& [origin, link] : links_) link.slow = link.slow || !link.unflushed.empty();
      ++writes_unflushed_;
      const auto done = std::move(waiting_.front().done);
      waiting_.pop_front();
      done();
    }
    await_deadline();
  });
}

/// Completes the requests that waited for this write or an earlier one.
void FlushWaits::release(std::uint64_t write) {
  while (!waiting_.empty() && waiting_.front().write <= write) {
    const auto done = std::move(waiting_.front().done);
    waiting_.pop_front();
    done();
  }
}

}  // namespace muster::app
