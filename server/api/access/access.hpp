#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "proto/model/instance.hpp"
#include "proto/model/limits.hpp"
#include "server/api/access/rate_limiter.hpp"
#include "server/api/access/token_use.hpp"
#include "server/api/access/tokens.hpp"
#include "server/api/http/client_address.hpp"
#include "server/api/http/http.hpp"
#include "server/api/http/problem.hpp"

namespace muster::api {

class TakenNames;

/// Each kind of request has a rate limit of its own.
enum class Traffic : std::uint8_t { heartbeat, write, read, full_read };
inline constexpr std::array<std::string_view, 4> traffic_names{"heartbeats", "writes", "reads", "full_reads"};

/// What the clients of an API get when they are over a limit. Heartbeats are always delayed.
enum class Overload : std::uint8_t {
  refuse,  ///< 429
  delay,   ///< the usual response, but later: for clients that would take the node for dead, and ask all others
};

enum class RefusalReason : std::uint8_t {
  no_token,
  unknown_token,
  missing_role,
  no_certificate,
  foreign_page,
  rate_limit,
  unknown_certificate,
  expired_token,
  wrong_network
};
inline constexpr std::array<std::string_view, 9> refusal_names{
    "no_token",   "unknown_token",       "missing_role",  "no_certificate", "foreign_page",
    "rate_limit", "unknown_certificate", "expired_token", "wrong_network"};

struct AccessSettings {
  Roles anonymous;  ///< of clients without a valid token
  bool require_certificate = false;
  unsigned failures_per_minute = 60;                        ///< for each address and reason
  std::array<unsigned, traffic_names.size()> per_second{};  ///< for each identity, by Traffic; 0 means no limit
  bool limit_without_tokens = false;
  std::vector<model::IpNetwork> trusted_proxies;
};

/// Counts since the start, for /metrics.
struct AccessCounts {
  std::array<std::uint64_t, refusal_names.size()> refused{};    ///< by RefusalReason
  std::array<std::uint64_t, traffic_names.size()> throttled{};  ///< by Traffic
  std::uint64_t anonymous = 0;                                  ///< requests that only the anonymous roles allowed
};

/// What a client may do, and how the node knows it.
struct Standing {
  bool checked = false;               ///< the node has tokens
  std::string_view authenticated_by;  ///< "token" or "certificate"; empty without an identity
  std::vector<std::string> roles;     ///< its own and the anonymous ones, as the tokens file has them
  TokenLimits limits;
};

/// A setting of this node does not allow a request.
struct SettingRefusal {
  std::string_view setting;  ///< its key; empty if the request was refused for another reason
  std::string reason;        ///< for people: a sentence without a capital and a full stop
};

inline SettingRefusal setting_refusal(const model::FieldError& error) {
  return {error.setting, error.field + " " + error.message};
}

inline SettingRefusal inflated_body_refusal() {
  return {"http.inflated_body_bytes", "its body is too large"};
}

/// For a caller behind a proxy that this node does not trust.
inline SettingRefusal unknown_address_refusal() {
  return {"http.trusted_proxies", "it has no address, and came through a proxy"};
}

/// Decides whether a request may use its route, and how often. Each API asks it when it has found the route. Without
/// tokens, every client has all roles. Runs on the loop of the sessions.
class Access {
 public:
  struct Sources {
    std::function<core::Monotonic()> now = [] { return core::Monotonic{0}; };
    std::function<core::WallMs()> wall_ms = [] { return core::WallMs{0}; };
    std::function<bool(const std::string& service)> has_instances = [](auto&&) { return false; };
    /// For the audit log. Above the limit for failures, `refused_again` is called instead.
    std::function<void(const Request&, RefusalReason, const Problem&)> refused = [](auto&&...) {};
    std::function<void()> refused_again = [] {};
    /// For the log. Called once a minute for each client and reason, and 30 times a minute in all, at most.
    std::function<void(const std::string&)> warn = [](auto&&) {};
    std::function<void(const core::Caller&, const core::Key&, const SettingRefusal&)> registration_refused =
        [](auto&&...) {};
    const TakenNames* taken_names = nullptr;  ///< must outlive this object; only a node with tokens needs it
  };

  Access() : Access({}, {}) {}
  Access(AccessSettings settings, Sources sources);

  void reconfigure(AccessSettings settings);
  /// The tokens apply from the next request on, also on open connections.
  void set_tokens(std::shared_ptr<const Tokens> tokens);
  /// Call it about once a second while tokens can expire. Returns true if one has done so since the last call: then
  /// check the open streams and connections again, as after set_tokens(). Requests do not depend on it.
  bool pass_time();
  bool has_expiring_tokens() const { return tokens_ && tokens_->has_expiries(); }
  const TokenUse& token_use() const { return token_use_; }

  /// Returns why the request is refused, if it is. Adds the identity to `request.caller`, sets `request.may_read`, and
  /// marks the connection if the client is over a limit.
  std::optional<Problem> admit(Request& request, Role role, Traffic traffic, Overload overload);
  /// Call it after admit(), for each service that the request names. `service` is in the form of
  /// model::service_key().
  std::optional<Problem> check_service(const Request& request, Role role, std::string_view service);
  /// The same for a service that was found by an id or a host. The refusal names it only to those who may read it.
  std::optional<Problem> check_found_service(const Request& request, Role role, std::string_view service);
  /// Sets `request.may_read` for a response that is only about this service.
  void narrow_to(Request& request, std::string_view service) {
    if (!request.may_read) request.may_read = !service.empty() && has_role(request, Role::read, service);
  }
  /// Call it for a registration, after check_service(). Refuses a new service whose name leads to that of another team:
  /// see TakenNames. If the client has chosen the VIP addresses, pass the instance too. Eureka clients find instances
  /// by them, so each needs the role if it is the name of a service, is claimed in the tokens file, or is another
  /// team's.
  std::optional<Problem> check_names(const Request& request, const std::string& service,
                                     const model::Instance* instance = nullptr) {
    return tokens_ ? check_names_with_tokens(request, service, instance) : std::nullopt;
  }
  /// Whether admit() will find the role. Call it for a request whose body has not arrived.
  bool will_have_role(Request head, Role role);
  /// Like check_service(), but counts and reports nothing.
  bool has_role(const Request& request, Role role, std::string_view service);
  /// Whether the author of a stored write may change this service, by today's tokens. A record has only the author's
  /// name, so every token of that name must allow it. An expiry does not undo what a token has written.
  bool author_may_change(std::string_view author, std::string_view service) const;
  /// All identities that may change this service. The empty one stands for clients without a token.
  std::vector<std::string> authors_of(std::string_view service) const;
  /// Whether everybody who may register `source` may register `target` too. A registration does not name its author, so
  /// only then may a part of it pass to the other service.
  bool may_pass_on(std::string_view source, std::string_view target) const;
  /// Whether this author has the name of a token.
  bool is_known_author(std::string_view author) const;
  bool has_tokens() const { return tokens_ != nullptr; }
  bool has_anonymous_roles() const { return has_anonymous_roles_; }
  /// Whether admit() will find a valid token or certificate. Precondition: has_tokens().
  bool is_identified(Request request);
  /// Call it after admit(). Refuses a token that is not valid, and a client that lacks a required certificate.
  std::optional<Problem> describe(const Request& request, Standing& out);
  /// Whether the last request of this connection would still be allowed to read, and the same services.
  bool may_still_read(Connection& connection);
  /// Counts and reports a refusal. Returns false if the address of the client has had too many.
  bool note_refusal(const Request& request, RefusalReason reason, const Problem& problem);
  /// Tells operators of a registration that an API refuses because of a setting; the core's refusals need no call.
  /// Call it after admit(), and before the response. `key` has the names that are known. It does nothing if the client
  /// may not register that service anyway, so that nobody can put text before another team.
  void note_refused_registration(const Request& request, const core::Key& key, const SettingRefusal& refusal);
  /// The same for a request of any kind whose body is not read. It does nothing unless that is a registration.
  void note_refused_request(const Request& request, const SettingRefusal& refusal);
  /// The same for a request that admit() has not seen. It authenticates the caller itself.
  void note_refused_head(Request head, const SettingRefusal& refusal);
  /// Logs something about a client, within the limits of Sources::warn.
  void warn(const core::Caller& caller, std::string_view what, const std::string& detail);

  /// Shared by all APIs.
  ClientAddresses& client_addresses() { return client_addresses_; }
  /// The client of a request that RequestFilter may not have seen.
  core::CallerPtr client_of(const Request& head);
  const AccessCounts& counts() const { return counts_; }

 private:
  void authenticate(Request& request);
  void identify(Connection& connection);
  const Identity* identity_of(Connection& connection);
  bool allows(Connection& connection, Role role, std::string_view service);
  const ServiceFilter& readable_by(Connection& connection);
  std::optional<Problem> check_names_with_tokens(const Request& request, const std::string& service,
                                                 const model::Instance* instance);
  std::optional<Problem> check_new_service(const Request& request, const std::string& service);
  std::optional<Problem> check_vips(const Request& request, const std::string& service,
                                    const model::Instance& instance);
  bool is_vip_of_others(const Request& request, const std::string& service, std::string_view vip);
  Problem refuse(const Request& request, Role role, std::string_view service, bool may_ask_to_wait);
  /// `needed` completes "lacks the role".
  Problem refuse(const Request& request, const std::string& needed, bool may_ask_to_wait = false);
  Problem refuse_by_limit(const Request& request);
  Problem refuse_without_certificate(const Request& request);
  std::optional<Problem> limit_rate(const Request& request, Traffic traffic, Overload overload);

  AccessSettings settings_;
  bool has_anonymous_roles_ = !settings_.anonymous.texts().empty();
  Sources sources_;
  std::shared_ptr<const Tokens> tokens_;
  std::uint64_t generation_ = 0;  ///< changes with the tokens, and when one expires
  std::optional<core::WallMs> next_expiry_;
  TokenUse token_use_;
  std::array<RateLimiter, traffic_names.size()> rates_;
  std::map<const Identity*, ServiceFilter> filters_;  ///< of those who have read with these tokens and settings
  RateLimiter failures_;
  RateLimiter warnings_;
  AccessCounts counts_;
  ClientAddresses client_addresses_;
  bool warned_of_password_ = false;
};

}  // namespace muster::api
