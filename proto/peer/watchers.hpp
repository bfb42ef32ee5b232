#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

// The messages with which nodes ask each other who watches a service. They concern connections and not the registry,
// so they are no Message, and the core never sees them.
namespace muster::peer {

inline constexpr std::size_t watcher_rows_max = 1000;
inline constexpr std::size_t watcher_identities_max = 100;
/// The longest identity, address or client.
inline constexpr std::size_t watcher_text_bytes_max = 100;

enum class WatchKind : std::uint8_t { stream, long_poll, poll };
/// How a watcher has asked for the service: by its name, by a VIP address of an instance, or by asking for all.
enum class WatchVia : std::uint8_t { service, vip, all };

/// The watchers of one node that are equal in the first five fields.
struct WatcherRow {
  std::string identity;
  std::string address;
  std::string client;  ///< the User-Agent; any bytes
  WatchKind kind = WatchKind::stream;
  WatchVia via = WatchVia::service;
  std::uint64_t count = 0;
  std::int64_t since_ms = 0;

  auto operator<=>(const WatcherRow&) const = default;
};

/// The number of watchers of each identity.
using WatcherIdentities = std::vector<std::pair<std::string, std::uint64_t>>;

inline constexpr std::size_t calls_max = 1000;  ///< in each direction
inline constexpr std::size_t call_name_bytes_max = 1024;

/// Which calls a node is asked for.
enum class CallScope : std::uint8_t {
  both,           ///< to and from one service
  incoming,       ///< to one service
  unknown_names,  ///< to all names without instances
};

/// How the caller is known. The best evidence comes first.
enum class CallerEvidence : std::uint8_t {
  named,    ///< the watcher has said which service it is
  address,  ///< the service has an instance at the watcher's address
  none,     ///< only the address is known
};

/// One service, or one address, watches a name.
struct Call {
  std::string callee;
  CallerEvidence evidence = CallerEvidence::named;
  std::string caller;   ///< empty without evidence
  std::string address;  ///< of one such watcher

  auto operator<=>(const Call&) const = default;
};

/// The calls that the watchers of one node show.
struct Calls {
  std::vector<Call> incoming;
  std::vector<Call> outgoing;
  std::uint64_t streams_of_all = 0;  ///< they follow all services, so they show no call
  bool truncated = false;

  bool operator==(const Calls&) const = default;
};

/// The watchers of one service at one node.
struct Watchers {
  std::uint64_t total = 0;
  bool truncated = false;        ///< `rows` does not have all
  std::vector<WatcherRow> rows;  ///< the first ones in their order
  WatcherIdentities identities;  ///< those with the most watchers
  /// In place of the rest, if the request has asked for it.
  std::optional<Calls> calls = {};

  bool operator==(const Watchers&) const = default;
};

struct WatchersRequest {
  std::uint64_t id = 0;
  std::string service;
  std::size_t limit = 0;  ///< the most rows
  std::optional<CallScope> calls = {};
};

struct WatchersResponse {
  std::uint64_t id = 0;
  Watchers watchers;
};

using WatchersMessage = std::variant<WatchersRequest, WatchersResponse>;

std::string encode_watchers(const WatchersRequest& request);
std::string encode_watchers(const WatchersResponse& response);

/// Returns none for other kinds of messages, and for damaged ones.
std::optional<WatchersMessage> decode_watchers(std::string_view bytes);

}  // namespace muster::peer
