#pragma once

#include <string>
#include <vector>

#include "client/cli/command.hpp"
#include "client/cli/document.hpp"

// The commands that change nothing.
namespace muster::cli {

Command status_command();
Command nodes_command();
Command diff_command();
Command whoami_command();
Command services_command();
Command instances_command();
Command why_command();
Command history_command();
Command events_command();
Command watchers_command();
Command watch_command();
Command wait_command();

/// Returns a sentence for each fault of the nodes that /v1/alerts lacks, from the document of /v1/peers.
std::vector<std::string> node_troubles_without_alert(const Document& peers);

}  // namespace muster::cli
