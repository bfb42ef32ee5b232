#include "client/cpp/src/registry/caller.hpp"

#include <algorithm>
#include <utility>

#include "client/cpp/src/registry/names.hpp"

namespace muster::registry {

namespace {

// It tells nothing of an outage: a proxy may block it, and a starting node serves it.
constexpr std::string_view discovery_path = "/v1/peers";

bool expects(const Question& question, const Reply& reply) {
  return std::find(question.problems.begin(), question.problems.end(), reply.problem) != question.problems.end();
}

bool is_denial(int status) {
  return status == 401 || status == 403;
}

/// Returns the reply, or an error if it is a problem that the question does not expect.
Result<Reply> expected(Reply reply, const Question& question) {
  if (reply.status < 400 || expects(question, reply)) return reply;
  return refusal(reply);
}

}  // namespace

Caller::Caller(const Settings& settings, const Environment& environment, NodeSet& nodes, Transport& transport)
    : settings_(settings), environment_(environment), nodes_(nodes), transport_(transport) {}

boost::asio::awaitable<Result<Reply>> Caller::ask(const Question& question, Stop& stop) {
  std::set<std::string> tried;
  std::string reason = "every node sent Retry-After, so the client must wait";
  std::optional<Reply> isolated;  // the first reply of an isolated node; used only if no other node responds
  std::string last_denial;
  const std::uint64_t responses = responses_;
  for (int attempt = 1; attempt <= question.attempts; ++attempt) {
    const Duration time = limit(question, tried, attempt);
    if (time <= Duration(0) || (attempt > 1 && question.give_up && question.give_up())) break;
    const auto node = choose(question, tried, attempt, isolated.has_value());
    if (!node || stop.requested()) break;
    tried.insert(*node);
    auto reply = co_await ask_node(*node, question, time, stop);
    if (stop.requested()) co_return Error(ErrorKind::unavailable, "the request was stopped");
    if (!reply) {
      reason = reply.error().message;
      if (question.failed) question.failed(reply.error());
      if (is_denial(reply.error().status)) last_denial = reason;
    } else if (!reply->isolated) {
      co_return expected(std::move(*reply), question);
    } else if (!isolated) {
      isolated = std::move(*reply);
    }
  }
  if (isolated) co_return expected(std::move(*isolated), question);
  if (!last_denial.empty()) co_return Error(ErrorKind::unavailable, last_denial);
  Error error = unavailable(question, reason);
  const bool needed = question.only.empty() && question.path != discovery_path && !question.quiet;
  if (needed && !stop.requested() && responses == responses_) log_outage(question.method, error);
  co_return error;
}

/// Returns the time limit of an attempt: `request_timeout`, or less if the request has a deadline. The time until the
/// deadline is shared equally between this attempt and those that may follow.
Duration Caller::limit(const Question& question, const std::set<std::string>& tried, int attempt) const {
  if (!question.deadline) return settings_.request_timeout;
  const int nodes = question.only.empty() ? nodes_.others(tried) : 1;
  const int attempts = std::min(nodes, question.attempts + 1 - attempt);
  if (attempts < 1) return Duration(0);
  return std::min<Duration>(settings_.request_timeout, (question.deadline() - environment_.now()) / attempts);
}

std::optional<std::string> Caller::choose(const Question& question, const std::set<std::string>& tried, int attempt,
                                          bool only_healthy) {
  if (question.only.empty()) return nodes_.next(tried, attempt == Question::attempts_max, only_healthy);
  if (tried.contains(question.only) || nodes_.must_wait(question.only)) return std::nullopt;
  return question.only;
}

/// Sends the request to one node. An error means that the node failed, or that the stop was requested.
boost::asio::awaitable<Result<Reply>> Caller::ask_node(std::string node, const Question& question, Duration time,
                                                       Stop& stop) {
  const Duration sent = environment_.now();
  ++stats_.requests;
  HttpRequest request;
  request.node = node;
  request.method = question.method;
  request.path = question.path;
  request.tag = question.tag;
  request.body = question.body;
  if (question.method == "GET") request.own_names = own_names_.header();
  request.response_limit = question.response_limit;
  const auto response = co_await transport_.send(request, time, stop);
  if (stop.requested()) {
    nodes_.unknown(node);  // not a failure of the node
    co_return Error(ErrorKind::unavailable, "the request was stopped");
  }
  if (!response) co_return failed(node, sent, "", response.error().message);
  const bool may_wait = response->status == 429 || response->status == 503;
  auto reply = question.judge ? question.judge(node, *response) : classify(node, *response, !question.tag.empty());
  if (reply && question.check && reply->status < 400) {
    if (const auto checked = question.check(*reply); !checked) reply = checked.error();
  }
  if (!reply) {
    const Error error = failed(node, sent, may_wait ? response->retry_after : "", reply.error().message);
    if (is_denial(response->status)) co_return denied(question, error, response->status);
    co_return error;
  }
  nodes_.succeeded(node);
  if (reply->isolated) nodes_.failed(node, environment_.now(), "");
  if (reply->status == 403 && !expects(question, *reply)) {  // no quarantine: the token may allow other requests
    co_return denied(question, Error(ErrorKind::unavailable, node + ": " + denial(*reply).message), reply->status);
  }
  if (!responded_.happened()) responded_.happen();
  if (question.path != discovery_path) end_outage(question.method, node);
  co_return reply;
}

boost::asio::awaitable<std::shared_ptr<Stream>> Caller::open(const HttpRequest& request, Stop& stop) {
  const Duration sent = environment_.now();
  ++stats_.requests;
  const auto stream = co_await transport_.open(request, settings_.request_timeout, stop);
  if (stop.requested()) co_return nullptr;
  if (!stream) {
    failed(request.node, sent, "", stream.error().message);
    co_return nullptr;
  }
  if ((*stream)->status() != 200) co_return nullptr;
  nodes_.succeeded(request.node);
  end_outage("GET", request.node);
  co_return *stream;
}

/// Records that a node has denied access, and logs it at most once a minute. Returns the error with the status.
Error Caller::denied(const Question& question, Error error, int status) {
  stats_.last_error = error.message;
  if (!question.quiet && denials_.allows(environment_.now()))
    environment_.log(error.message + ". The client continues to try");
  error.status = status;
  return error;
}

/// Logs that no node responds: once for each outage, and at most three times a minute.
void Caller::log_outage(const std::string& method, const Error& error) {
  failing_.insert(method);
  if (outage_ || !outages_.allows(environment_.now())) return;
  outage_ = environment_.now();
  environment_.log(error.message + ". The client continues to try" + age_of_lists());
}

void Caller::end_outage(const std::string& method, const std::string& node) {
  ++responses_;
  if (!failing_.contains(method)) return;
  failing_.clear();
  if (!outage_) return;
  const auto seconds = (environment_.now() - *outage_) / std::chrono::seconds(1);
  outage_.reset();
  environment_.log(node + " responds, after " + std::to_string(seconds) + " s without a response of any node" +
                   age_of_lists());
}

std::string Caller::age_of_lists() const {
  const auto age = oldest_list_ ? oldest_list_() : std::nullopt;
  return age ? "; the oldest list is " + std::to_string(*age / std::chrono::seconds(1)) + " s old" : "";
}

Error Caller::failed(const std::string& node, Duration sent, std::string_view retry_after, const std::string& why) {
  ++stats_.failures;
  stats_.last_error = node + ": " + printable(why);
  nodes_.failed(node, sent, retry_after);
  return Error(ErrorKind::unavailable, stats_.last_error);
}

Error Caller::unavailable(const Question& question, const std::string& reason) const {
  std::string nodes;
  const auto& order = nodes_.order();
  for (std::size_t at = 0; at < order.size() && at < Question::attempts_max; ++at) {
    nodes += (at == 0 ? "" : ", ") + order[at];
  }
  return Error(ErrorKind::unavailable, "no node responded to " + question.method + " " + question.path + " (" + reason +
                                           "); check that one of " + nodes + " runs and can be reached");
}

}  // namespace muster::registry
