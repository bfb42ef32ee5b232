#include "client/cli/change/commands.hpp"
#include "client/cli/output.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/session.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/wording.hpp"
#include "client/cpp/src/registry/names.hpp"

namespace muster::cli {
namespace {

int run_retire(const Arguments& arguments) {
  const bool is_node = arguments.has("--node");
  if (is_node == arguments.has("SERVICE")) throw Failure(exit_usage, "name either a SERVICE or a --node");
  std::string name = arguments.text(is_node ? "--node" : "SERVICE");
  if (const std::size_t scheme = name.find("://"); is_node && scheme != std::string::npos) name.erase(0, scheme + 3);
  if (is_node && name.ends_with('/')) name.pop_back();
  Session session(arguments);
  const std::string path = (is_node ? "/v1/retired/nodes/" : "/v1/retired/services/") + registry::escaped(name);
  const auto response = session.admin().request({.method = "PUT", .path = path});
  if (!response && response.error().problem == "unknown-service")
    throw Failure(exit_failed, joined({session.doubt_about(name), "nothing was changed"}, "; "));
  const Document retired = session.read(response);
  if (session.json()) {
    session.print(retired);
  } else {
    print_line("Retired the " + retired["kind"].text() + " " + shown_service(retired["name"].text()) +
               ". If it returns, it counts again.");
  }
  if (!response->warning.empty()) note("warning: " + response->warning);
  if (retired["known"].is_false())
    note("warning: " + session.node() + " does not remember this node; check that Prometheus calls it so");
  if (session.isolated()) note("warning: the other nodes learn of it when they are connected again");
  return exit_done;
}

}  // namespace

Command retire_command() {
  return {.name = "retire",
          .summary = "End the alert about a service or a node that is gone for good",
          .description =
              "Without this, the alert lasts for a day. A service must have no instances, or only reserves. A node "
              "must be stopped, and "
              "removed from cluster.peers.",
          .parameters = {{.name = "SERVICE", .help = "A service without own instances"},
                         {.name = "--node",
                          .value = "ADDRESS",
                          .help = "A node, as `muster status` or the alert names it"}},
          .examples = {"muster retire orders", "muster retire --node 10.0.0.3:8761"},
          .run = run_retire};
}

}  // namespace muster::cli
