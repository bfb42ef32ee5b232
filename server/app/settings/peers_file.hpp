#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace muster::app {

/// The parsed `cluster.peers_file`.
struct PeersFile {
  std::vector<std::string> peers;     ///< the URLs as they are written, in the same order
  std::vector<std::string> problems;  ///< one text for each ignored line: "line 3: …"
};

/// Parses what model::text_of_file() made of the file: one URL per line, or several with commas; # begins a comment. An
/// invalid line does not affect the others, since a program may rewrite the file while the node runs. `tls` says
/// whether the node can dial https URLs.
PeersFile parse_peers_file(std::string_view text, bool tls = false);

}  // namespace muster::app
