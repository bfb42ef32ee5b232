#include "server/api/http/roles.hpp"

#include <algorithm>

#include "proto/model/ascii.hpp"
#include "proto/model/service_name.hpp"

namespace muster::api {
namespace {

constexpr std::string_view between_parts = "@@";

bool matches_pattern(std::string_view pattern, std::string_view name) {
  std::size_t star = pattern.find('*');
  if (star == std::string_view::npos) return name == pattern;
  if (!name.starts_with(pattern.substr(0, star))) return false;
  do {  // The first occurrence of each part leaves the most for the next ones.
    const std::size_t at = name.find(pattern.substr(0, star));
    if (at == std::string_view::npos) return false;
    name.remove_prefix(at + star);
    pattern.remove_prefix(star + 1);
    star = pattern.find('*');
  } while (star != std::string_view::npos);
  return name.ends_with(pattern);
}

bool has_three_parts(std::string_view name) {
  std::size_t parts = 1;
  for (auto at = name.find(between_parts); at != std::string_view::npos;
       at = name.find(between_parts, at + between_parts.size()))
    ++parts;
  return parts == 3;
}

/// Otherwise `shop-*` would match every service of a namespace whose name begins with `shop-`.
bool matches_by_parts(std::string_view pattern, std::string_view name) {
  while (pattern.find_first_not_of('*') != std::string_view::npos || pattern.empty()) {
    const std::size_t pattern_end = pattern.find(between_parts), name_end = name.find(between_parts);
    if (!matches_pattern(pattern.substr(0, pattern_end), name.substr(0, name_end))) return false;
    if (pattern_end == std::string_view::npos || name_end == std::string_view::npos) return pattern_end == name_end;
    pattern.remove_prefix(pattern_end + between_parts.size());
    name.remove_prefix(name_end + between_parts.size());
  }
  return true;
}

}  // namespace

bool Roles::add(std::string_view role) {
  constexpr std::string_view prefix = "register:";
  const auto is_separator = [](unsigned char c) { return c <= ' ' || c == ',' || c == '#'; };
  const std::string word = model::to_lower(role);
  if (word == "read")
    read_ = true;
  else if (word == "operate")
    operate_ = true;
  else if (word == "replicate")
    replicate_ = true;
  else if (word.starts_with(prefix) && word != prefix && std::none_of(role.begin(), role.end(), is_separator))
    patterns_.push_back(model::service_key(role.substr(prefix.size())));
  else
    return false;
  return true;
}

std::vector<std::string> Roles::texts() const {
  const auto& [reads, operates, replicates, registers] = *this;  // does not compile if a member is missing here
  std::vector<std::string> out;
  if (reads) out.push_back(role_text(Role::read));
  if (operates) out.push_back(role_text(Role::operate));
  if (replicates) out.push_back(role_text(Role::replicate));
  for (const std::string& pattern : registers) out.push_back(role_text(Role::register_, pattern));
  return out;
}

bool Roles::may_register(std::string_view service, Matching matching) const {
  const auto matches = matching == Matching::by_parts && has_three_parts(service) ? matches_by_parts : matches_pattern;
  return std::any_of(patterns_.begin(), patterns_.end(),
                     [&](const std::string& pattern) { return service.empty() || matches(pattern, service); });
}

bool Roles::allow(Role role, std::string_view service, Matching matching) const {
  switch (role) {
    case Role::open:
      return true;
    case Role::read:
      return read_;
    case Role::register_:
      return may_register(service, matching);
    case Role::register_or_operate:
      return operate_ || may_register(service, matching);
    case Role::operate:
      return operate_;
    case Role::replicate:
      return replicate_;
  }
  return false;
}

std::string role_text(Role role, std::string_view service) {
  switch (role) {
    case Role::open:
      return "open";
    case Role::read:
      return "read";
    case Role::register_:
      return service.empty() ? "register" : "register:" + std::string(service);
    case Role::register_or_operate:
      return role_text(Role::register_, service) + " or operate";
    case Role::operate:
      return "operate";
    case Role::replicate:
      return "replicate";
  }
  return {};
}

}  // namespace muster::api
