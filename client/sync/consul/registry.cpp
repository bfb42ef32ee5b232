#include "client/sync/registry.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <exception>
#include <thread>
#include <utility>

#include "client/sync/consul/follower.hpp"

namespace muster::sync {
namespace consul {
namespace {

constexpr std::uint16_t usual_port = 8500;

class ConsulRegistry final : public ReadOnlyRegistry {
 public:
  explicit ConsulRegistry(Target target) : target_(std::move(target)) {}

  ~ConsulRegistry() override {
    if (!thread_.joinable()) return;
    boost::asio::post(loop_, [this] { follower_->stop(); });
    thread_.join();
  }

  void watch(const Layout& /*layout*/, Observer& observer) override {
    // An exception is a bug. It ends the program, which would otherwise stay with a part missing.
    const auto rethrow = [](const std::exception_ptr& error) {
      if (error) std::rethrow_exception(error);
    };
    Follower& follower = follower_.emplace(loop_, target_, observer);
    boost::asio::co_spawn(loop_, follower.watch_catalog(), rethrow);
    boost::asio::co_spawn(loop_, follower.watch_checks(), rethrow);
    boost::asio::co_spawn(loop_, follower.read_services(), rethrow);
    thread_ = std::thread([this] { loop_.run(); });
  }

 private:
  const Target target_;
  boost::asio::io_context loop_{1};
  std::optional<Follower> follower_;
  std::thread thread_;
};

Result<std::unique_ptr<Registry>> open_consul(const Target& target) {
  if (const auto checked = check_tls_files(target); !checked) return checked.error();
  if (std::ranges::any_of(target.password, [](char c) { return c <= ' ' || c > '~'; }))
    return Error(ErrorKind::invalid, "a token of Consul has only visible ASCII characters");
  return std::unique_ptr<Registry>(std::make_unique<ConsulRegistry>(target));
}

}  // namespace
}  // namespace consul

RegistryKind consul_kind() {
  return {.scheme = "consul",
          .default_port = consul::usual_port,
          .open = consul::open_consul,
          .layouts = {{"catalog", consul::make_catalog_layout}},
          .takes_copies = false,
          .has_users = false};
}

}  // namespace muster::sync
