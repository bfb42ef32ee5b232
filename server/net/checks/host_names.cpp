#include "server/net/checks/host_names.hpp"

#include <netdb.h>

#include <algorithm>
#include <array>
#include <mutex>
#include <system_error>
#include <thread>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace muster::net {
namespace {

/// The further threads let a registration get its answer while the names of many checks hang.
constexpr std::size_t look_up_threads_max = 64, look_up_threads_max_if_urgent = 96;
/// Limits both the look-ups and the answers. It is above the default of `limits.checked_instances`.
constexpr std::size_t host_names_max = 32'768;

/// Returns nothing if the name service could not tell.
std::optional<HostNames::Addresses> ask_name_service(const std::string& name) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  HostNames::Addresses out;
  const int error = ::getaddrinfo(name.c_str(), nullptr, &hints, &first);
  if (error == EAI_NONAME || error == EAI_NODATA) return out;
  if (error != 0) return std::nullopt;
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(first, ::freeaddrinfo);
  for (const addrinfo* one = first; one != nullptr && out.size() < HostNames::addresses_max; one = one->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(one->ai_addr, one->ai_addrlen, text.data(), NI_MAXHOST, nullptr, 0, NI_NUMERICHOST) != 0)
      continue;
    const auto address = model::parse_ip_address(text.data());
    if (address && std::ranges::count(out, *address) == 0) out.push_back(*address);
  }
  return out;
}

}  // namespace

/// Lets the threads outlive their owner.
struct HostNames::Mailbox {
  std::mutex mutex;
  HostNames* owner = nullptr;  ///< null after its end
};

struct HostNames::LookUp {
  Clock::time_point began = Clock::now();
  bool is_urgent = false;
  bool has_thread = false;
  std::vector<std::weak_ptr<boost::asio::steady_timer>> waiting;
};

HostNames::HostNames(boost::asio::io_context& loop) : loop_(loop), mailbox_(std::make_shared<Mailbox>()) {
  mailbox_->owner = this;
}

HostNames::~HostNames() {
  const std::lock_guard lock(mailbox_->mutex);
  mailbox_->owner = nullptr;
}

boost::asio::awaitable<bool> HostNames::refresh(std::string name, Clock::duration patience, bool is_urgent) {
  if (!under_way_.contains(name)) {
    if (under_way_.size() >= host_names_max) co_return false;
    under_way_.emplace(name, std::make_shared<LookUp>()).first->second->is_urgent = is_urgent;
    queue_.insert(is_urgent ? queue_.begin() : queue_.end(), name);
  }
  start_threads();
  const std::shared_ptr<LookUp> look_up = under_way_.at(name);
  const auto timer = std::make_shared<boost::asio::steady_timer>(loop_, look_up->began + patience);
  std::erase_if(look_up->waiting, [](const auto& one) { return one.expired(); });
  look_up->waiting.push_back(timer);
  co_await timer->async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
  co_return look_up->has_thread;
}

HostNames::Addresses HostNames::addresses(const std::string& name, Clock::time_point since) const {
  const auto found = answers_.find(name);
  return found != answers_.end() && found->second.arrived >= since ? found->second.addresses : Addresses();
}

void HostNames::start_threads() {
  for (; !queue_.empty(); queue_.pop_front()) {
    LookUp& next = *under_way_.at(queue_.front());
    const std::size_t threads = under_way_.size() - queue_.size();
    if (threads >= (next.is_urgent ? look_up_threads_max_if_urgent : look_up_threads_max)) return;
    try {
      std::thread([mailbox = mailbox_, name = queue_.front()] {
        const std::optional<Addresses> found = ask_name_service(name);
        const std::lock_guard lock(mailbox->mutex);
        if (HostNames* const owner = mailbox->owner)
          boost::asio::post(owner->loop_, [owner, name, found] { owner->finish(name, found); });
      }).detach();
    } catch (const std::system_error&) {
      return;  // the process may have no more threads, so the next call tries again
    }
    next.has_thread = true;
  }
}

void HostNames::finish(const std::string& name, const std::optional<Addresses>& found) {
  if (found) answers_.erase(name);
  if (found && !found->empty()) answers_[name] = {*found, Clock::now()};
  if (answers_.size() > host_names_max) forget_older_answers();
  for (const auto& one : under_way_.at(name)->waiting)
    if (const auto timer = one.lock()) timer->cancel();
  under_way_.erase(name);
  start_threads();
}

/// Forgets the oldest quarter. Each check renews its answer, so these are mostly of instances that have ended.
void HostNames::forget_older_answers() {
  std::vector<Clock::time_point> times;
  times.reserve(answers_.size());
  for (const auto& [name, answer] : answers_) times.push_back(answer.arrived);
  const auto border = times.begin() + std::ssize(times) / 4;
  std::ranges::nth_element(times, border);
  std::erase_if(answers_, [&](const auto& item) { return item.second.arrived <= *border; });
}

}  // namespace muster::net
