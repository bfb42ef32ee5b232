#include "server/app/settings/peers_file.hpp"

#include <algorithm>

#include "config/keys.hpp"
#include "proto/model/ascii.hpp"
#include "proto/model/peer_address.hpp"

namespace muster::app {
namespace {

/// In a path, # without a blank before it belongs to the URL.
std::string_view without_comment(std::string_view line) {
  if (line.starts_with('#')) return {};
  return line.substr(0, std::min(line.find(" #"), line.find("\t#")));
}

/// Returns why the node cannot dial the entry, or an empty text.
std::string problem_of_peer(const std::string& entry, bool tls) {
  const auto parsed = model::parse_peer_address(entry);
  if (std::holds_alternative<model::PeerAddress>(parsed))
    return !tls && model::to_lower(entry).starts_with("https://")
               ? "https:// needs TLS at this node too; set tls.certificate_file and tls.key_file"
               : "";
  // A line that is cut off may end within a password, so only a plain host is shown.
  if (entry.find_first_of("@:") != std::string::npos)
    return std::string("it must be a URL or HOST[:PORT], or several with commas: ") +
           (entry.find('@') == std::string::npos ? std::get<model::PeerAddressError>(parsed).reason
                                                 : "remove user names and passwords");
  return "entry " + config::quoted(entry) + " must be a URL or HOST[:PORT]";
}

}  // namespace

PeersFile parse_peers_file(std::string_view text, bool tls) {
  const config::Key& key = *config::find_key("cluster.peers");
  PeersFile out;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const auto end = text.find('\n');
    const std::string_view line = model::trimmed(without_comment(text.substr(0, end)));
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
    if (line.empty()) continue;
    const std::string where = "line " + std::to_string(number) + ": ";
    for (std::string& entry : model::split_peer_addresses(line)) {
      if (out.peers.size() == static_cast<std::size_t>(key.max)) {
        out.problems.push_back(where + "more than " + std::to_string(key.max) + " peers; the rest is ignored");
        return out;
      }
      if (const std::string problem = problem_of_peer(entry, tls); !problem.empty())
        out.problems.push_back(where + problem);
      else
        out.peers.push_back(std::move(entry));
    }
  }
  return out;
}

}  // namespace muster::app
