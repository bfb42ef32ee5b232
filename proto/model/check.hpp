#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "proto/model/ip_address.hpp"
#include "proto/model/status.hpp"

// The check of an instance that has no lease, and its results. These are only values: `server/core/health` has the
// rules.
namespace muster::model {

/// With `ttl`, the instance reports the result itself, at least once per interval. A check is `unknown` if a later
/// release has stored it, and this one cannot read it.
enum class CheckKind : std::uint8_t { none, tcp, http, https, grpc, ttl, unknown };
/// The names are stored, so they never change.
inline constexpr auto check_kind_names =
    std::to_array<std::string_view>({"none", "tcp", "http", "https", "grpc", "ttl"});
static_assert(check_kind_names.size() == static_cast<std::size_t>(CheckKind::unknown));
std::string_view to_string(CheckKind kind);
std::optional<CheckKind> parse_check_kind(std::string_view name);

/// The values are stored.
enum class CheckState : std::uint8_t { passing, warning, failing, expired };

/// Only a named check can ask for more than verification. Each number is 0 unless it was given.
struct CheckOptions {
  static constexpr std::uint32_t interval_max_ms = 30U * 24 * 3'600'000, timeout_max_ms = 300'000;
  /// The values are stored.
  enum class Transport : std::uint8_t { usual, tls, plain };

  // These two are set if Check's whole seconds, within their limits, cannot say the same.
  std::uint32_t interval_ms = 0;
  std::uint32_t timeout_ms = 0;
  // So many results in a row change the state.
  std::uint32_t passes_to_recover = 0;
  std::uint32_t failures_to_warn = 0;
  std::uint32_t failures_to_fail = 0;
  Transport transport = Transport::usual;
  bool no_redirects = false;
  std::string server_name = {};  ///< for TLS, in place of the host name
  std::string body = {};
  bool verifies = false;           ///< the certificate of the target; it is decided when the check is registered
  std::string verified_name = {};  ///< the host that the definition named, if the nodes connect to another in its place
  bool trusts_system = false;      ///< the system's CAs count too; not for the checks that 0.7.0 has stored

  void set_verification(bool wanted) { verifies = trusts_system = wanted; }
  bool operator==(const CheckOptions&) const = default;
};

struct Check {
  static constexpr std::uint32_t interval_max_s = 3'600, timeout_max_s = 30;
  static constexpr std::uint32_t span_max_s = 365 * 24 * 3'600;  ///< of a TTL, and of `remove_after_s`
  static constexpr std::size_t path_bytes_max = 512, note_bytes_max = 256;

  CheckKind kind = CheckKind::none;
  std::uint32_t interval_s = 10;
  std::uint32_t timeout_s = 2;
  std::uint16_t port = 0;                 ///< 0 for the port of the instance
  bool resolve = false;                   ///< the address of the instance follows its host name
  std::string path = {};                  ///< with the query; for gRPC, the name of the service
  std::string host = {};                  ///< an address or a name to connect to, in place of the instance
  std::string method = {};                ///< empty for GET
  std::vector<std::string> headers = {};  ///< each "Name: value"
  bool tls = false;                       ///< for gRPC, also at a port that is not the secure one

  // These have no part in a run of the check.
  bool starts_passed = false;        ///< a new instance is UP before the first result
  std::uint32_t remove_after_s = 0;  ///< the instance is removed when this check has failed for so long; 0 for never
  /// The last report of a `ttl`. Among several checks that the nodes run, `failing` marks those that had failed when
  /// the instance last became unreachable. A named check that they run can also have a `warning`.
  CheckState state = CheckState::passing;
  std::string note = {};  ///< of the report that changed the state
  std::string id = {};    ///< reports name it
  std::string name = {};
  std::string description = {};

  CheckOptions options = {};
  std::string unread = {};  ///< what a later release has added, or all of an unknown check; it is stored again as it is

  std::chrono::milliseconds interval() const {
    return options.interval_ms != 0 ? std::chrono::milliseconds(options.interval_ms) : std::chrono::seconds(interval_s);
  }
  std::chrono::milliseconds timeout() const {
    return options.timeout_ms != 0 ? std::chrono::milliseconds(options.timeout_ms) : std::chrono::seconds(timeout_s);
  }
  /// Whether this node can run it.
  bool is_run() const { return kind != CheckKind::none && kind != CheckKind::ttl && kind != CheckKind::unknown; }
  bool fails() const { return state >= CheckState::failing; }
  bool operator==(const Check&) const = default;
};

/// An instance may have several checks, which must all pass.
inline constexpr std::size_t checks_max = 8, checks_bytes_max = std::size_t{16} * 1024;
bool fit_into_payload(std::span<const Check> checks);
/// Bytes to hash, which are the same in all releases.
std::string fingerprint_of(const Check& check);

// The stored form. Only the packed instance and server/core/encoding may use it.
std::string stored_check(const Check& check);
std::string stored_checks(std::span<const Check> checks);
/// Reads the first of several.
Check read_stored_check(std::string_view text);
std::vector<Check> read_stored_checks(std::string_view text);

/// The status that an instance with these checks reports.
Status reported_by(std::span<const Check> checks);

/// Whether the text may be sent as one line of the headers of a request.
bool is_header_line(std::string_view text);

/// Whether the text may be sent as the path or the host of a request: it has only visible ASCII characters.
bool is_request_text(std::string_view text);

/// Whether a check may connect to this address. Loopback and link-local addresses count only if a network lies within
/// that range, since they reach the node's own host and the metadata service of its cloud.
bool may_check(const IpAddress& address, std::span<const IpNetwork> allow);

/// The values are part of the peer protocol.
enum class CheckOutcome : std::uint8_t {
  passed,
  // The instance has said that it fails:
  http_status,
  grpc_status,
  not_serving,
  // Something has answered:
  refused,
  bad_response,
  // Silence:
  timed_out,
  no_route,
  name_not_allowed,
  // The node has not tried:
  not_allowed,
  untried,
};

struct CheckResult {
  /// The status of `name_not_allowed` if the name has no address at all.
  static constexpr std::uint16_t unresolved_name = 1;
  /// The statuses of `bad_response` if the TLS handshake has failed.
  static constexpr std::uint16_t tls_failed = 1, untrusted_certificate = 2, certificate_of_other_name = 3,
                                 outdated_certificate = 4, client_certificate_refused = 5;
  /// The statuses of `not_allowed` if the node lacks what the handshake needs.
  static constexpr std::uint16_t no_authorities = 1, own_certificate_unusable = 2;

  CheckOutcome outcome = CheckOutcome::untried;
  std::uint16_t status = 0;  ///< of `http_status` and `grpc_status`
  std::string address = {};  ///< the address that the host name has now; empty if it has not changed
  std::uint8_t failed = 0;   ///< a bit for each check that was run and has not passed
  std::uint8_t warned = 0;   ///< a bit for each that has passed with a warning

  bool passed() const { return outcome == CheckOutcome::passed; }
  bool is_answer() const { return !passed() && outcome <= CheckOutcome::not_serving; }
  bool is_silence() const { return outcome >= CheckOutcome::timed_out && was_tried(); }
  bool was_tried() const { return outcome < CheckOutcome::not_allowed; }
  bool operator==(const CheckResult&) const = default;
};

/// The name in the API.
std::string_view to_string(CheckOutcome outcome);
/// A few words for operators: "HTTP status 503".
std::string describe(const CheckResult& result);

}  // namespace muster::model
