#include "server/net/io/poller.hpp"

#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/system/system_error.hpp>

namespace muster::net {
namespace {

/// After this time, other work of the loop gets its turn.
constexpr std::chrono::milliseconds turn_max{1};

int make_set() {
  const int set = ::epoll_create1(EPOLL_CLOEXEC);
  if (set < 0) throw boost::system::system_error(errno, boost::system::system_category(), "epoll_create1");
  return set;
}

bool watch_socket(int set, int operation, int descriptor, Poller::Watched& watched) {
  epoll_event event{};
  event.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET;
  event.data.ptr = &watched;
  return ::epoll_ctl(set, operation, descriptor, &event) == 0;
}

}  // namespace

Poller::Poller(boost::asio::io_context& loop, std::shared_ptr<Precedence> precedence, Work work)
    : set_(loop, make_set()), precedence_(std::move(precedence)), work_(work) {}

Poller::~Poller() {
  if (mark_.descriptor >= 0) ::close(mark_.descriptor);
}

void Poller::stop() {
  boost::system::error_code ignored;
  set_.close(ignored);
}

bool Poller::add(int descriptor, Watched& watched) {
  return watch_socket(set_.native_handle(), EPOLL_CTL_ADD, descriptor, watched);
}

void Poller::report_again(int descriptor, Watched& watched) {
  watch_socket(set_.native_handle(), EPOLL_CTL_MOD, descriptor, watched);
}

void Poller::remove(int descriptor, Watched& watched) {
  ::epoll_ctl(set_.native_handle(), EPOLL_CTL_DEL, descriptor, nullptr);
  for (int i = next_; i < end_; ++i)
    if (events_[i].data.ptr == &watched) events_[i].data.ptr = nullptr;
}

bool Poller::check(const CoarseClock& clock) {
  if (mark_.is_set() || !precedence_->crowded(work_)) return mark_.is_overdue(clock);
  if (mark_.descriptor < 0) mark_.descriptor = ::eventfd(0, EFD_CLOEXEC);
  remove(mark_.descriptor, mark_);
  if (add(mark_.descriptor, mark_)) mark_.set(clock);
  return false;
}

void Poller::await() {
  set_.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                  [weak = weak_from_this()](const boost::system::error_code& error) {
                    const auto self = weak.lock();
                    if (error || !self) return;
                    self->deliver();
                  });
}

void Poller::deliver() {
  if (precedence_->sits_out(work_)) return deliver_later();
  if (next_ == end_) {
    next_ = 0;
    end_ = std::max(0, ::epoll_wait(set_.native_handle(), events_.data(), events_per_turn, 0));
  }
  const auto until = std::chrono::steady_clock::now() + turn_max;
  is_in_shared_turn_ = end_ - next_ > 1;
  while (next_ < end_) {
    const epoll_event& event = events_[next_++];
    if (!event.data.ptr) continue;
    const bool closed = (event.events & (EPOLLERR | EPOLLHUP)) != 0;
    static_cast<Watched*>(event.data.ptr)
        ->on_ready({.input = closed || (event.events & (EPOLLIN | EPOLLRDHUP)) != 0,
                    .ended = closed || (event.events & EPOLLRDHUP) != 0,
                    .broken = (event.events & EPOLLERR) != 0});
    if (next_ < end_ && std::chrono::steady_clock::now() > until) break;
  }
  is_in_shared_turn_ = false;
  for (auto& action : at_end_) action();
  at_end_.clear();
  if (!set_.is_open()) return;
  if (end_ > 1) precedence_->note_turn(until - turn_max);  // a link keeps up with one request a round
  precedence_->set_crowded(work_, next_ < end_ || end_ == events_per_turn);
  if (next_ == end_ && end_ < events_per_turn) return await();  // Fires at once if more sockets are ready.
  deliver_later();
}

void Poller::deliver_later() {
  boost::asio::post(set_.get_executor(), [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->deliver();
  });
}

}  // namespace muster::net
