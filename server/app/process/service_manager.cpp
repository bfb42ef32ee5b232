#include "server/app/process/service_manager.hpp"

#include <pthread.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string_view>
#include <utility>

#include <boost/asio/post.hpp>

#include "config/value.hpp"
#include "proto/model/number.hpp"

namespace muster::app {
namespace {

/// How often a start is looked at, and a message that could not be sent is tried again.
constexpr std::chrono::milliseconds notify_period{250};
/// How long a start may stand still, once the manager's own timeout has passed.
constexpr std::chrono::seconds start_extension{30};
/// An endless loop looks like progress, so the extensions end.
constexpr std::chrono::hours longest_start{1};
/// The loop can stand still for all but one of these parts of the watchdog's time.
constexpr int signs_per_watchdog = 10;
/// Added to the time for stopping, so that the node's own deadline comes first.
constexpr std::chrono::seconds stop_margin{5};

std::string_view manager_variable(const char* name) {
  const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): the daemon never changes its environment
  return value != nullptr ? value : "";
}

std::optional<std::chrono::microseconds> watchdog_of_this_process(Log& log) {
  const std::string_view text = manager_variable("WATCHDOG_USEC"), process = manager_variable("WATCHDOG_PID");
  if (text.empty()) return std::nullopt;
  if (!process.empty() && process != std::to_string(::getpid())) {
    log->warn("the service manager's watchdog is for process {}, not for this one; a script must start musterd by exec",
              config::quoted(process));
    return std::nullopt;
  }
  if (const auto count = model::parse_number<std::int64_t>(text); count && *count > 0)
    return std::chrono::microseconds(*count);
  log->warn("WATCHDOG_USEC is ignored: {} is not a positive number of microseconds", config::quoted(text));
  return std::nullopt;
}

std::chrono::microseconds time_between_signs(std::chrono::microseconds watchdog) {
  return std::clamp<std::chrono::microseconds>(watchdog / signs_per_watchdog, std::chrono::milliseconds(1),
                                               std::chrono::minutes(1));
}

std::string timeout_extension(std::chrono::microseconds span) {
  return "EXTEND_TIMEOUT_USEC=" + std::to_string(span.count());
}

}  // namespace

ServiceManager::ServiceManager(Log& log)
    : socket_(manager_variable("NOTIFY_SOCKET"), log),
      watchdog_(socket_.is_open() ? watchdog_of_this_process(log) : std::nullopt) {
  if (!socket_.is_open()) return;
  ::pthread_getcpuclockid(::pthread_self(), &starter_clock_);
  thread_ = std::thread([this] { run(); });
}

ServiceManager::~ServiceManager() {
  {
    const std::lock_guard lock(mutex_);
    finished_ = true;
  }
  changed_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void ServiceManager::serve(boost::asio::io_context& loop) {
  const std::lock_guard lock(mutex_);
  phase_ = Phase::serving;
  loop_ = &loop;
  changed_.notify_one();
}

void ServiceManager::stop(std::chrono::milliseconds time_needed) {
  const std::lock_guard lock(mutex_);
  if (phase_ != Phase::serving) return;
  phase_ = Phase::stopping;
  loop_ = nullptr;
  time_to_stop_ = time_needed;
  changed_.notify_one();
}

void ServiceManager::run() {
  std::unique_lock lock(mutex_);
  Phase announced = Phase::starting;
  for (;;) {
    const Phase phase = phase_;
    if (phase != announced) {
      if (socket_.send(announcement())) announced = phase;
    } else if (const std::string sign = sign_of_life(); !sign.empty()) {
      socket_.send(sign);
    }
    if (finished_) return;
    const bool feeds_watchdog = watchdog_ && phase != Phase::starting && phase == announced;
    const std::chrono::microseconds pause = feeds_watchdog ? time_between_signs(*watchdog_) : notify_period;
    changed_.wait_for(lock, pause, [&] { return finished_ || phase_ != phase; });
  }
}

std::string ServiceManager::announcement() const {
  return phase_ == Phase::serving ? "READY=1" : "STOPPING=1\n" + timeout_extension(time_to_stop_ + stop_margin);
}

/// Empty if there is nothing to tell.
std::string ServiceManager::sign_of_life() {
  if (phase_ == Phase::starting) return start_has_advanced() ? timeout_extension(start_extension) : "";
  return watchdog_ && (phase_ == Phase::stopping || loop_has_answered()) ? "WATCHDOG=1" : "";
}

/// Even a thread that mostly waits for a slow disk uses a little processor time for each block.
bool ServiceManager::start_has_advanced() {
  timespec used{};
  if (::clock_gettime(starter_clock_, &used) != 0) return false;
  const std::chrono::nanoseconds now = std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
  return std::exchange(starter_time_, now) != now && std::chrono::steady_clock::now() - began_ < longest_start;
}

/// If it has, it is asked again. Unlike a timer, a posted call does not queue behind all sockets that have data.
bool ServiceManager::loop_has_answered() {
  if (!loop_answered_.exchange(false)) return false;
  boost::asio::post(*loop_, [this] { loop_answered_ = true; });
  return true;
}

}  // namespace muster::app
