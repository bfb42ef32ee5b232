#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/app/registry/durable_store.hpp"
#include "server/app/registry/registry_loop.hpp"
#include "server/net/checks/checker.hpp"
#include "server/parts/interface/reporter.hpp"

namespace muster::app {

/// What checked instances need beside the core: their checks are run, and their host names are resolved. Without such
/// instances it has no thread. Call every member on the registry loop.
class CheckedInstances final : public parts::Reporter, CheckHandler {
 public:
  /// The references must outlive this object.
  CheckedInstances(boost::asio::io_context& loop, Log& log, RegistryLoop& registry, DurableStore& store);
  ~CheckedInstances() override { registry_.set_check_handler(nullptr); }
  CheckedInstances(const CheckedInstances&) = delete;
  CheckedInstances& operator=(const CheckedInstances&) = delete;

  void configure(const core::CheckSettings& settings);
  /// Null if the settings name no file for the TLS of checks.
  void set_tls(net::CheckTlsPtr tls);

  std::vector<parts::Metric> metrics() const override;
  std::vector<std::string> warnings() const override;

 private:
  using AddressesByName = std::map<std::string, std::vector<model::IpAddress>>;

  void run(std::vector<core::CheckRun> runs) override { checker().run(std::move(runs), allow_); }
  void receive(core::Checked checked);
  void execute(CheckedWrite write) override;
  bool holds(const core::Key& key) const override { return held_.contains(key); }
  void after_earlier_writes(const core::Key& key, const std::function<void()>& write) override;
  void register_with(CheckedWrite write, const AddressesByName& found);
  std::optional<model::IpAddress> choose_address(const core::Key& key, const std::string& name,
                                                 const std::vector<model::IpAddress>& addresses) const;
  void await_room(CheckedWrite write);
  void release(CheckedWrite write);
  net::Checker& checker();

  boost::asio::io_context& loop_;
  Log& log_;
  RegistryLoop& registry_;
  DurableStore& store_;
  net::Checker::Networks allow_;
  net::CheckTlsPtr tls_;
  core::Monotonic lacks_authorities_until_ = core::Monotonic::min();  ///< the end of that warning
  /// For each registration that waits for its name or for the disk, the commands for that instance that came later.
  std::map<core::Key, std::vector<std::function<void()>>> held_;
  std::optional<net::Checker> checker_;
};

}  // namespace muster::app
