#include "tests/balancing/speed.hpp"

#include <time.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <new>
#include <stop_token>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "client/cpp/src/balance/consistent_hash.hpp"

namespace {

thread_local std::uint64_t allocations = 0;

}  // namespace

namespace muster::balancing {
namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

constexpr auto length = 100ms;
constexpr int batch = 100;  // calls between two looks at the clock

double nanoseconds_since(Time begin) {
  return std::chrono::duration<double, std::nano>(Clock::now() - begin).count();
}

/// Sorted by id, as the registry sends them.
std::vector<Endpoint> endpoints(std::size_t count) {
  std::vector<Endpoint> list(count);
  for (std::size_t i = 0; i < count; ++i) {
    list[i].id = "instance-" + std::to_string(1'000'000 + i);
    list[i].status = Status::up;
    list[i].address = "10.0.0.1";
    list[i].port = 80;
    list[i].weight = static_cast<std::uint32_t>(50 + i % 100);
  }
  return list;
}

std::vector<std::string> make_keys() {
  std::vector<std::string> keys;
  for (int i = 0; i < 1024; ++i) keys.push_back("user-" + std::to_string(i));
  return keys;
}

/// Replaces an endpoint ten times per second.
void change_list(const std::stop_token& stop, Balancer& balancer, std::size_t count) {
  auto list = endpoints(count);
  for (std::size_t change = 0; !stop.stop_requested(); ++change) {
    std::string& id = list[change % count].id;
    id = id.substr(0, id.find(' ')) + " " + std::to_string(change);  // the list stays sorted
    balancer.update(list);
    for (int i = 0; i < 100 && !stop.stop_requested(); ++i) std::this_thread::sleep_for(1ms);
  }
}

/// The CPU time that this thread has used. Other programs on the machine hardly change it.
double cpu_nanoseconds() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return static_cast<double>(time.tv_sec) * 1e9 + static_cast<double>(time.tv_nsec);
}

Speed make_calls(Balancer& balancer, const Usage& usage, const std::vector<std::string>& keys) {
  const std::uint64_t allocations_before = allocations;
  const double cpu_before = cpu_nanoseconds();
  const Time begin = Clock::now();
  std::uint64_t calls = 0;
  for (Time now = begin; now < begin + length; now = Clock::now()) {
    for (int i = 0; i < batch; ++i, ++calls) {
      const Time call_time = now + i * 50ns;
      Call call = balancer.call({.policy = usage.policy, .key = keys[calls % keys.size()], .now = call_time});
      call.end(Outcome::success, call_time);
    }
  }
  return {(cpu_nanoseconds() - cpu_before) / static_cast<double>(calls),
          static_cast<double>(allocations - allocations_before) / static_cast<double>(calls)};
}

}  // namespace

Speed measure(const Usage& usage) {
  Balancer balancer;
  balancer.update(endpoints(usage.endpoints));
  const auto keys = make_keys();
  for (const std::string& key : keys) balancer.call({.policy = usage.policy, .key = key}).end(Outcome::success);
  std::jthread changes;
  if (usage.changes) changes = std::jthread(change_list, std::ref(balancer), usage.endpoints);

  std::vector<Speed> speeds(static_cast<std::size_t>(usage.threads));
  std::vector<std::thread> threads;
  for (Speed& speed : speeds) threads.emplace_back([&] { speed = make_calls(balancer, usage, keys); });
  for (std::thread& thread : threads) thread.join();
  Speed all;
  for (const Speed& speed : speeds) {
    all.nanoseconds += speed.nanoseconds / usage.threads;
    all.allocations += speed.allocations / usage.threads;
  }
  return all;
}

double slow_call_nanoseconds(std::size_t count) {
  Balancer balancer;
  balancer.update(endpoints(count));
  const std::jthread changes(change_list, std::ref(balancer), count);
  std::vector<double> times;
  const Time end = Clock::now() + 5 * length;
  for (Time begin = Clock::now(); begin < end; begin = Clock::now()) {
    balancer.call({.now = begin}).end(Outcome::success, begin);
    times.push_back(nanoseconds_since(begin));
  }
  const auto at = times.begin() + static_cast<std::ptrdiff_t>(times.size() - times.size() / 1000);
  std::nth_element(times.begin(), at, times.end());
  return *at;
}

double update_milliseconds(std::size_t count) {
  Balancer balancer;
  auto list = endpoints(count);
  balancer.update(list);
  list.pop_back();
  const double begin = cpu_nanoseconds();
  balancer.update(std::move(list));
  return (cpu_nanoseconds() - begin) * 1e-6;
}

double owner_nanoseconds() {
  detail::Owners owners;
  const auto find = [](std::uint32_t slot) { return slot % 1000; };
  constexpr int lookups = 1'000'000;
  std::uint32_t sum = 0;
  const auto keys = make_keys();
  for (const std::string& key : keys) sum += owners.of(detail::slot_of(key), find);
  const double begin = cpu_nanoseconds();
  for (std::size_t i = 0; i < lookups; ++i) sum += owners.of(detail::slot_of(keys[i % keys.size()]), find);
  const double nanoseconds = (cpu_nanoseconds() - begin) / lookups;
  return sum == 0 ? 0 : nanoseconds;  // uses the sum, so that the compiler keeps the loop
}

}  // namespace muster::balancing

// These replace the allocator of the whole program. g++ must not inline them, or it warns that `free` does not match
// `new`.
[[gnu::noinline]] void* operator new(std::size_t size, const std::nothrow_t&) noexcept {
  ++allocations;
  return std::malloc(size);
}
[[gnu::noinline]] void* operator new(std::size_t size) {
  if (void* memory = operator new(size, std::nothrow)) return memory;
  throw std::bad_alloc();
}
[[gnu::noinline]] void operator delete(void* memory) noexcept {
  std::free(memory);
}
[[gnu::noinline]] void operator delete(void* memory, std::size_t) noexcept {
  std::free(memory);
}
