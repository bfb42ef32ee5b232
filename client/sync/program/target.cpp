#include "client/sync/program/target.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <fstream>
#include <set>
#include <sstream>

#include "client/cpp/src/registry/names.hpp"
#include "client/sync/log.hpp"
#include "proto/model/service_name.hpp"
#include "proto/model/text_file.hpp"

namespace muster::sync {
namespace {

Error wrong_url(const std::string& why) {
  return {ErrorKind::invalid, "the URL " + why};
}

bool fits_link_name(char c) {
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
}

Result<std::string> read_path(std::string_view text) {
  while (text.ends_with('/')) text.remove_suffix(1);
  std::string path;
  for (std::size_t at = 0; at < text.size(); ++at) {
    auto byte = static_cast<unsigned char>(text[at]);
    if (byte == '?' || byte == '#') return wrong_url("takes no query and no fragment; use options");
    if (byte == '%') {
      const auto digits = text.substr(at + 1, 2);
      const char* end = digits.data() + digits.size();
      if (digits.size() != 2 || std::from_chars(digits.data(), end, byte, 16).ptr != end)
        return wrong_url("has a % without two hex digits");
      at += 2;
    }
    if (byte < ' ') return wrong_url("has a control character");
    path += static_cast<char>(byte);
  }
  return path;
}

}  // namespace

Result<Target> read_url(std::string_view url, const std::vector<RegistryKind>& kinds) {
  if (url.find('@') != std::string_view::npos)
    return wrong_url("must have no login; use --user, and --password-file or SYNC_PASSWORD. In a path, write @ as %40");
  Target target;
  const auto separator = url.find("://");
  target.scheme = model::service_key(url.substr(0, separator));
  const auto kind =
      std::find_if(kinds.begin(), kinds.end(), [&](const auto& one) { return one.scheme == target.scheme; });
  if (kind == kinds.end() || separator == std::string_view::npos) {
    std::string known;
    for (const RegistryKind& one : kinds) known.append(known.empty() ? "" : " or ").append(one.scheme).append("://");
    return wrong_url("must begin with " + known);
  }
  url.remove_prefix(separator + 3);
  const auto slash = std::min(url.find('/'), url.size());
  for (std::size_t at = 0; at <= slash;) {
    const auto end = std::min(url.find(',', at), slash);
    const std::string server(url.substr(at, end - at));
    Entry read;
    if (!read_address(server, read) && !read_address(server + ":" + std::to_string(kind->default_port), read))
      return wrong_url("has the server '" + server +
                       "'; write HOST, HOST:PORT or [IPV6]:PORT, with commas between them");
    target.servers.push_back({read.host, read.port});
    at = end + 1;
  }
  auto path = read_path(url.substr(slash));
  if (!path) return path.error();
  target.path = *std::move(path);
  return target;
}

std::string default_link_name(const Target& target, const std::string& layout) {
  constexpr std::size_t readable_max = 40;
  std::set<std::string> servers;
  for (const auto& server : target.servers) servers.insert(address_of({.host = server.host, .port = server.port}));
  std::string all = layout + " " + target.path;
  for (const std::string& server : servers) all.append(" ").append(model::service_key(server));
  std::string name = model::service_key(target.scheme + target.path).substr(0, readable_max);
  std::replace_if(
      name.begin(), name.end(), [](char c) { return !fits_link_name(c); }, '-');
  return name + "-" + registry::sha256(all).substr(0, 6);
}

bool is_link_name(std::string_view name) {
  return !name.empty() && name.size() <= 48 && std::all_of(name.begin(), name.end(), fits_link_name);
}

Result<std::string> read_password(const std::string& file) {
  const auto wrong = [&](const char* why) { return Error(ErrorKind::invalid, "the password file " + file + why); };
  std::ifstream in(file, std::ios::binary);
  std::array<char, 4097> bytes{};
  in.read(bytes.data(), bytes.size());
  if (in.good()) return wrong(" is longer than 4096 bytes");
  if (!in.eof() || in.bad()) return wrong(" cannot be read");
  const std::string_view content(bytes.data(), static_cast<std::size_t>(in.gcount()));
  if (model::is_utf16(content)) return wrong(" is in UTF-16; save it as UTF-8");
  std::istringstream text(model::with_plain_lines(content));
  std::vector<std::string> lines;
  for (std::string line; std::getline(text, line);)
    if (line.find_first_not_of(" \t") != std::string::npos) lines.push_back(line);
  if (lines.size() != 1) return wrong(" must have one line, with the password");
  if (lines[0].ends_with(' ') || lines[0].ends_with('\t'))
    log_warning("the password in " + file + " ends with a blank, which counts as a part of it");
  return lines[0];
}

}  // namespace muster::sync
