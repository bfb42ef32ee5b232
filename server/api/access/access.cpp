#include "server/api/access/access.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "proto/model/escape.hpp"
#include "proto/model/ip_address.hpp"
#include "proto/model/service_name.hpp"
#include "proto/v1/json_writer.hpp"
#include "server/api/access/registration_paths.hpp"
#include "server/api/access/taken_names.hpp"
#include "server/api/http/content.hpp"
#include "server/core/encoding/author.hpp"

namespace muster::api {

/// Saves hashing the token at each heartbeat. A proxy sends the tokens of many clients over one connection, so each
/// request is compared with it.
struct Login {
  std::string authorization;
  bool bare = false;                                   ///< `authorization` is Request::token, not a header
  std::uint64_t generation = 0;                        ///< of the tokens that `line` points into; 0 before the search
  const Identity* line = nullptr;                      ///< of the tokens file
  const Identity* identity = nullptr;                  ///< the same, or null if a limit of that line refuses the client
  RefusalReason limit = RefusalReason::expired_token;  ///< which one does
  core::CallerPtr caller;                              ///< as the last request had it
  core::CallerPtr identified;                          ///< the same with the name of `line`
  TokenUse::Hold use;                                  ///< null unless the token can expire
  bool counted = false;                                ///< the request is in AccessCounts::anonymous
  bool only_tests_token = false;                       ///< the request asks who it is, as a sign-in does
};

namespace {

constexpr std::chrono::minutes one_minute{1};
constexpr unsigned burst_seconds = 2;
constexpr unsigned warnings_per_minute = 30;
/// No header with a token is so long. The rest is ignored, so that a stranger cannot make a connection keep more.
constexpr std::size_t authorization_bytes_max = 1024;
/// How many VIP addresses without a role an instance may have.
constexpr std::size_t free_vips_max = 16;
constexpr std::size_t shown_service_bytes = 200;

/// An IPv4 address, or the /64 of an IPv6 address, since one host can have all of that.
std::string network_name(const std::string& address) {
  auto six = address.find(':') == std::string::npos ? std::nullopt : model::parse_ip_address(address);
  if (!six) return address;
  std::fill(six->bytes.begin() + 8, six->bytes.end(), 0);
  return model::to_string(*six);
}

/// Whether this VIP address, in lower case, could harm the clients of other services. Clients differ in how they
/// convert and trim characters outside ASCII. And eureka-js-client fails if the name is a member of every JavaScript
/// object.
bool is_risky_vip(std::string_view name) {
  static constexpr std::array<std::string_view, 7> members{
      "constructor",    "hasownproperty", "isprototypeof", "propertyisenumerable",
      "tolocalestring", "tostring",       "valueof"};
  return name.starts_with("__") || std::find(members.begin(), members.end(), name) != members.end() ||
         std::any_of(name.begin(), name.end(), [](char c) { return c < ' ' || c > '~'; });
}

/// Lists the names of a client certificate, as far as they fit into a line of the log.
std::string certificate_names_text(const std::vector<CertificateName>& names) {
  constexpr std::size_t bytes_max = 500;
  std::string out;
  for (const CertificateName& name : names) {
    if (!out.empty()) out += ", ";
    if (out.size() + name.text.size() > bytes_max) return out + "...";
    out += "cert:" + name.text;
  }
  return out.empty() ? "it has no name" : "tried " + out;
}

std::string needed_role(Role role, std::string_view service = {}) {
  return role_text(role, service.substr(0, shown_service_bytes));
}

Problem unauthorized(std::string detail) {
  return {401, "unauthorized", "A valid token is needed", std::move(detail), "Authorization", "header", {}};
}

Problem forbidden(std::string detail) {
  return {403, "forbidden", "Not allowed", std::move(detail), {}, {}, {}};
}

Problem too_many_requests(std::string detail, std::string limit) {
  return {429, "too-many-requests", "Too many requests", std::move(detail), {}, {}, std::move(limit)};
}

}  // namespace

Access::Access(AccessSettings settings, Sources sources)
    : settings_(std::move(settings)), sources_(std::move(sources)) {}

void Access::reconfigure(AccessSettings settings) {
  settings_ = std::move(settings);
  has_anonymous_roles_ = !settings_.anonymous.texts().empty();
  filters_.clear();
}

void Access::set_tokens(std::shared_ptr<const Tokens> tokens) {
  tokens_ = std::move(tokens);
  ++generation_;
  filters_.clear();
  next_expiry_ = tokens_ ? tokens_->next_expiry(sources_.wall_ms()) : std::nullopt;
}

bool Access::pass_time() {
  if (!tokens_) return false;
  const core::WallMs now_ms = sources_.wall_ms();
  token_use_.review(*tokens_, now_ms);
  const std::optional<core::WallMs> next = tokens_->next_expiry(now_ms);
  if (std::exchange(next_expiry_, next) == next) return false;
  ++generation_;
  return true;
}

std::optional<Problem> Access::admit(Request& request, Role role, Traffic traffic, Overload overload) {
  Connection& connection = *request.connection;
  const bool lacks_certificate = settings_.require_certificate && !connection.certificate_names;
  if (tokens_ && !lacks_certificate) {
    authenticate(request);
    if (role == Role::open || role == Role::read) connection.readable = readable_by(connection);
  }
  request.may_read = has_role(request, Role::read_all, {});
  if (role == Role::open) return std::nullopt;
  if (lacks_certificate) return refuse_without_certificate(request);
  if (tokens_) {
    if (!allows(connection, role, {})) return refuse(request, role, {}, overload == Overload::refuse);
  } else if (!warned_of_password_ && (request.token ? !request.token->empty() : request.has_header("Authorization"))) {
    warned_of_password_ = true;
    sources_.warn(request.caller->address +
                  " sends a password or token, but this node checks none. To check them, set access.tokens_file");
  }
  return limit_rate(request, traffic, overload);
}

std::optional<Problem> Access::check_service(const Request& request, Role role, std::string_view service) {
  if (allows(*request.connection, role, service)) return std::nullopt;
  return refuse(request, role, service, /*may_ask_to_wait=*/false);
}

std::optional<Problem> Access::check_found_service(const Request& request, Role role, std::string_view service) {
  if (allows(*request.connection, role, service)) return std::nullopt;
  if (has_role(request, Role::read, service)) return check_service(request, role, service);
  return refuse(request, needed_role(role) + " for a service that this request affects");
}

std::optional<Problem> Access::check_names_with_tokens(const Request& request, const std::string& service,
                                                       const model::Instance* instance) {
  if (instance)
    if (auto problem = check_vips(request, service, *instance)) return problem;
  return sources_.taken_names ? check_new_service(request, service) : std::nullopt;
}

std::optional<Problem> Access::check_new_service(const Request& request, const std::string& service) {
  for (const auto& [other, how] : sources_.taken_names->meanings_of_new_service(service)) {
    if (has_role(request, Role::register_, other) || !(sources_.has_instances(other) || tokens_->claim(other)))
      continue;
    // An operator has given it exactly this name.
    const Identity* const identity = identity_of(*request.connection);
    if (identity && service.find('*') == std::string::npos &&
        std::ranges::count(identity->roles.patterns(), service) > 0)
      break;
    return refuse(request,
                  needed_role(Role::register_, service) +
                      ". A pattern with * is not enough, because this name leads to a service of another team, " +
                      std::string(how) + ". Choose another name, or ask for that role");
  }
  return std::nullopt;
}

bool Access::is_vip_of_others(const Request& request, const std::string& service, std::string_view vip) {
  if (!sources_.taken_names) return false;
  const std::vector<std::string> holders = sources_.taken_names->holders_of_new_vip(service, vip);
  return !holders.empty() && std::ranges::none_of(holders, [&](const std::string& holder) {
    return has_role(request, Role::register_, holder);
  });
}

std::optional<Problem> Access::check_vips(const Request& request, const std::string& service,
                                          const model::Instance& instance) {
  const Identity* const identity = identity_of(*request.connection);
  const std::string names = model::service_key(instance.vip_address + ',' + instance.secure_vip_address);
  std::size_t without_role = 0;
  for (std::string_view left = names; !left.empty();) {
    const std::string_view name = split_off(left, ',');  // some clients trim the names, too
    if (name.empty() || (identity && identity->roles.allow(Role::register_, name))) continue;
    if (++without_role <= free_vips_max && !is_risky_vip(name) && !tokens_->claim(name) &&
        !sources_.has_instances(std::string(name)) && !is_vip_of_others(request, service, name))
      continue;
    if (auto problem = check_service(request, Role::register_, name)) {
      problem->detail += " The registration has this name as a VIP address.";
      return problem;
    }
  }
  return std::nullopt;
}

bool Access::has_role(const Request& request, Role role, std::string_view service) {
  if (settings_.require_certificate && !request.connection->certificate_names) return false;
  if (!tokens_) return true;
  const Identity* const identity = identity_of(*request.connection);
  return (identity && identity->roles.allow(role, service)) || settings_.anonymous.allow(role, service);
}

bool Access::author_may_change(std::string_view author, std::string_view service) const {
  const auto may_change = [&](const Roles& roles) { return roles.allow(Role::register_or_operate, service); };
  return !tokens_ || may_change(settings_.anonymous) ||
         (is_known_author(author) &&
          std::ranges::all_of(tokens_->named(core::name_of_author(author)), may_change, &Identity::roles));
}

std::vector<std::string> Access::authors_of(std::string_view service) const {
  std::vector<std::string> out = tokens_ ? tokens_->names() : std::vector<std::string>();
  out.emplace_back();
  std::erase_if(out, [&](const std::string& name) { return !author_may_change(name, service); });
  return out;
}

bool Access::may_pass_on(std::string_view source, std::string_view target) const {
  const auto registers = [](const Roles& roles, std::string_view service) {
    return roles.allow(Role::register_, service);
  };
  if (!tokens_ || source == target || registers(settings_.anonymous, target)) return true;
  return !registers(settings_.anonymous, source) &&
         std::ranges::none_of(tokens_->names(), [&](const std::string& name) {
           return std::ranges::any_of(tokens_->named(name), [&](const Identity& line) {
             return registers(line.roles, source) && !registers(line.roles, target);
           });
         });
}

bool Access::is_known_author(std::string_view author) const {
  return tokens_ && !tokens_->named(core::name_of_author(author)).empty();
}

bool Access::will_have_role(Request head, Role role) {
  if (settings_.require_certificate && !head.connection->certificate_names) return false;
  head.caller = client_of(head);
  if (tokens_) authenticate(head);
  return has_role(head, role, {});
}

bool Access::is_identified(Request request) {
  authenticate(request);
  return identity_of(*request.connection) != nullptr;
}

std::optional<Problem> Access::describe(const Request& request, Standing& out) {
  Connection& connection = *request.connection;
  if (settings_.require_certificate && !connection.certificate_names) return refuse_without_certificate(request);
  out.checked = tokens_ != nullptr;
  const Identity* const identity = tokens_ ? identity_of(connection) : nullptr;
  const bool has_token = tokens_ && !connection.login->authorization.empty();
  if (tokens_ && !identity && (has_token || connection.login->line))
    return refuse(request, Role::read, {}, /*may_ask_to_wait=*/true);
  if (identity) out.limits = identity->limits;
  if (identity) out.authenticated_by = has_token ? "token" : "certificate";
  for (const Role role : {Role::read_all, Role::operate_all})
    if (has_role(request, role, {})) out.roles.push_back(role_text(role));
  if (tokens_ && has_role(request, Role::replicate, {})) out.roles.push_back(role_text(Role::replicate));
  std::set<std::string> with_patterns;
  for (const Roles& roles : {settings_.anonymous, identity ? identity->roles : Roles()})
    for (const std::string& role : roles.texts())
      if (role.find(':') != std::string::npos) with_patterns.insert(role);
  if (!tokens_) with_patterns = {role_text(Role::register_, "*")};
  out.roles.insert(out.roles.end(), with_patterns.begin(), with_patterns.end());
  return limit_rate(request, Traffic::read, Overload::refuse);
}

bool Access::may_still_read(Connection& connection) {
  return (connection.certificate_names || !settings_.require_certificate) && allows(connection, Role::read, {}) &&
         (!tokens_ || readable_by(connection).key() == connection.readable.key());
}

const ServiceFilter& Access::readable_by(Connection& connection) {
  const Identity* const identity = identity_of(connection);
  if (const auto known = filters_.find(identity); known != filters_.end()) return known->second;
  std::vector<std::string> patterns;
  for (const Roles& roles : {settings_.anonymous, identity ? identity->roles : Roles()}) {
    if (roles.allow(Role::read_all)) return filters_[identity];
    patterns.insert(patterns.end(), roles.read_patterns().begin(), roles.read_patterns().end());
  }
  return filters_[identity] = ServiceFilter(std::move(patterns));
}

void Access::authenticate(Request& request) {
  std::shared_ptr<Login>& login = request.connection->login;
  const bool bare = request.token.has_value();
  const std::string_view authorization =
      (bare ? *request.token : request.header("Authorization")).substr(0, authorization_bytes_max);
  if (!login || login->bare != bare || !equal_secrets(login->authorization, authorization)) {
    login = std::make_shared<Login>();
    login->authorization = authorization;
    login->bare = bare;
  }
  login->counted = false;
  login->only_tests_token = request.path() == "/v1/whoami";
  // Only a token that can expire costs each request a look at the clock.
  if (login->caller != request.caller || login->generation != generation_ ||
      (login->line && login->line->limits.expires_ms)) {
    if (std::exchange(login->caller, request.caller) != request.caller) login->identified = nullptr;
    identify(*request.connection);
  }
  if (login->identity) request.caller = login->identified;
}

/// Finds the line for the last request of the connection, and applies its limits.
void Access::identify(Connection& connection) {
  Login& login = *connection.login;
  if (std::exchange(login.generation, generation_) != generation_) {
    const bool by_certificate = login.authorization.empty() && connection.certificate_names;
    login.line = by_certificate ? tokens_->find_certificate(*connection.certificate_names)
                                : tokens_->find_token(login.bare ? login.authorization : token_in(login.authorization));
    login.identified = nullptr;
  }
  login.identity = nullptr;
  login.use = nullptr;
  if (!login.line) return;
  const core::Caller& caller = *login.caller;
  if (!login.identified) {
    auto identified = std::make_shared<core::Caller>(caller);
    identified->identity = login.line->name;
    login.identified = std::move(identified);
  }
  const TokenLimits& limits = login.line->limits;
  // A proxy within the networks says nothing about the client that it hides.
  if (!limits.networks.empty() && (caller.behind_proxy || !model::is_within(caller.address, limits.networks))) {
    login.limit = RefusalReason::wrong_network;
    return;
  }
  if (limits.expires_ms) {
    const core::WallMs now_ms = sources_.wall_ms();
    const bool has_expired = limits.has_expired(now_ms);
    // Whoever tests an expired token reads the refusal. The alert is for the programs that go on using it.
    if (!has_expired || !login.only_tests_token) login.use = token_use_.note(*login.line, now_ms);
    login.limit = RefusalReason::expired_token;
    if (has_expired) return;
  }
  login.identity = login.line;
}

const Identity* Access::identity_of(Connection& connection) {
  if (!connection.login) return nullptr;
  if (connection.login->generation != generation_) identify(connection);
  return connection.login->identity;
}

core::CallerPtr Access::client_of(const Request& head) {
  if (!head.caller || head.caller->through_proxy) return head.caller;
  return client_addresses_.client_of(head, settings_.trusted_proxies);
}

bool Access::allows(Connection& connection, Role role, std::string_view service) {
  if (!tokens_) return true;
  const Identity* const identity = identity_of(connection);
  if (identity && identity->roles.allow(role, service)) return true;
  if (!settings_.anonymous.allow(role, service)) return false;
  if (connection.login && !std::exchange(connection.login->counted, true)) ++counts_.anonymous;
  return true;
}

Problem Access::refuse(const Request& request, Role role, std::string_view service, bool may_ask_to_wait) {
  const bool has_only_pattern = (role == Role::read_all && has_role(request, Role::read, {})) ||
                                (role == Role::operate_all && has_role(request, Role::operate, {}));
  Problem problem = refuse(
      request,
      needed_role(role, service) +
          (has_only_pattern ? " without a pattern, which this request needs because it concerns all services" : ""),
      may_ask_to_wait);
  if (problem.status == 403) problem.role = needed_role(role, service);
  return problem;
}

Problem Access::refuse(const Request& request, const std::string& needed, bool may_ask_to_wait) {
  const Login& login = *request.connection->login;
  Problem problem;
  if (login.identity) {
    problem = forbidden("The identity " + login.identity->name + " lacks the role " + needed +
                        ". An operator can add it in the tokens file.");
    note_refusal(request, RefusalReason::missing_role, problem);
  } else if (login.line) {
    problem = refuse_by_limit(request);
  } else if (login.authorization.empty() && request.connection->certificate_names) {
    problem = unauthorized("The client certificate is valid, but no line of the tokens file matches it (" +
                           certificate_names_text(*request.connection->certificate_names) +
                           "). Ask an operator to add one, or send a token with the role " + needed + ".");
    note_refusal(request, RefusalReason::unknown_certificate, problem);
  } else if (login.authorization.empty()) {
    // Never 429: browsers and some libraries send their token only after a 401.
    problem = unauthorized(
        "Send a token with the role " + needed +
        (login.bare ? ", as the password." : ", as `Authorization: Bearer TOKEN` or as the password in the URL."));
    note_refusal(request, RefusalReason::no_token, problem);
  } else {
    problem = unauthorized(
        "This node does not know the token. It may be revoked, or missing from the tokens file of this node. `musterd "
        "token new` makes a new one.");
    if (!note_refusal(request, RefusalReason::unknown_token, problem) && may_ask_to_wait)
      return too_many_requests(problem.detail, "access.failures_per_minute");
  }
  return problem;
}

Problem Access::refuse_by_limit(const Request& request) {
  const Login& login = *request.connection->login;
  const std::string& address = login.caller->address;
  std::string detail =
      (login.authorization.empty() ? "The line for the certificate of " : "The token of ") + login.line->name;
  if (login.limit == RefusalReason::expired_token)
    detail += " expired at " + muster::v1::rfc3339(login.line->limits.expires_ms.value_or(0)) +
              ". Ask an operator for a new one.";
  else if (login.caller->behind_proxy)
    detail += " is valid only from some networks, and the proxy at " + address +
              " hides the address of the client. It must be in http.trusted_proxies, and send Forwarded or "
              "X-Forwarded-For.";
  else
    detail +=
        " is not valid from the address " + address +
        ". If that is the client's own, an operator can add it in the tokens file. If it is a proxy's, that would "
        "admit everybody behind it: put the proxy in http.trusted_proxies, and let it send X-Forwarded-For.";
  Problem problem = unauthorized(std::move(detail));
  Request of_identity = request;
  of_identity.caller = login.identified;
  note_refusal(of_identity, login.limit, problem);
  return problem;
}

Problem Access::refuse_without_certificate(const Request& request) {
  Problem problem = forbidden("This node requires a TLS client certificate. Ask its operator for one.");
  note_refusal(request, RefusalReason::no_certificate, problem);
  return problem;
}

std::optional<Problem> Access::limit_rate(const Request& request, Traffic traffic, Overload overload) {
  const auto kind = static_cast<std::size_t>(traffic);
  const unsigned rate = settings_.per_second[kind];
  if (rate == 0 || !(tokens_ || settings_.limit_without_tokens)) return std::nullopt;
  const core::Caller& caller = *request.caller;
  const std::string client = caller.identity.empty() ? network_name(caller.address) : caller.identity;
  if (rates_[kind].allow(client, rate * burst_seconds, std::chrono::seconds(burst_seconds), sources_.now()))
    return std::nullopt;
  ++counts_.throttled[kind];
  request.connection->throttled = true;
  const std::string limit = "rate_limits." + std::string(traffic_names[kind]) + "_per_second";
  const Problem problem = too_many_requests(client + " is over " + limit + " (" + std::to_string(rate) +
                                                "). Send fewer requests, or ask an operator to raise it.",
                                            limit);
  if (overload == Overload::delay || traffic == Traffic::heartbeat) {
    warn(*request.caller, "throttled", problem.detail);
    return std::nullopt;
  }
  note_refusal(request, RefusalReason::rate_limit, problem);
  return problem;
}

bool Access::note_refusal(const Request& request, RefusalReason reason, const Problem& problem) {
  const auto index = static_cast<std::size_t>(reason);
  ++counts_.refused[index];
  const std::string what = "refused reason=" + std::string(refusal_names[index]);
  // Refused reads must not push refused writes out of the audit log.
  const bool reads = request.method == Method::get || request.method == Method::head;
  const std::string key =
      network_name(request.caller->address) + ' ' + request.caller->identity + (reads ? " read " : " write ") + what;
  if (!failures_.allow(key, settings_.failures_per_minute, one_minute, sources_.now())) {
    request.connection->throttled = true;
    sources_.refused_again();
    return false;
  }
  sources_.refused(request, reason, problem);
  warn(*request.caller, what, problem.detail);
  return true;
}

void Access::note_refused_registration(const Request& request, const core::Key& key, const SettingRefusal& refusal) {
  if (!refusal.setting.empty() && has_role(request, Role::register_, key.service))
    sources_.registration_refused(*request.caller, key, refusal);
}

void Access::note_refused_request(const Request& request, const SettingRefusal& refusal) {
  if (refusal.setting.empty()) return;
  if (const auto key = registration_in(request)) note_refused_registration(request, *key, refusal);
}

void Access::note_refused_head(Request head, const SettingRefusal& refusal) {
  if (head.connection == nullptr || !head.caller) return;
  head.caller = client_of(head);
  if (tokens_) authenticate(head);
  note_refused_request(head, refusal);
}

void Access::warn(const core::Caller& caller, std::string_view what, const std::string& detail) {
  std::string line = std::string(what) + " address=" + caller.address;
  if (!caller.identity.empty()) line += " identity=" + caller.identity;
  const core::Monotonic now = sources_.now();
  if (!warnings_.allow(line, 1, one_minute, now) || !warnings_.allow("all", warnings_per_minute, one_minute, now))
    return;
  line += ": ";
  model::append_json_escaped(line, detail);  // it may have names that the client chose
  sources_.warn(line);
}

}  // namespace muster::api
