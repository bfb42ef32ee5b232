#include "server/app/process/background.hpp"

#include <sys/resource.h>
#include <unistd.h>

#include <exception>
#include <new>
#include <utility>

#include <boost/asio/post.hpp>

namespace muster::app {
namespace {

/// It is added to that of the loop. High enough that the loop comes first on a single core, low enough that encoding
/// continues beside other programs.
constexpr int niceness = 5;

}  // namespace

Background::Background(boost::asio::io_context& loop, Log& log, std::size_t jobs_max)
    : loop_(loop), log_(log), jobs_max_(jobs_max), thread_([this] { work(); }) {}

Background::~Background() {
  stop();
}

bool Background::run(std::function<void()> job, std::function<void()> done) {
  if (jobs() >= jobs_max_) return false;
  jobs_.fetch_add(1, std::memory_order_relaxed);
  {
    const std::lock_guard lock(mutex_);
    waiting_.push_back(Item{std::move(job), std::move(done)});
  }
  changed_.notify_one();
  return true;
}

bool Background::run_on_loop(const std::function<void()>& job) {
  const AllocationGuard guard(has_room_);
  return api::Background::run_on_loop(job);
}

void Background::guard_memory(AllocationGuard::HasRoom has_room, std::function<void()> job_ended) {
  has_room_ = std::move(has_room);
  job_ended_ = std::move(job_ended);
}

void Background::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_one();
  if (thread_.joinable()) thread_.join();
  const std::lock_guard lock(mutex_);
  waiting_.clear();
}

void Background::work() {
  // On Linux this affects the calling thread only. If it fails, all threads have the same priority.
  const auto thread = static_cast<id_t>(::gettid());
  ::setpriority(PRIO_PROCESS, thread, ::getpriority(PRIO_PROCESS, thread) + niceness);
  for (;;) {
    Item item;
    {
      std::unique_lock lock(mutex_);
      changed_.wait(lock, [this] { return stopping_ || !waiting_.empty(); });
      if (stopping_) return;
      item = std::move(waiting_.front());
      waiting_.pop_front();
    }
    execute(std::move(item));
  }
}

void Background::execute(Item item) {
  try {
    const AllocationGuard guard(has_room_);
    item.job();
  } catch (const std::bad_alloc&) {
    if (!std::exchange(lacked_memory_, true))
      log_->warn("a background job, such as a large response, has failed for lack of memory; this is logged once");
  } catch (const std::exception& error) {
    log_->error("background job failed reason=\"{}\"; please report this", error.what());
  }
  item.job = nullptr;  // frees its memory here instead of on the loop
  boost::asio::post(loop_, [this, done = std::move(item.done)] {
    jobs_.fetch_sub(1, std::memory_order_relaxed);
    done();
    if (job_ended_) job_ended_();
  });
}

}  // namespace muster::app
