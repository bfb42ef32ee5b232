#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace muster::api {

/// What a client must be allowed to do to use a route. Any pattern of the role admits it, so the handler must check or
/// filter the services. A route that cannot do so has `read_all` or `operate_all`.
enum class Role : std::uint8_t {
  open,                 ///< needs no permission, so that health checks work without authentication
  read,                 ///< read services, and the state of the nodes
  register_,            ///< what only an instance does: register, renew, report its status
  register_or_operate,  ///< what an instance does to itself, and an operator to any: cancel, change metadata
  operate,              ///< what only operators do: drain, end a preservation
  replicate,            ///< what Java Eureka servers do: pass on the requests of their clients, for any service
  read_all,             ///< read a document of the whole registry
  operate_all,          ///< what affects the nodes, or the services of all teams
};

/// For messages about a wrong role.
inline constexpr std::string_view role_forms =
    "read, operate, replicate or register:PATTERN; read and operate can have a :PATTERN too";

/// Whether one of the patterns matches. All texts are in the form of model::service_key().
/// In a name of three parts, `a@@b@@c`, a `*` stays within one part, unless it is the whole pattern, or alone after its
/// last `@@`.
bool matches_any(const std::vector<std::string>& patterns, std::string_view service);

/// What a client is allowed to do. No role includes another.
class Roles {
 public:
  /// Adds `read[:PATTERN]`, `operate[:PATTERN]`, `replicate` or `register:PATTERN`. A pattern is the name of a service,
  /// in which `*` stands for any text. `read:*` includes `read`, and `operate:*` includes `operate`. Letter case has no
  /// meaning. Returns false if the text is none of these.
  bool add(std::string_view role);
  /// `service` is in the form of model::service_key(). If it is empty, the role for any one service is enough.
  bool allow(Role role, std::string_view service = {}) const;
  /// Those of `register`, in the form of model::service_key().
  const std::vector<std::string>& patterns() const { return patterns_; }
  const std::vector<std::string>& read_patterns() const { return read_patterns_; }
  /// All roles, as the tokens file has them.
  std::vector<std::string> texts() const;

 private:
  bool read_ = false;
  bool operate_ = false;
  bool replicate_ = false;
  std::vector<std::string> patterns_;
  std::vector<std::string> read_patterns_;
  std::vector<std::string> operate_patterns_;
};

/// The role as the tokens file has it, such as "register:orders". `service` may be empty.
std::string role_text(Role role, std::string_view service = {});

}  // namespace muster::api
