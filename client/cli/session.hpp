#pragma once

#include <functional>
#include <string>
#include <vector>

#include "client/cli/command.hpp"
#include "client/cli/document.hpp"
#include "client/cli/failure.hpp"
#include "muster/admin.hpp"

namespace muster::cli {

/// The requests of one command. Errors are thrown as a Failure.
class Session {
 public:
  explicit Session(const Arguments& arguments);
  Session(const Arguments& arguments, Settings settings);

  Admin& admin() { return admin_; }
  bool json() const { return json_; }

  /// Returns the document of a response. Warns when responses begin to come from an isolated node.
  Document read(const Result<Admin::Response>& result);
  /// The node of the last response that was read, and whether it is isolated.
  const std::string& node() const { return node_; }
  bool isolated() const { return isolated_; }
  void heard(const std::string& node, bool isolated);

  /// Call it before a route that starting nodes serve too, with what little they know: it makes later requests avoid
  /// these nodes. Returns false, with a warning, if no node is ready.
  bool prefer_ready_node();

  /// Whether node() lacks the link to a peer, which may have accepted writes that it does not show.
  bool may_lack_writes();

  /// Asks for /v1/events. `with_opt_in_events` adds those that a node sends only on request:
  /// outages, and the drains of absent instances. These have no `id`.
  Result<Admin::Response> ask_events(Admin::Query query, bool with_opt_in_events, const std::string& node = "");

  /// Passes each page of /v1/services or /v1/instances to `take`.
  void read_pages(const std::string& path, Admin::Query query, const std::function<void(const Document&)>& take);

  /// Returns a sentence with a suggestion if the registry knows no such service, and otherwise nothing.
  std::string doubt_about(const std::string& service);
  /// The same for an id that is neither registered in the service nor among `other_ids`, which may be suggested too.
  std::string doubt_about(const std::string& service, const std::string& id, std::vector<std::string> other_ids = {});

  /// The document of /v1/whoami. Null if no node gives it.
  Document whoami();
  /// Whether the token's role `read` has patterns. False if the node does not say.
  bool reads_only_some_services();

  Document source() const;
  /// Prints the result for --json, with the node that it is from.
  void print(const Document& result) const;

 private:
  Admin admin_;
  bool json_;
  std::string node_;
  bool isolated_ = false;
  Document whoami_;
};

Settings settings_for_commands(const Arguments& arguments);

/// What to do about the first cause of a failed connection that the message names. Empty if there is nothing to add.
std::string cure_of_connection(const std::string& message);

/// Explains an error of the library in the terms of the command.
Failure failure_of(const Error& error);

/// Compares a name from a node with one that the user typed, as the node does.
bool is_same_service(const std::string& listed, const std::string& typed);

/// Returns a sentence with a suggestion if a page of /v1/instances?service=NAME shows that there is no such service.
std::string doubt_in(const Document& page, const std::string& service);

}  // namespace muster::cli
