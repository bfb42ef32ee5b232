#include "client/cpp/src/registry/finder.hpp"

#include <algorithm>
#include <boost/asio/use_awaitable.hpp>

namespace muster::registry {

namespace {

constexpr std::chrono::minutes unused_after(10);
constexpr const char* service_kind = "service";

}  // namespace

Finder::Finder(Engine& engine, std::shared_ptr<Front> front)
    : Task(engine.loop, engine.environment),
      engine_(engine),
      view_(front->service, engine.settings),
      front_(std::move(front)),
      ready_(std::make_shared<Event>()),
      ready_limit_(engine.loop),
      began_(engine.environment.now()),
      due_(began_),
      last_use_(began_) {
  front_->ready = false;
  front_->dropped = false;
  front_->publish(view_.publish());
  ready_->then([front = front_] { front->ready = true; });
}

Duration Finder::last_use() {
  if (front_->used.exchange(false)) last_use_ = environment_.now();
  return last_use_;
}

bool Finder::spare() {
  if (front_->subscriptions > 0) return false;
  return environment_.now() - last_use() >= unused_after || (polled_ && !view_.seen());
}

/// Ends the wait of `find` so long after the start.
void Finder::wait_at_most(Duration length) {
  ready_limit_.expires_after(std::max(began_ + length - environment_.now(), Duration(0)));
  ready_limit_.async_wait([ready = ready_](boost::system::error_code error) {
    if (!error) ready->happen();
  });
}

/// Reads the list from disk.
boost::asio::awaitable<void> Finder::open() {
  opened_ = true;
  wait_at_most(engine_.settings.ready_timeout);
  const std::string name = cache_name(service());
  const auto document = co_await engine_.cache.read(name, service_kind);
  if (view_.has_list()) co_return;  // a stream has sent one meanwhile
  if (!document || is_older(*document, engine_.cache.list_age_max(), environment_.wall_ms())) co_return;
  const auto loaded = view_.load(*document, environment_.now(), environment_.wall_ms());
  if (loaded) {
    front_->publish(view_.publish());
    wait_at_most(std::min(engine_.settings.ready_timeout, engine_.settings.connect_timeout));
  } else {
    engine_.cache.ignore(name, loaded.error().message);
  }
}

boost::asio::awaitable<std::optional<Duration>> Finder::step() {
  if (!opened_) co_await open();
  last_use();
  co_await poll_when_due();
  co_await write();
  const Duration next = std::min(due_, view_.write_due().value_or(due_));
  co_return std::max(next - environment_.now(), Duration(0));
}

boost::asio::awaitable<void> Finder::poll_when_due() {
  const Duration now = environment_.now();
  if (due_ > now || stop_.requested()) co_return;
  due_ = now + environment_.spread(engine_.settings.poll, 0.8, 1.2);
  if (watched_) co_return;
  const bool responded = co_await poll();
  polled_ = true;
  if (responded || view_.has_list()) {
    ready_limit_.cancel();
    ready_->happen();
  } else if (!ready_->happened()) {  // the program waits for the list
    const Duration wait = doubled(engine_.settings.retry, failures_++, engine_.settings.poll);
    due_ = environment_.now() + environment_.spread(wait, 0.5, 1);
  }
}

/// Writes the file if that is due. At the end of the client it also writes changes that are due later.
boost::asio::awaitable<void> Finder::write() {
  const Duration now = environment_.now();
  const auto due = view_.write_due();
  if (!due || (*due > now && !stop_.requested())) co_return;
  const std::string document = view_.document(now, environment_.wall_ms(), engine_.nodes.order());
  const std::string name = cache_name(service());
  const bool written = co_await engine_.cache.write(name, service_kind, document);
  view_.written(now, written);
}

boost::asio::awaitable<void> Finder::finish() {
  ready_limit_.cancel();
  ready_->happen();
  co_await write();
}

}  // namespace muster::registry
