#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/api/access/access.hpp"
#include "server/api/common/command_batch.hpp"
#include "server/api/common/configuration_request.hpp"
#include "server/api/nacos/earlier_readers.hpp"
#include "server/api/nacos/holders.hpp"
#include "server/api/nacos/instances.hpp"
#include "server/api/nacos/lists.hpp"
#include "server/api/nacos/settings.hpp"

namespace muster::api::nacos {

/// The lease that a node renews for a gRPC connection. Python's client registers again up to 30 s after it has lost its
/// connection.
inline constexpr model::LeaseTerms connection_lease{5, 60};

/// For /metrics.
struct Counts {
  std::size_t connections = 0;
  std::size_t instances = 0;  ///< that connections keep alive
  std::size_t subscriptions = 0;
  std::size_t subscription_bytes = 0;  ///< an estimate of their memory, without their cached lists
  std::uint64_t pushes = 0;
  /// Over gRPC, by a type of static lifetime.
  std::map<std::string_view, std::uint64_t> requests = {{"other", 0}};
  /// Over gRPC and HTTP.
  std::map<wire::Code, std::uint64_t> failures = {{wire::Code::not_implemented, 0}};
};

/// Gets the first failure of a request, if it had any.
using Done = std::function<void(std::optional<wire::Failure>)>;
CommandBatch::Done with_first_failure(Done done);

/// The steps that requests over HTTP and gRPC have in common, and what they work on. Runs on the registry loop.
class Naming {
 public:
  using Warn = std::function<void(const std::string&)>;

  /// The references must outlive this object. `slots` are those of core::Bodies.
  Naming(Registry& of_node, Background& background, Access& rules, core::SendAway& leaving,
         std::array<std::size_t, 2> slots, Settings initial, Warn warn);

  /// Clients over a rate limit are delayed and never refused: some would not repeat a registration.
  std::optional<wire::Failure> admit(Request& request, Role role, Traffic traffic);
  /// Call it after admit(). Maps the names, and checks the role for this service.
  wire::OrFailure<wire::ServiceName> service_to_write(const Request& request, Role role, const wire::Names& names);
  wire::OrFailure<ListQuery> list_query(const Request& request, wire::Names names, std::string clusters,
                                        bool healthy_only) const;
  /// The command lacks only its lease.
  wire::OrFailure<core::Register> registration(const Request& request, const wire::ServiceName& service,
                                               wire::Host host);
  /// Executes it. The instance keeps its mark, or inherits that of its predecessor.
  void register_instance(const core::CallerPtr& caller, core::Register command,
                         std::function<void(core::Outcome)> done);
  /// Registers an instance that no connection holds: one with heartbeats, or a persistent one. Such a program is known
  /// by its address and port, so it leaves the cluster in which it was before.
  void register_program(const Request& request, const wire::ServiceName& service, const wire::Host& host, Done done);
  void cancel_program(const core::CallerPtr& caller, const wire::ServiceName& service, const wire::Host& address,
                      Done done);
  /// Whether a gRPC connection has registered the instance, at any node.
  bool is_held(const core::Entry& entry);
  /// The instance that no connection holds, with this address and port, in whichever cluster. May be null.
  core::EntryPtr instance_of_program(const wire::ServiceName& service, const wire::Host& address);
  /// For an instance that sends a heartbeat: the lease that its mark asks for, if it has another.
  std::optional<model::LeaseRequest> marked_lease(const core::Entry& entry);
  /// When Nacos would have removed an instance that has ended here, by the wall clock.
  core::WallMs removal_ms(const core::Entry& ended);
  /// A program is deregistered by its address and port, in whichever cluster it is. This finds such a request for a
  /// persistent instance: see core/merge/late_removals.hpp.
  std::vector<core::Command> late_removal_of(const core::Entry& entry);
  /// To find no instance is a success, unless this node has yet to hear from its peers. An instance stays if a
  /// connection holds it whose client still runs; only a caller over gRPC waits to learn that. As in Nacos, it also
  /// stays if the request is wrong about whether it is ephemeral.
  void cancel(const core::CallerPtr& caller, const std::vector<core::EntryPtr>& entries, bool ephemeral, Done done);
  /// Fails while this node's lists would be incomplete.
  std::optional<wire::Failure> check_ready();

  /// The first call logs what the operator can do.
  wire::Failure refuse_persistent(const Request& request, const core::Key& key);
  /// Returns the failure of a registration. If a setting has caused it, operators are told.
  wire::Failure noted(const Request& request, const core::Key& key, wire::Failure failure);

  Registry& registry;
  Access& access;
  core::SendAway& send_away;
  Settings settings;
  Lists lists;
  Instances instances;
  Holders holders;
  EarlierReaders earlier_readers;
  Counts counts;
  /// Called for each request for a list over HTTP, with the key of its service and the client's `app`.
  using OnPoll = std::function<void(const Request&, std::string_view service, std::string_view app)>;
  OnPoll on_poll = [](const Request&, std::string_view, std::string_view) {};
  OnConfigurationRequest on_configuration_request = [](const Request&, const ConfigurationRequest&) {};

 private:
  const Warn warn_;
  bool logged_persistent_ = false;
};

wire::Failure forbidden_failure(const Problem& problem);
/// See EarlierReaders.
wire::Failure refilling_failure();
/// Why a write has failed. To cancel an unknown instance is a success.
std::optional<wire::Failure> write_failure(const core::Outcome& outcome);
std::optional<wire::Failure> first_failure(const std::vector<core::Outcome>& outcomes);

}  // namespace muster::api::nacos
