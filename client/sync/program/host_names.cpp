#include "client/sync/program/host_names.hpp"

#include <netdb.h>

#include <array>
#include <deque>
#include <mutex>
#include <set>
#include <thread>
#include <utility>

namespace muster::sync {
namespace {

std::string lowest_address(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* list = nullptr;
  if (getaddrinfo(host.c_str(), nullptr, &hints, &list) != 0) return {};
  std::set<std::pair<bool, std::string>> found;
  for (const addrinfo* one = list; one != nullptr; one = one->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (getnameinfo(one->ai_addr, one->ai_addrlen, text.data(), NI_MAXHOST, nullptr, 0, NI_NUMERICHOST) == 0)
      found.emplace(one->ai_family != AF_INET, text.data());
  }
  freeaddrinfo(list);
  return found.empty() ? std::string() : found.begin()->second;
}

}  // namespace

struct HostNames::Shared {
  static constexpr std::size_t threads_max = 8;

  std::mutex mutex;
  Found found;
  std::deque<std::string> waiting;
  std::size_t threads = 0;

  void work() {
    std::unique_lock lock(mutex);
    while (!waiting.empty()) {
      const std::string host = std::move(waiting.front());
      waiting.pop_front();
      lock.unlock();
      const std::string ip = lowest_address(host);
      lock.lock();
      if (found) found(host, ip);
    }
    --threads;
  }
};

HostNames::HostNames(Found found) : shared_(std::make_shared<Shared>()) {
  shared_->found = std::move(found);
}

HostNames::~HostNames() {
  const std::lock_guard lock(shared_->mutex);
  shared_->found = nullptr;
  shared_->waiting.clear();
}

void HostNames::resolve(const std::vector<std::string>& hosts, bool urgent) {
  const std::lock_guard lock(shared_->mutex);
  if (!urgent && !shared_->waiting.empty()) return;
  shared_->waiting.insert(shared_->waiting.begin(), hosts.begin(), hosts.end());
  for (std::size_t i = 0; i < hosts.size() && shared_->threads < Shared::threads_max; ++i, ++shared_->threads)
    std::thread([shared = shared_] { shared->work(); }).detach();
}

}  // namespace muster::sync
