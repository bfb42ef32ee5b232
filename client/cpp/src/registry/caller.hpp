#pragma once

#include <boost/asio/awaitable.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "client/cpp/src/registry/instances.hpp"
#include "client/cpp/src/registry/node_set.hpp"
#include "client/cpp/src/registry/own_names.hpp"
#include "client/cpp/src/registry/transport.hpp"

namespace muster::registry {

/// A response of a muster node.
struct Reply {
  std::string node;
  int status = 0;
  std::string etag;
  bool isolated = false;                 ///< The node reaches less than half of its peers.
  std::shared_ptr<const Json> document;  ///< Null if the response has no body, or one that is not JSON.
  std::string problem;  ///< The type of the problem document without its prefix. Empty if it is not such a document.
  std::string detail;
  std::string field;
  Instances instances;  ///< Only if the request was for a list.
};

Reply reply_of(const std::string& node, const HttpResponse& response);

/// Returns the reply, or an error if the response counts as a failure of the node. `tagged`: the request had a tag.
Result<Reply> classify(const std::string& node, const HttpResponse& response, bool tagged);

/// Returns the error for a 401 or 403.
Error denial(const Reply& reply);
/// Returns the error for any other problem.
Error refusal(const Reply& reply);

/// A request to the cluster.
struct Question {
  static constexpr int attempts_max = 3;

  std::string method = "GET";
  std::string path;
  std::string tag = {};
  std::optional<std::string> body = {};
  std::vector<std::string_view> problems = {};  ///< Problems of these types are replies, not errors.
  /// Checks a successful reply. After an error the next node is asked.
  std::function<Result<void>(Reply&)> check = {};
  std::string only = {};  ///< The only node to ask.
  int attempts = attempts_max;
  std::size_t response_limit = response_bytes_max;
  std::function<Duration()> deadline = {};  ///< Called before each attempt. Without it there is no deadline.
  std::function<bool()> give_up = {};       ///< Called before each attempt but the first. True ends the request.
  std::function<Result<Reply>(const std::string& node, const HttpResponse&)> judge = {};  ///< Replaces `classify`.
  std::function<void(const Error&)> failed = {};  ///< Gets the error of each attempt that fails.
  bool quiet = false;                             ///< The log says nothing about its failure.
};

/// Sends a request to one node after another, until one responds. Runs on the client's thread.
class Caller {
 public:
  Caller(const Settings& settings, const Environment& environment, NodeSet& nodes, Transport& transport);

  /// Returns the first reply. The error is `refused` for problems that the question does not expect, and `unavailable`
  /// if no node responded or the stop was requested. The question must exist until then.
  boost::asio::awaitable<Result<Reply>> ask(const Question& question, Stop& stop);

  /// Returns a stream of events, or null if the node sends none. A node that refuses the request may still serve
  /// others, so this does not count as a failure. The request must exist until then.
  boost::asio::awaitable<std::shared_ptr<Stream>> open(const HttpRequest& request, Stop& stop);
  /// Records that a request to this node has failed.
  Error failed(const std::string& node, Duration sent, std::string_view retry_after, const std::string& why);

  OwnNames& own_names() { return own_names_; }
  Stats& stats() { return stats_; }
  /// Happens when any node has responded.
  Event& responded() { return responded_; }
  /// The log of an outage asks this function for the greatest age of a list.
  void set_oldest_list(std::function<std::optional<Duration>()> age) { oldest_list_ = std::move(age); }

 private:
  Duration limit(const Question& question, const std::set<std::string>& tried, int attempt) const;
  std::optional<std::string> choose(const Question& question, const std::set<std::string>& tried, int attempt,
                                    bool only_healthy);
  boost::asio::awaitable<Result<Reply>> ask_node(std::string node, const Question& question, Duration limit,
                                                 Stop& stop);
  Error unavailable(const Question& question, const std::string& reason) const;
  Error denied(const Question& question, Error error, int status);
  void log_outage(const std::string& method, const Error& error);
  void end_outage(const std::string& method, const std::string& node);
  std::string age_of_lists() const;

  const Settings& settings_;
  const Environment& environment_;
  NodeSet& nodes_;
  Transport& transport_;
  OwnNames own_names_{settings_.caller_name};
  Stats stats_;
  Event responded_;
  std::optional<Duration> outage_;  ///< Since when no node responds, if the log says so.
  std::set<std::string> failing_;   ///< The methods that have failed in this outage.
  std::uint64_t responses_ = 0;
  std::function<std::optional<Duration>()> oldest_list_;
  LogLimit outages_{3};
  LogLimit denials_{1};
};

}  // namespace muster::registry
