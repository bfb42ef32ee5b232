#include "client/cpp/src/registry/core.hpp"

#include <pthread.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <csignal>
#include <future>

#include "client/cpp/src/registry/address.hpp"
#include "client/cpp/src/registry/names.hpp"

namespace muster::registry {

namespace {

constexpr std::size_t registrations_max = 64;
constexpr std::size_t services_max = 256;
constexpr std::chrono::milliseconds collect_services(100);
constexpr std::chrono::seconds calls_limit(30);  // as that of Registration::drain

/// Waits for the calls that the program still serves.
Result<void> wait_for_calls(const std::vector<std::shared_ptr<Keeper>>& keepers) {
  const auto end = std::chrono::steady_clock::now() + calls_limit;
  int left = 0;
  for (const auto& keeper : keepers) {
    const auto limit = end - std::chrono::steady_clock::now();
    left += keeper->calls()->wait(std::chrono::duration_cast<std::chrono::milliseconds>(limit));
  }
  if (left == 0) return {};
  return Error(ErrorKind::unavailable, std::to_string(left) + " calls have not ended after 30 s; abandon them");
}

/// Blocks signals, so that the threads that are created meanwhile do not run the signal handlers of the program. The
/// signals of a crash are an exception, since a thread gets its own ones.
class SignalsBlocked {
 public:
  SignalsBlocked() {
    sigset_t blocked;
    sigfillset(&blocked);
    for (const int crash : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGABRT, SIGSYS}) sigdelset(&blocked, crash);
    pthread_sigmask(SIG_SETMASK, &blocked, &before_);
  }
  ~SignalsBlocked() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }
  SignalsBlocked(const SignalsBlocked&) = delete;
  SignalsBlocked& operator=(const SignalsBlocked&) = delete;

 private:
  sigset_t before_;
};

}  // namespace

std::shared_ptr<Core> Core::create(Settings settings) {
  const SignalsBlocked blocked;
  // In a child process, the locks of the parent's threads may be locked for ever.
  return std::shared_ptr<Core>(new Core(std::move(settings)), [](Core* core) {
    if (!core->forked()) delete core;
  });
}

Core::Core(Settings settings)
    : process_(::getpid()),
      engine_(settings, system_environment(settings), http_transport),
      discovery_(std::make_shared<Discovery>(engine_,
                                             [this](const std::string& node) {
                                               if (watcher_) watcher_->responded(node);
                                             })),
      watch_soon_(engine_.loop),
      guard_(engine_.loop.get_executor()) {
  engine_.caller.responded().then([this] { Task::start(discovery_); });
  engine_.caller.set_oldest_list([this] {
    std::optional<Duration> oldest;
    for (const auto& [service, finder] : finders_) {
      if (const auto age = finder->age()) oldest = std::max(*age, oldest.value_or(Duration(0)));
    }
    return oldest;
  });
  thread_ = std::thread([this] { engine_.loop.run(); });
  pthread_setname_np(thread_.native_handle(), "muster");
}

Core::~Core() {
  stop();
}

bool Core::forked() const {
  return ::getpid() != process_;
}

Error Core::closed() const {
  return Error(ErrorKind::closed, forked() ? "this client belongs to the parent process; create a new one after a fork"
                                           : "this client is closed; create a new one");
}

Error Core::cannot_wait() {
  return Error(ErrorKind::invalid, "a callback cannot wait; call this function on another thread");
}

void Core::run(const std::function<void()>& work) {
  if (on_loop()) return work();
  const std::lock_guard lock(mutex_);
  if (!running_) return work();
  const auto task = std::make_shared<std::packaged_task<void()>>(work);
  auto done = task->get_future();
  boost::asio::post(engine_.loop, [task] { (*task)(); });
  done.get();
}

void Core::post(std::function<void()> work) {
  {
    std::unique_lock lock(mutex_, std::defer_lock);
    if (!on_loop()) lock.lock();  // the owner of the lock may wait for the loop
    if (running_) return boost::asio::post(engine_.loop, std::move(work));
  }
  work();
}

void Core::wait(const std::function<void(std::function<void()>)>& begin, Duration limit) {
  const auto done = std::make_shared<std::promise<void>>();
  run([&] { begin([done] { done->set_value(); }); });
  if (!on_loop()) done->get_future().wait_for(limit);
}

Result<std::shared_ptr<Keeper>> Core::add(const NewInstance& instance) {
  const auto service = service_key(instance.service);
  if (!service) return service.error();
  if (const auto valid = check_instance_id(instance.id); !valid) return valid.error();
  auto fields = fields_of(instance);
  if (!fields) return fields.error();
  if (leaving_) return closed();
  keep_intercepting_sigterm();
  const Key key(*service, instance.id);
  const auto before = keepers_.find(key);
  if (before == keepers_.end()) {
    if (const auto room = make_room_for_registration(); !room) return room.error();
  } else if (!is_final(before->second->state())) {
    return Error(ErrorKind::invalid, instance.id + " of " + *service +
                                         " is already registered by this client; cancel it first, or set its status");
  }
  incarnation_ = std::max(engine_.environment.wall_ms(), incarnation_ + 1);
  auto keeper = std::make_shared<Keeper>(engine_, *service, instance, *fields, incarnation_);
  if (before == keepers_.end()) {
    Task::start(keeper);
  } else {
    if (before->second->state() == RegistrationState::replaced || before->second->is_out())
      before->second->leave(Duration(0));
    before->second->ended().then([keeper] { Task::start(keeper); });  // its cancel may still be under way
  }
  keepers_[key] = keeper;
  if (engine_.caller.own_names().add(*service) && watcher_) watch();
  return keeper;
}

Result<void> Core::make_room_for_registration() {
  if (keepers_.size() < registrations_max) return {};
  std::erase_if(keepers_, [](const auto& one) {
    if (!one.second->is_out()) return one.second->ended().happened();
    one.second->leave(Duration(0));
    return true;
  });
  if (keepers_.size() < registrations_max) return {};
  return Error(ErrorKind::limit, "a client keeps at most " + std::to_string(registrations_max) +
                                     " registrations; cancel some, or use a second client");
}

Result<std::shared_ptr<Front>> Core::front(const std::string& service) {
  const auto found = finders_.find(service);
  if (found != finders_.end()) {
    found->second->front()->used = true;
    return found->second->front();
  }
  if (closed_) return closed();
  if (finders_.size() >= services_max && !make_room_for_service()) {
    return Error(ErrorKind::limit,
                 "a client finds at most " + std::to_string(services_max) + " services; use a second client");
  }
  auto front = fronts_[service].lock();
  if (!front) fronts_[service] = front = std::make_shared<Front>(service);
  const auto finder = std::make_shared<Finder>(engine_, front);
  finders_[service] = finder;
  Task::start(finder);
  if (!checker_) {
    checker_ = std::make_shared<Checker>(engine_, [this] { return fronts(); }, [this] { reporter_.look(fronts()); });
    Task::start(checker_);
  }
  watch();
  return front;
}

/// Opens a stream of changes soon, for all services that the program begins to use until then.
void Core::watch() {
  if (!engine_.settings.watch || std::exchange(will_watch_, true)) return;
  watch_soon_.expires_after(collect_services);
  watch_soon_.async_wait([this](boost::system::error_code stopped) {
    will_watch_ = false;
    if (stopped || closed_) return;
    if (watcher_) return watcher_->reopen();
    watcher_ = std::make_shared<Watcher>(engine_, finders_, [this] { discovery_->ask_now(); });
    Task::start(watcher_);
  });
}

Checker::Fronts Core::fronts() const {
  Checker::Fronts all;
  for (const auto& one : finders_) all.push_back(one.second->front());
  return all;
}

/// Drops one service that is no longer used, the one with the oldest use. Returns false if all are in use.
bool Core::make_room_for_service() {
  std::erase_if(fronts_, [](const auto& one) { return one.second.expired(); });
  auto oldest = finders_.end();
  for (auto one = finders_.begin(); one != finders_.end(); ++one) {
    const bool older = oldest == finders_.end() || one->second->last_use() < oldest->second->last_use();
    if (older && one->second->spare()) oldest = one;
  }
  if (oldest == finders_.end()) return false;
  oldest->second->stop();
  oldest->second->front()->dropped = true;
  finders_.erase(oldest);
  return true;
}

std::vector<std::shared_ptr<Keeper>> Core::leave(Duration drain) {
  leaving_ = true;
  std::vector<std::shared_ptr<Keeper>> leaving;
  for (const auto& [key, keeper] : keepers_) {
    if (keeper->ended().happened()) continue;
    if (!keeper->is_out()) leaving.push_back(keeper);
    keeper->leave(drain);
  }
  return leaving;
}

Stats Core::stats() {
  Stats stats = engine_.caller.stats();
  engine_.cache.add_to(stats);
  if (checker_) stats.ejections = checker_->ejections();
  stats.watching = watcher_ && watcher_->watching();
  return stats;
}

Address Core::address() {
  if (forked()) return {};
  struct Search {  // it may take longer than this function waits
    Stop stop;
    Address found;
  };
  const auto search = std::make_shared<Search>();
  const Duration limit = engine_.settings.connect_timeout;
  const auto begin = [&](std::function<void()> done) {
    boost::asio::co_spawn(engine_.loop, choose_address("", engine_.nodes.home(), limit, engine_.resolver, search->stop),
                          [search, done = std::move(done)](const std::exception_ptr&, Address address) {
                            search->found = std::move(address);
                            done();
                          });
  };
  wait(begin, 2 * limit);
  return sync([&] { return search->found; });
}

Result<void> Core::close(Duration drain) {
  if (forked()) return closed();
  if (on_loop()) detail::wrong_use("a callback closes or destroys its client; do that on another thread");
  auto result = drain_and_cancel(drain);
  stop();
  return result;
}

Result<void> Core::drain_and_cancel(Duration drain) {
  const auto leaving = sync([&] { return leave(drain); });
  Result<void> result;
  for (const auto& keeper : leaving) {
    wait([&](std::function<void()> done) { keeper->ended().then(std::move(done)); });
    const auto cancelled = sync([&] { return keeper->cancelled(); });
    if (!cancelled && result) result = cancelled;
  }
  if (drain > Duration(0)) {
    const auto served = wait_for_calls(leaving);
    if (result) result = served;
  }
  return result;
}

/// Ends all tasks and the thread.
void Core::stop() {
  const std::lock_guard lock(mutex_);
  if (!running_) return;
  boost::asio::post(engine_.loop, [this] { stop_tasks(); });
  thread_.join();
  running_ = false;
}

void Core::stop_tasks() {
  leaving_ = true;
  closed_ = true;
  signal_.reset();
  handler_check_.cancel();
  discovery_->stop();
  if (checker_) checker_->stop();
  reporter_.stop();
  watch_soon_.cancel();
  if (watcher_) watcher_->stop();
  for (const auto& one : finders_) one.second->stop();
  for (const auto& one : keepers_) one.second->stop();
  guard_.reset();
}

}  // namespace muster::registry
