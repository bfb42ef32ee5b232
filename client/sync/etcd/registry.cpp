#include "client/sync/registry.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_future.hpp>
#include <exception>
#include <thread>
#include <utility>

#include "client/sync/backoff.hpp"
#include "client/sync/etcd/follower.hpp"
#include "client/sync/etcd/gateway.hpp"
#include "client/sync/etcd/layouts.hpp"

namespace muster::sync {
namespace etcd {
namespace {

constexpr std::uint16_t usual_port = 2379;
constexpr std::chrono::milliseconds renewal_interval_max(2000);
constexpr std::chrono::milliseconds renewal_time_min(1000);
constexpr int looks_in_a_lease = 12;

/// An exception is a bug. It ends the program, which would otherwise stay with a part missing.
void rethrow(const std::exception_ptr& error) {
  if (error) std::rethrow_exception(error);
}

/// All processes with one identity put their keys under the same lease, and each renews it. So no key vanishes, not
/// even for a moment, while one of them lives. The keys of another identity are moved to this lease when nobody
/// renews theirs.
class EtcdRegistry final : public Registry {
 public:
  explicit EtcdRegistry(Target target)
      : target_(std::move(target)), lease_(lease_id(target_.identity, target_.lease)), gateway_(loop_, target_) {}

  ~EtcdRegistry() override {
    if (!thread_.joinable()) return;
    boost::asio::post(loop_, [this] {
      stop_following_();
      stop_renewing_();
      stop_looking_();
    });
    thread_.join();
  }

  void watch(const Layout& layout, Observer& observer) override {
    follower_.emplace(gateway_, layout, observer, foreign_, target_, stop_following_);
    boost::asio::co_spawn(loop_, follower_->run(), rethrow);
    boost::asio::co_spawn(loop_, renew(), rethrow);
    if (!target_.identity.empty()) boost::asio::co_spawn(loop_, look_at_other_leases(observer), rethrow);
    thread_ = std::thread([this] { loop_.run(); });
  }

  Result<void> write(const std::vector<Write>& writes) override {
    if (writes.empty()) return {};
    const auto is_list = [](const Write& each) { return each.kind == Write::Kind::add_to_list; };
    if (std::any_of(writes.begin(), writes.end(), is_list))
      return Error(ErrorKind::invalid, "a layout for etcd cannot have shared lists");
    return boost::asio::co_spawn(loop_, write_all(writes), boost::asio::use_future).get();
  }

  /// No key is deleted on the way, so none counts as moved.
  Result<bool> adopt(const std::vector<std::string>& keys) override {
    const auto done = boost::asio::co_spawn(loop_, move_to_own_lease(keys), boost::asio::use_future).get();
    if (!done) return done.error();
    return false;
  }

  std::string refusal_of(const std::string& key) override {
    const auto done = transact_once(trial_request(key));
    return !done && done.error().kind == ErrorKind::refused ? done.error().message : "";
  }

  Result<void> write_notes(const std::vector<Record>& notes) override { return transact_once(notes_request(notes)); }

 private:
  Result<void> transact_once(std::string request) {
    return boost::asio::co_spawn(loop_, send_transaction(std::move(request)), boost::asio::use_future).get();
  }

  boost::asio::awaitable<Result<void>> send_transaction(std::string request) {
    http::Stop never;
    const Result<Reply> reply = co_await gateway_.call("kv/txn", request, request_time_max, never);
    if (!reply) co_return reply.error();
    co_return Result<void>();
  }

  boost::asio::awaitable<Result<void>> move_to_own_lease(std::vector<std::string> keys) {
    const std::vector<Write> writes = foreign_.moves(keys);
    if (writes.empty()) co_return Result<void>();
    co_return co_await write_all(writes);
  }

  /// `observer` outlives the loop.
  boost::asio::awaitable<void> look_at_other_leases(Observer& observer) {
    using std::chrono::milliseconds;
    const milliseconds interval = std::min(renewal_time_min, milliseconds(target_.lease) / looks_in_a_lease);
    while (!stop_looking_.requested()) {
      const std::vector<std::int64_t> leases = foreign_.leases();
      for (const std::int64_t lease : leases) {
        const std::string request = lease_request(lease);
        const auto reply = co_await gateway_.call("lease/timetolive", request, request_time_max, stop_looking_);
        if (reply && foreign_.judge(lease, *reply) && !stop_looking_.requested()) observer.abandoned();
      }
      co_await pause(interval, stop_looking_);
    }
  }

  /// Renewing a lease that does not exist is no error. So this also finds a frozen server for a process without keys.
  boost::asio::awaitable<void> renew() {
    using std::chrono::milliseconds;
    const milliseconds interval = std::min(renewal_interval_max, milliseconds(target_.lease) / 4);
    const milliseconds limit = std::max(interval, renewal_time_min);
    Backoff backoff;
    while (!stop_renewing_.requested()) {
      const auto reply = co_await gateway_.call("lease/keepalive", lease_request(lease_), limit, stop_renewing_);
      if (reply) backoff.reset();
      const milliseconds length = reply ? interval : std::min(interval, backoff.next());
      co_await pause(length, stop_renewing_);
    }
  }

  /// etcd refuses a transaction as a whole: for one forbidden key, or for its size. Then its halves are tried.
  boost::asio::awaitable<Result<void>> write_all(std::span<const Write> writes) {
    const auto end = std::chrono::steady_clock::now() + request_time_max;
    Result<void> outcome;
    std::vector<std::span<const Write>> parts(1, writes);
    while (!parts.empty()) {
      const std::span<const Write> part = parts.back();
      parts.pop_back();
      const Result<Reply> reply = co_await transact(part);
      if (reply) continue;
      if (reply.error().kind != ErrorKind::refused || std::chrono::steady_clock::now() > end) co_return reply.error();
      if (part.size() > 1) {
        parts.push_back(part.subspan(part.size() / 2));
        parts.push_back(part.first(part.size() / 2));
      } else if (outcome) {
        outcome = Error(ErrorKind::refused, reply.error().message + " (key " + part.front().key + ")");
      }
    }
    co_return outcome;
  }

  boost::asio::awaitable<Result<Reply>> transact(std::span<const Write> writes) {
    const std::string request = write_request(writes, lease_);
    http::Stop never;
    Result<Reply> reply = co_await gateway_.call("kv/txn", request, request_time_max, never);
    if (reply || !may_mean(reply.error(), "lease not found")) co_return reply;
    reply = co_await gateway_.call("lease/grant", grant_request(lease_, target_.lease), request_time_max, never);
    if (!reply && !may_mean(reply.error(), "lease already exists")) co_return reply;
    co_return co_await gateway_.call("kv/txn", request, request_time_max, never);
  }

  const Target target_;
  const std::int64_t lease_;
  ForeignCopies foreign_{target_.link, lease_};
  boost::asio::io_context loop_{1};
  Gateway gateway_;
  http::Stop stop_following_;
  http::Stop stop_renewing_;
  http::Stop stop_looking_;
  std::optional<Follower> follower_;
  std::thread thread_;
};

Result<std::unique_ptr<Registry>> open_etcd(const Target& target) {
  if (const auto checked = check_tls_files(target); !checked) return checked.error();
  return std::unique_ptr<Registry>(std::make_unique<EtcdRegistry>(target));
}

}  // namespace
}  // namespace etcd

RegistryKind etcd_kind() {
  return {.scheme = "etcd",
          .default_port = etcd::usual_port,
          .open = etcd::open_etcd,
          .layouts = {{"endpoints", etcd::make_endpoints_layout}, {"go-zero", etcd::make_go_zero_layout}},
          .notes = "/muster-sync",
          .notes_need_a_role = true};
}

}  // namespace muster::sync
