#include "client/sync/registry.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_future.hpp>
#include <exception>
#include <thread>
#include <utility>

#include "client/cpp/src/registry/transport.hpp"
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

/// An exception is a bug. It ends the program, which would otherwise stay with a part missing.
void rethrow(const std::exception_ptr& error) {
  if (error) std::rethrow_exception(error);
}

/// All processes with one identity put their keys under the same lease, and each renews it. So no key vanishes, not
/// even for a moment, while one of them lives.
class EtcdRegistry final : public Registry {
 public:
  explicit EtcdRegistry(Target target)
      : target_(std::move(target)), lease_(lease_id(target_.identity, target_.lease)), gateway_(loop_, target_) {}

  ~EtcdRegistry() override {
    if (!thread_.joinable()) return;
    boost::asio::post(loop_, [this] {
      stop_following_();
      stop_renewing_();
    });
    thread_.join();
  }

  void watch(const Layout& layout, Observer& observer) override {
    follower_.emplace(gateway_, layout, observer, target_.lease, stop_following_);
    boost::asio::co_spawn(loop_, follower_->run(), rethrow);
    boost::asio::co_spawn(loop_, renew(), rethrow);
    thread_ = std::thread([this] { loop_.run(); });
  }

  Result<void> write(const std::vector<Write>& writes) override {
    if (writes.empty()) return {};
    const auto is_list = [](const Write& each) { return each.kind == Write::Kind::add_to_list; };
    if (std::any_of(writes.begin(), writes.end(), is_list))
      return Error(ErrorKind::invalid, "a layout for etcd cannot have shared lists");
    return boost::asio::co_spawn(loop_, write_all(writes), boost::asio::use_future).get();
  }

  /// The keys have this process's lease already.
  Result<bool> adopt(const std::vector<std::string>&) override { return false; }

 private:
  /// Renewing a lease that does not exist is no error. So this also finds a frozen server for a process without keys.
  boost::asio::awaitable<void> renew() {
    using std::chrono::milliseconds;
    const milliseconds interval = std::min(renewal_interval_max, milliseconds(target_.lease) / 4);
    const milliseconds limit = std::max(interval, renewal_time_min);
    Backoff backoff;
    while (!stop_renewing_.requested()) {
      const auto reply = co_await gateway_.call("lease/keepalive", renew_request(lease_), limit, stop_renewing_);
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
    if (reply || !says(reply.error(), "lease not found")) co_return reply;
    reply = co_await gateway_.call("lease/grant", grant_request(lease_, target_.lease), request_time_max, never);
    if (!reply && !says(reply.error(), "lease already exists")) co_return reply;
    co_return co_await gateway_.call("kv/txn", request, request_time_max, never);
  }

  const Target target_;
  const std::int64_t lease_;
  boost::asio::io_context loop_{1};
  Gateway gateway_;
  http::Stop stop_following_;
  http::Stop stop_renewing_;
  std::optional<Follower> follower_;
  std::thread thread_;
};

Result<std::unique_ptr<Registry>> open_etcd(const Target& target) {
  if (auto checked = registry::check_certificates(tls_settings(target)); !checked)
    return Error(ErrorKind::invalid, with_option_names(checked.error().message, target));
  return std::unique_ptr<Registry>(std::make_unique<EtcdRegistry>(target));
}

}  // namespace
}  // namespace etcd

RegistryKind etcd_kind() {
  return {"etcd",
          etcd::usual_port,
          etcd::open_etcd,
          {{"endpoints", etcd::make_endpoints_layout}, {"go-zero", etcd::make_go_zero_layout}}};
}

}  // namespace muster::sync
