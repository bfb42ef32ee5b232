#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/cpp/src/registry/caller.hpp"
#include "muster/admin.hpp"

namespace muster::registry {

/// Collects why the nodes failed a request.
class NodeFailures {
 public:
  void add(const Error& error) { reasons_ += (reasons_.empty() ? "" : "; ") + error.message; }
  /// Returns the reply, or an error if another node should be asked.
  Result<Reply> judge(const std::string& node, const HttpResponse& response);
  /// Returns what a node has refused, or else the reasons of all nodes.
  Error error() const;

 private:
  std::string reasons_;
  std::optional<Error> refusal_;
  std::optional<Error> not_saved_;  ///< No disk took the write, which may have taken effect all the same.
  int status_ = 0;                  ///< 429 or 503, if a node could not serve now.
};

/// The connections of an Admin or a Watch. Its loop runs only while a thread waits for a result.
class AdminChannel {
 public:
  /// The settings must be complete. `known`: URLs that a node has named.
  explicit AdminChannel(Settings complete, std::vector<std::string> known = {});

  /// Sends a valid request, and waits for the response.
  Result<Admin::Response> send(const Admin::Request& request);

  /// Asks the node for the others, unless that was done recently.
  boost::asio::awaitable<void> learn_nodes(std::string node, Stop& stop);
  /// Returns whether the node responds, and is not isolated.
  boost::asio::awaitable<bool> reaches_its_peers(std::string node, Stop& stop);
  /// Adds the nodes that were learned to those that get requests, and returns whether these changed. It waits for a
  /// failure, since an operator's machine often reaches only the configured nodes.
  bool use_learned_nodes() { return nodes.discover(learned_, ""); }
  const std::vector<std::string>& learned() const { return learned_; }

  bool learns_nodes = true;
  const Settings settings;
  const Environment environment;
  boost::asio::io_context loop{1};
  NodeSet nodes;
  const std::unique_ptr<Transport> transport;

 private:
  boost::asio::awaitable<void> deliver(const Admin::Request& request, std::optional<Result<Admin::Response>>& result);
  boost::asio::awaitable<Result<Admin::Response>> ask(const Admin::Request& request, Stop& stop);

  Caller caller_;
  std::vector<std::string> learned_;
  std::string responded_;  ///< The node of the last response.
  Duration learn_at_{0};
};

/// Returns the path with the percent-encoded query.
std::string target_of(std::string path, const Admin::Query& query);

/// The completion handler of coroutines whose exceptions belong to the thread that runs the loop.
void pass_on_exception(const std::exception_ptr& exception);

}  // namespace muster::registry
