#include "server/api/http/roles.hpp"

#include <algorithm>

#include "proto/model/ascii.hpp"
#include "proto/model/service_name.hpp"
#include "server/core/encoding/stored_requests.hpp"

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

bool grants(const std::vector<std::string>& patterns, std::string_view service) {
  // The nodes read what is stored in these as their own notes.
  if (service == core::cancelled_retirements_service || service == core::host_drains_service ||
      service == core::facts_service)
    service = "*";
  return !patterns.empty() && (service.empty() || matches_any(patterns, service));
}

}  // namespace

bool matches_any(const std::vector<std::string>& patterns, std::string_view service) {
  const auto matches = has_three_parts(service) ? matches_by_parts : matches_pattern;
  return std::any_of(patterns.begin(), patterns.end(),
                     [&](const std::string& pattern) { return matches(pattern, service); });
}

bool Roles::add(std::string_view role) {
  const auto is_separator = [](unsigned char c) { return c <= ' ' || c == ',' || c == '#'; };
  const std::string word = model::to_lower(role.substr(0, role.find(':')));
  const bool has_pattern = word.size() < role.size();
  const std::string pattern = has_pattern ? model::service_key(role.substr(word.size() + 1)) : "*";
  if (pattern.empty() || std::any_of(role.begin(), role.end(), is_separator)) return false;
  const auto grant = [&](bool& for_all, std::vector<std::string>& patterns) {
    for_all = for_all || pattern.find_first_not_of('*') == std::string::npos;
    if (has_pattern) patterns.push_back(pattern);
  };
  if (word == "read")
    grant(read_, read_patterns_);
  else if (word == "operate")
    grant(operate_, operate_patterns_);
  else if (word == "replicate" && !has_pattern)
    replicate_ = true;
  else if (word == "register" && has_pattern)
    patterns_.push_back(pattern);
  else
    return false;
  return true;
}

std::vector<std::string> Roles::texts() const {
  // This does not compile if a member is missing.
  const auto& [reads, operates, replicates, registers, reads_some, operates_some] = *this;
  std::vector<std::string> out;
  if (reads) out.push_back(role_text(Role::read));
  if (operates) out.push_back(role_text(Role::operate));
  if (replicates) out.push_back(role_text(Role::replicate));
  for (const std::string& pattern : reads_some) out.push_back(role_text(Role::read, pattern));
  for (const std::string& pattern : operates_some) out.push_back(role_text(Role::operate, pattern));
  for (const std::string& pattern : registers) out.push_back(role_text(Role::register_, pattern));
  return out;
}

bool Roles::allow(Role role, std::string_view service) const {
  switch (role) {
    case Role::open:
      return true;
    case Role::read:
      return read_ || grants(read_patterns_, service);
    case Role::register_:
      return grants(patterns_, service);
    case Role::register_or_operate:
      return operate_ || grants(patterns_, service) || grants(operate_patterns_, service);
    case Role::operate:
      return operate_ || grants(operate_patterns_, service);
    case Role::replicate:
      return replicate_;
    case Role::read_all:
      return read_;
    case Role::operate_all:
      return operate_;
  }
  return false;
}

std::string role_text(Role role, std::string_view service) {
  const std::string pattern = service.empty() ? "" : std::string(":").append(service);
  switch (role) {
    case Role::open:
      return "open";
    case Role::read:
      return "read" + pattern;
    case Role::register_:
      return "register" + pattern;
    case Role::register_or_operate:
      return "register" + pattern + " or operate" + pattern;
    case Role::operate:
      return "operate" + pattern;
    case Role::replicate:
      return "replicate";
    case Role::read_all:
      return "read";
    case Role::operate_all:
      return "operate";
  }
  return {};
}

}  // namespace muster::api
