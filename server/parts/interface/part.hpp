#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "config/endpoint.hpp"
#include "config/keys.hpp"
#include "proto/v1/json_writer.hpp"
#include "server/api/apis.hpp"
#include "server/api/common/configuration_request.hpp"
#include "server/net/server.hpp"
#include "server/parts/interface/reporter.hpp"

// The interface of the daemon's optional parts. server/parts/parts.cpp lists them.
namespace muster::parts {

/// What a part may use. All of it outlives the part, and belongs to the registry loop.
struct Surroundings {
  boost::asio::io_context& loop;
  api::Registry& registry;
  api::Background& background;
  api::Apis& apis;
  net::Server& server;  ///< for ports of the part's own
  /// By PartKind::listen_key. Each host is an IP address.
  std::map<std::string_view, config::Endpoint> listen_addresses;
  std::size_t open_files_max = 0;  ///< of the process
  model::Origin origin;
  std::string version;
  std::function<void(const std::string&)> inform;
  std::function<void(const std::string&)> warn;
  /// Call it when Part::import() has changed, but not from a follower or a constructor.
  std::function<void()> import_changed;
  api::OnConfigurationRequest on_configuration_request;
};

/// A part exists only while it is configured, so it costs nothing otherwise.
class Part : public Reporter {
 public:
  /// Called at the start, and after each reload. If it throws net::CannotListen, the start is refused.
  virtual void configure(const config::Settings& settings) = 0;
  /// The last client has been served. Call `done` when all is sent, or by the deadline.
  virtual void drain(std::chrono::milliseconds /*deadline*/, std::function<void()> done) { std::exchange(done, {})(); }
  virtual core::Import import() const { return core::Import::none; }
  /// Writes further members of GET /v1/peers.
  virtual void describe(v1::JsonWriter& /*out*/) const {}
};

template <class SomePart>
std::unique_ptr<Part> make_part(const Surroundings& surroundings) {
  return std::make_unique<SomePart>(surroundings);
}

/// An option of the command line that sets a key. It may be repeated if the key is a list.
struct Flag {
  const char* name;  ///< "--dns-listen"
  std::string_view key;
  const char* value_name;  ///< for --help: "HOST:PORT"
  const char* help;
};

/// What the daemon knows of a part, also while it is not configured. Only the first three members are required.
struct PartKind {
  /// Of static lifetime. They write a struct of the part, which it reads with `settings.parts.get<T>()`.
  config::Keys keys;
  bool (*is_configured)(const config::Settings& settings) = nullptr;
  std::unique_ptr<Part> (*make)(const Surroundings& surroundings) = nullptr;
  std::vector<Flag> flags = {};
  std::string_view clients = {};  ///< whose clients it serves, for the first line of --help

  // The following members count only while the part is configured.

  /// Returns why the node must not start, such as a file that cannot be read, or an empty text. Any thread.
  std::string (*problem_of)(const config::Settings& settings) = nullptr;
  /// Change what the listener and the general APIs are given, at the start and at each reload.
  void (*adjust_limits)(net::Limits& limits) = nullptr;
  void (*adjust_apis)(const config::Settings& settings, api::Apis::Settings& apis) = nullptr;
  bool imports = false;  ///< a node that starts with this part waits for Part::import()
  /// The setting with the HOST:PORT at which the part serves clients, if it does. It is checked as `listen` is.
  std::string_view listen_key = {};
  std::uint16_t grpc_port_offset = 0;  ///< if not 0, the part also listens at that port plus this
  bool only_reads = false;             ///< clients cannot write at that port, so any address is safe without tokens
  std::size_t open_files = 0;          ///< for sockets that net::Server does not count; see open_files_granted()
};

/// How many of the file descriptors that a part wants are kept free for it.
inline std::size_t open_files_granted(std::size_t wanted, std::size_t open_files_max) {
  return std::min(wanted, open_files_max / 8);
}

}  // namespace muster::parts
