#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/error.hpp"
#include "muster/registration.hpp"
#include "muster/service.hpp"
#include "muster/settings.hpp"

namespace muster {

/// The version of this library.
inline constexpr const char* version = "0.8.0";

/// The nodes that a client knows.
struct Nodes {
  std::vector<std::string> order;                                ///< All nodes, the home node first.
  std::vector<std::string> configured;                           ///< From the settings.
  std::vector<std::string> discovered;                           ///< From other nodes. Sorted.
  std::map<std::string, std::chrono::milliseconds> quarantined;  ///< With the time that is left.
  std::string current;  ///< The node that gets the next request. Empty if all sent Retry-After.
};

/// Counts events since the start of the client.
struct Stats {
  std::uint64_t requests = 0;
  std::uint64_t failures = 0;  ///< Requests that count as failures of a node.
  std::uint64_t polls = 0;     ///< Polls with a response.
  std::uint64_t not_modified = 0;
  std::uint64_t renewals = 0;
  std::uint64_t registrations = 0;
  std::uint64_t streams = 0;    ///< Streams of changes that worked.
  std::uint64_t changes = 0;    ///< Events that a stream has sent.
  bool watching = false;        ///< Whether a stream works now.
  std::uint64_t ejections = 0;  ///< Of endpoints, since calls to them failed.
  std::uint64_t cache_writes = 0;
  std::uint64_t cache_errors = 0;
  std::uint64_t cache_ignored = 0;
  std::string last_error;
  std::string last_cache_error;
};

/// The address that an instance registers, and its source.
struct Address {
  Address() = default;
  Address(std::string address, std::string source) : ip(std::move(address)), why(std::move(source)) {}
  std::string ip;              ///< If it is empty, the node records the address from which the request comes.
  std::string why = "caller";  ///< given, MUSTER_ADDRESS, POD_IP, route or caller
};

/// A client of one cluster. Create one, use it for all services, and close it at the end.
///
/// It has one thread for all its requests, and another one for the disk if it has a cache folder. All functions are
/// thread-safe, except for moving and destroying. Do not close or destroy a client in one of its callbacks. Functions
/// that would have to wait there return an error, but `register_instance` returns at once, and `address` is empty.
///
/// **Static objects.** A client may be one. Its destructor needs no other static object of this library.
///
/// **Fork.** A child process has no copy of the threads. Create a new client there. The functions of the old one return
/// errors, and its destructors do nothing: the registrations belong to the parent.
class Client {
 public:
  /// Sends nothing before the first registration or service.
  static Result<Client> create(Settings settings = {});

  Client(Client&& other) noexcept = default;
  Client& operator=(Client&& other) noexcept;
  /// Cancels the registrations without a drain, and takes at most `stop_timeout`. Call `close` before it to drain them.
  ~Client();

  /// Registers an instance, and renews its lease until the result is destroyed. Waits for a response, at most for
  /// `ready_timeout`. If there is none by then, the state is `registering`, and the client continues to try. If a node
  /// refuses the request as wrong, the state is `refused`, and the error says why.
  Result<Registration> register_instance(const NewInstance& instance);

  /// Begins to poll a service, unless the client polls it already. Returns an error if the name is wrong, a limit is
  /// reached, or the client is closed. With equal options, all results share what is known about the endpoints.
  Result<Service> service(std::string_view name, const ServiceOptions& options = {});

  /// Drains and cancels all registrations at the same time, then stops the client. Waits at most for `drain` and
  /// `stop_timeout`, and then for each `ActiveCall`, at most for 30 seconds. With a drain of 0 it does not wait for
  /// calls. Returns an error if no node accepted a cancel, or if calls are left. A second call does nothing.
  Result<void> close();
  Result<void> close(std::chrono::milliseconds drain);

  /// Drains and cancels all registrations on SIGTERM. The program can serve requests meanwhile, and find services
  /// until `close`. After the cancel, `then` runs on a thread of its own. When all clients that called this function
  /// are done, the program's own handler gets the signal. Without a handler and without `then`, the signal ends the
  /// program. A second SIGTERM takes effect at once.
  ///
  /// The program may install its handler before or after this call. The client notices a later one within 100 ms, and
  /// in `register_instance`. A program that blocks the signal for `sigwait` or `signalfd` calls `close` instead.
  void close_on_sigterm(std::function<void()> then = {});

  Nodes nodes() const;
  Stats stats() const;
  /// The address that an instance without one registers.
  Address address() const;

 private:
  explicit Client(std::shared_ptr<registry::Core> core) : core_(std::move(core)) {}
  std::shared_ptr<registry::Core> core_;
};

}  // namespace muster
