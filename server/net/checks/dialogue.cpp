#include "server/net/checks/dialogue.hpp"

#include <algorithm>
#include <cctype>

#include "proto/model/ascii.hpp"
#include "proto/model/peer_address.hpp"

namespace muster::net {
namespace {

std::string sendable_name(std::string name) {
  const auto fits = [](unsigned char c) {
    return c < 0x80 && (std::isalnum(c) != 0 || c == '.' || c == '-' || c == '_');
  };
  if (name.ends_with('.')) name.pop_back();  // RFC 6066 forbids it, and servers in Go end the handshake
  return std::ranges::all_of(name, fits) && !model::parse_ip_address(name) ? name : std::string();
}

}  // namespace

const std::string& certified_name_of(const core::CheckTarget& target) {
  const model::CheckOptions& options = target.check.options;
  for (const std::string* name : {&options.server_name, &options.verified_name, &target.host_name})
    if (!name->empty()) return *name;
  return target.address;
}

std::string tls_name_of(const core::CheckTarget& target) {
  return sendable_name(certified_name_of(target));
}

bool is_header(std::string_view line, std::string_view name) {
  return model::equal_ignoring_case(line.substr(0, line.find(':')), name);
}

std::string_view value_of_header(std::string_view line) {
  return model::trimmed(line.substr(line.find(':') + 1), " \t\r");
}

std::string authority_of(const core::CheckTarget& target) {
  if (target.check.kind == model::CheckKind::grpc && target.tls)
    if (std::string given = sendable_name(target.check.options.server_name); !given.empty()) return given;
  const std::string& verified = target.check.options.verified_name;
  const std::string name = sendable_name(target.tls && !verified.empty() ? verified : target.host_name);
  std::string out = name.empty() ? model::host_in_url(target.address) : name;
  const bool is_usual = target.check.kind != model::CheckKind::grpc && target.port == (target.tls ? 443 : 80);
  if (!target.is_named || !is_usual) out.append(":").append(std::to_string(target.port));
  return out;
}

}  // namespace muster::net
