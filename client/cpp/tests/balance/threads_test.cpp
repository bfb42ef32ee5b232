// Goal: calls are safe in any thread while the list changes, and cost little. Method: threads that call while the test
// updates the list, and an allocator that counts. TSan and ASan find what the checks do not.
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <barrier>
#include <catch2/catch.hpp>
#include <cstdlib>
#include <latch>
#include <new>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "client/cpp/tests/balance/support.hpp"
#include "muster/balancer.hpp"

using namespace muster;
using namespace std::chrono_literals;

namespace {

thread_local int allocations = 0;

}  // namespace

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
// Without sanitizers, the standard library would call the functions above for arrays, too.
[[gnu::noinline]] void* operator new[](std::size_t size, const std::nothrow_t& nothrow) noexcept {
  return operator new(size, nothrow);
}
[[gnu::noinline]] void* operator new[](std::size_t size) {
  return operator new(size);
}
[[gnu::noinline]] void operator delete(void* memory) noexcept {
  std::free(memory);
}
[[gnu::noinline]] void operator delete[](void* memory) noexcept {
  std::free(memory);
}
[[gnu::noinline]] void operator delete[](void* memory, std::size_t) noexcept {
  std::free(memory);
}
[[gnu::noinline]] void operator delete(void* memory, std::size_t) noexcept {
  std::free(memory);
}

TEST_CASE("a call allocates nothing, even if it ejects its endpoint") {
  Balancer balancer;
  auto list = endpoints(100);
  const bool has_split = GENERATE(false, true);
  if (has_split) {
    for (Endpoint& one : list)
      one = one.id < "i0050" ? sharing(one.id, "2", "5 version") : sharing(one.id, "1", "95 others");
  }
  balancer.update(list);
  (void)balancer.pick({.policy = Policy::consistent_hash, .key = "user-7"});  // allocates its table
  const int before = allocations;
  for (const Policy policy :
       {Policy::automatic, Policy::round_robin, Policy::random, Policy::least_active, Policy::adaptive,
        Policy::consistent_hash, Policy::hash, Policy::fastest, Policy::least_connections}) {
    for (int i = 0; i < 20; ++i) {
      const bool by_key = policy == Policy::consistent_hash;
      balancer.call({.policy = policy, .key = "user-7"}).end(by_key ? Outcome::timeout : Outcome::success);
    }
  }
  const int after = allocations;
  CHECK(after == before);
  CHECK_FALSE(balancer.ejected().empty());
}

TEST_CASE("only one thread creates the table of consistent_hash, which is large") {
  for (int round = 0; round < 10; ++round) {
    Balancer balancer;
    balancer.update(endpoints(10));
    std::latch start(8);
    std::atomic<int> made = 0;
    std::vector<std::thread> threads;
    for (int thread = 0; thread < 8; ++thread) {
      threads.emplace_back([&] {
        start.arrive_and_wait();
        const int before = allocations;
        const Call call = balancer.call({.policy = Policy::consistent_hash, .key = "user-7"});
        made += allocations - before;
      });
    }
    for (auto& thread : threads) thread.join();
    REQUIRE(made == 1);
  }
}

TEST_CASE("calls go on while the list changes, and their endpoint stays the same") {
  Balancer balancer;
  const auto list = endpoints(64);
  balancer.update(list);
  std::atomic<bool> stop = false;
  std::atomic<int> wrong = 0;
  std::vector<std::thread> threads;
  for (const Policy policy : {Policy::automatic, Policy::round_robin, Policy::random, Policy::consistent_hash}) {
    threads.emplace_back([&, policy] {
      for (unsigned i = 0; !stop; ++i) {
        const std::string key = std::to_string(i % 1000);
        Call call = balancer.call({.policy = policy, .key = key});
        if (!call) {
          ++wrong;
          continue;
        }
        const std::string id = call->id;
        std::this_thread::yield();
        if (id != call->id || id.size() != 5) ++wrong;
        call.end(i % 7 == 0 ? Outcome::timeout : Outcome::success);
      }
    });
  }
  for (std::size_t change = 0; change < 2000; ++change) {
    auto part = list;
    part.resize(1 + change * 37 % 64);
    for (auto& endpoint : part) endpoint.weight = static_cast<std::uint32_t>(1 + change % 3);
    balancer.update(part);
  }
  stop = true;
  for (auto& thread : threads) thread.join();
  CHECK(wrong == 0);
  for (const auto& endpoint : list) {
    const auto numbers = balancer.numbers(endpoint.id);
    if (numbers) CHECK(numbers->in_flight == 0);
  }
}

TEST_CASE("no call goes to an instance that is not UP, although the list changes at the same time") {
  Balancer balancer;
  auto list = endpoints(8);
  for (std::size_t i = 0; i < 4; ++i) list[i].status = Status::down;
  balancer.update(list);
  std::atomic<bool> stop = false;
  std::atomic<int> wrong = 0;
  std::thread caller([&] {
    while (!stop) {
      const Call call = balancer.call();
      if (!call || call->status != Status::up) ++wrong;
    }
  });
  for (int change = 0; change < 20'000; ++change) {
    for (auto& endpoint : list) endpoint.status = endpoint.status == Status::up ? Status::down : Status::up;
    balancer.update(list);
  }
  stop = true;
  caller.join();
  CHECK(wrong == 0);
}

TEST_CASE("consistent_hash works while a long list becomes longer, but has fewer instances that are UP") {
  auto longer = endpoints(1025);  // more than the tables have room for
  for (std::size_t i = 1; i < longer.size(); ++i) longer[i].status = Status::starting;
  for (int round = 0; round < 50; ++round) {
    Balancer balancer;
    balancer.update(endpoints(1024));
    std::atomic<unsigned> calls = 0;
    std::atomic<bool> stop = false;
    std::thread caller([&] {
      while (!stop) {
        const std::string key = std::to_string(calls++);
        balancer.call({.policy = Policy::consistent_hash, .key = key}).end(Outcome::cancelled);
      }
    });
    while (calls < 10) std::this_thread::yield();
    balancer.update(longer);
    stop = true;
    caller.join();
  }
}

TEST_CASE("the number of connections stays right if two threads report the end of more than there are") {
  Balancer balancer;
  balancer.update(endpoints(1));
  std::barrier together(2);
  std::atomic<int> wrong = 0;
  const auto run = [&](bool checks) {
    for (int round = 0; round < 10'000; ++round) {
      if (checks) balancer.connected("i0000");
      together.arrive_and_wait();
      balancer.disconnected("i0000");
      together.arrive_and_wait();
      if (checks && balancer.numbers("i0000")->connections != 0) ++wrong;
    }
  };
  std::thread other(run, false);
  run(true);
  other.join();
  CHECK(wrong == 0);
}

namespace {

/// Changes the first endpoint again and again, on a thread of its own.
class Changes {
 public:
  Changes(Balancer& balancer, std::vector<Endpoint> list) {
    balancer.update(list);
    thread_ = std::thread([this, &balancer, list = std::move(list)]() mutable {
      for (std::uint32_t change = 0; !stop_; ++change) {
        list[0].weight = 1 + change % 2;
        balancer.update(list);
      }
    });
  }
  ~Changes() {
    stop_ = true;
    thread_.join();
  }

 private:
  std::atomic<bool> stop_ = false;
  std::thread thread_;
};

}  // namespace

TEST_CASE("the number of connections stays right while the data of the endpoint changes") {
  Balancer balancer;
  auto changes = std::make_optional<Changes>(balancer, endpoints(1));
  for (int i = 0; i < 100'000; ++i) {
    balancer.connected("i0000");
    balancer.disconnected("i0000");
  }
  changes.reset();
  CHECK(balancer.numbers("i0000")->connections == 0);
}

TEST_CASE("a child process can eject endpoints, although a thread changed the list at the moment of the fork") {
  Balancer balancer;
  const Changes changes(balancer, endpoints(1000));
  for (int i = 0; i < 10; ++i) {
    const pid_t child = ::fork();
    if (child == 0) {
      ::alarm(20);
      for (int failure = 0; failure < 3; ++failure) balancer.report("i0007", Outcome::timeout);
      ::_exit(balancer.ejected().size() == 1 ? 0 : 1);
    }
    int status = 0;
    ::waitpid(child, &status, 0);
    CHECK(status == 0);
  }
}

TEST_CASE("a call may outlive its balancer") {
  auto balancer = std::make_optional<Balancer>();
  balancer->update(endpoints(3));
  Call first = balancer->call();
  Call second = balancer->call();
  const std::string id = first->id;
  balancer.reset();
  CHECK(first->id == id);
  first.end(Outcome::success);
  second.end(Outcome::timeout);
}

TEST_CASE("an endpoint with too many calls in flight gets no more") {
  Balancer balancer;
  balancer.update(endpoints(1));
  std::vector<Call> calls;
  for (int i = 0; i < 250'000; ++i) calls.push_back(balancer.call());
  CHECK(calls.back());
  CHECK_FALSE(balancer.call());
  CHECK(balancer.numbers("i0000")->in_flight == 250'000);
  balancer.update(endpoints(2));
  CHECK(picks(balancer, {.policy = Policy::round_robin}, 10) == std::map<std::string, int>{{"i0001", 10}});
  calls.pop_back();
  CHECK(picks(balancer, {.policy = Policy::round_robin}, 10).size() == 2);
}

TEST_CASE("a call ends once, and a call that is dropped counts as cancelled") {
  Balancer balancer;
  balancer.update(endpoints(1));
  {
    Call call = balancer.call();
    Call moved = std::move(call);
    CHECK(balancer.numbers("i0000")->in_flight == 1);
    moved.end(Outcome::timeout);
    moved.end(Outcome::success);
    CHECK(balancer.numbers("i0000")->points == 95);
    Call dropped = balancer.call();
  }
  CHECK(balancer.numbers("i0000")->in_flight == 0);
  CHECK(balancer.numbers("i0000")->points == 95);
}
