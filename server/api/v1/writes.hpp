#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/api/common/registry.hpp"
#include "server/api/v1/exchange.hpp"
#include "server/api/v1/native_api.hpp"
#include "server/api/v1/parameters.hpp"
#include "server/core/encoding/stored_requests.hpp"

namespace muster::api::v1 {

/// Executes the requests that change the registry. Runs on the loop of the session.
class Writes {
 public:
  Writes(Registry& registry, Access& access, const Settings& settings, Retire retirer)
      : registry_(registry), access_(access), settings_(settings), retire_(std::move(retirer)) {}

  /// PUT, with the id from the path, and POST, for which the server picks the id.
  void register_instance(const ExchangePtr& exchange);
  /// The hot path.
  void renew(Exchange& exchange);
  void renew_many(const ExchangePtr& exchange);
  void set_status(const ExchangePtr& exchange);
  void cancel(const ExchangePtr& exchange);
  void drain(const ExchangePtr& exchange);
  void undrain(const ExchangePtr& exchange);
  void drain_hosts(const ExchangePtr& exchange);
  void undrain_hosts(const ExchangePtr& exchange);
  void enable(const ExchangePtr& exchange);
  void patch_metadata(const ExchangePtr& exchange);
  void undo_metadata(const ExchangePtr& exchange);
  void release_preservation(const ExchangePtr& exchange);
  void retire(const ExchangePtr& exchange);

  /// The body, decompressed if necessary. If it is invalid, responds with the error and returns none.
  std::optional<std::string_view> body(const Exchange& exchange, std::string& storage) const;

 private:
  /// Executes a registration if the preconditions of the request are true for its instance.
  void register_if_true(const ExchangePtr& exchange, core::Register command, bool wait_for_peer,
                        std::function<void(core::Outcome)> done);
  /// Executes a command, and responds with the new state of the instance.
  void run(const ExchangePtr& exchange, core::Command command, WriteOptions options);
  /// If the body is invalid, responds with the error and returns none.
  std::optional<core::SetOverride> read_drain(const Exchange& exchange, std::string default_owner) const;
  /// Executes the command for each machine, and responds with those that it has changed.
  template <class Command>
  void run_for_hosts(const ExchangePtr& exchange, Command command, std::vector<core::DrainedMachine> machines,
                     WriteOptions options);

  Registry& registry_;
  Access& access_;
  const Settings& settings_;
  Retire retire_;
};

}  // namespace muster::api::v1
