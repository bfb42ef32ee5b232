#include "client/cpp/src/registry/admin/channel.hpp"

#include <boost/asio/co_spawn.hpp>
#include <map>
#include <utility>

#include "client/cpp/src/registry/json.hpp"
#include "client/cpp/src/registry/names.hpp"

namespace muster::registry {

namespace {

constexpr std::chrono::milliseconds after_rate_limit(1'250);  // the usual Retry-After, as NodeSet spreads it
constexpr std::size_t binary_bytes_max = std::size_t{2} << 30;

/// The caller's lines say that the client continues to try. Here each failure is a result.
Environment without_log(const Settings& settings) {
  Environment environment = system_environment(settings);
  environment.log = [](const std::string&) {};
  return environment;
}

/// Returns the problem of a response, unless it only says that the node cannot serve now.
std::optional<Error> refusal_in(const HttpResponse& response) {
  if (response.status < 400) return std::nullopt;
  const Reply reply = reply_of("", response);
  const bool wrong = reply.status < 500 && reply.status != 429 && !reply.problem.empty();
  const bool denied = reply.status == 401 || reply.status == 403;
  if (!wrong && !denied && reply.problem != "node-unreachable" && reply.problem != "limit-reached") return std::nullopt;
  return refusal(reply);
}

bool lacks_route(const Error& error) {
  return error.problem == "no-such-path" || error.problem == "method-not-allowed";
}

}  // namespace

Result<Reply> NodeFailures::judge(const std::string& node, const HttpResponse& response) {
  const auto refused = refusal_in(response);
  if (response.status == 429 || (response.status == 503 && status_ == 0)) status_ = response.status;
  if (response.status == 507 && reply_of(node, response).problem == "not-saved") {
    not_saved_ = refusal(reply_of(node, response));
    not_saved_->kind = ErrorKind::unavailable;
  }
  if (!refused) return classify(node, response, /*tagged=*/false);
  if (!refusal_ || !lacks_route(*refused)) refusal_ = refused;
  if (lacks_route(*refused)) return *refused;
  if (refused->problem != "node-unreachable") return classify(node, response, /*tagged=*/false);
  // The write was done. Another node would only say that there is nothing left to do.
  Reply reply;
  reply.node = node;
  reply.status = response.status;
  return reply;
}

Error NodeFailures::error() const {
  // After a removal that is not stored, the next node may only say that it has no such instance.
  if (not_saved_ && (!refusal_ || refusal_->status == 404)) return *not_saved_;
  if (refusal_) return *refusal_;
  const std::string reasons = reasons_.empty() ? "every node sent Retry-After, so the client must wait" : reasons_;
  Error error(ErrorKind::unavailable, "no node can serve the request (" + reasons + ")");
  error.status = status_;
  return error;
}

AdminChannel::AdminChannel(Settings complete, std::vector<std::string> known)
    : settings(std::move(complete)),
      environment(without_log(settings)),
      nodes(settings, environment),
      transport(patient_http_transport(loop, settings)),
      caller_(settings, environment, nodes, *transport),
      learned_(std::move(known)) {}

Result<Admin::Response> AdminChannel::send(const Admin::Request& request) {
  std::optional<Result<Admin::Response>> result;
  loop.restart();
  boost::asio::co_spawn(loop, deliver(request, result), pass_on_exception);
  while (!result) loop.run_one();
  return *std::move(result);
}

boost::asio::awaitable<void> AdminChannel::deliver(const Admin::Request& request,
                                                   std::optional<Result<Admin::Response>>& result) {
  Stop never;
  if (!responded_.empty()) co_await learn_nodes(responded_, never);
  auto response = co_await ask(request, never);
  const bool failed = response ? response->isolated : response.error().kind == ErrorKind::unavailable;
  if (failed && request.node.empty() && use_learned_nodes()) response = co_await ask(request, never);
  if (!response && response.error().status == 429) {  // a long list or a batch of writes must outlast a rate limit
    Pause pause(loop);
    co_await pause.wait(after_rate_limit);
    const bool may_ask = nodes.peek({}, false).has_value();
    if (may_ask) response = co_await ask(request, never);
  }
  responded_ = response ? response->node : "";
  result = std::move(response);
}

boost::asio::awaitable<Result<Admin::Response>> AdminChannel::ask(const Admin::Request& request, Stop& stop) {
  NodeFailures failures;
  std::map<std::string, HttpResponse> responses;
  Question question;
  question.method = request.method;
  question.path = target_of(request.path, request.query);
  question.body = request.body;
  question.only = request.node;
  if (request.binary) question.response_limit = binary_bytes_max;
  question.attempts = static_cast<int>(nodes.order().size());  // there is no later try
  question.judge = [&](const std::string& node, const HttpResponse& response) {
    responses[node] = response;
    if (request.binary && response.status == 200) return Result<Reply>(reply_of(node, response));
    return failures.judge(node, response);
  };
  question.failed = [&](const Error& error) { failures.add(error); };
  const auto reply = co_await caller_.ask(question, stop);
  if (!reply) co_return failures.error();
  Admin::Response response;
  response.node = reply->node;
  response.status = reply->status;
  response.isolated = reply->isolated;
  response.body = std::move(responses[reply->node].body);
  response.acknowledged = printable(responses[reply->node].acknowledged);
  response.warning = printable(responses[reply->node].warning);
  co_return response;
}

boost::asio::awaitable<void> AdminChannel::learn_nodes(std::string node, Stop& stop) {
  if (!learns_nodes || environment.now() < learn_at_) co_return;
  learn_at_ = environment.now() + settings.peers;
  Question question;
  question.path = "/v1/peers";
  question.problems = {"forbidden"};  // a token without the role `read` learns no nodes
  question.only = std::move(node);
  const auto reply = co_await caller_.ask(question, stop);
  if (!reply || !reply->document) co_return;
  if (auto named = texts_of(member(*reply->document, "nodes")); !named.empty()) {
    learned_ = std::move(named);
    learned_.push_back(reply->node);
  }
}

boost::asio::awaitable<bool> AdminChannel::reaches_its_peers(std::string node, Stop& stop) {
  Question question;
  question.path = "/v1/peers";
  question.only = std::move(node);
  const auto reply = co_await caller_.ask(question, stop);
  co_return reply && !reply->isolated;
}

std::string target_of(std::string path, const Admin::Query& query) {
  char separator = '?';
  for (const auto& [name, value] : query) {
    path.append(1, std::exchange(separator, '&')).append(escaped(name)).append("=").append(escaped(value));
  }
  return path;
}

void pass_on_exception(const std::exception_ptr& exception) {
  if (exception) std::rethrow_exception(exception);
}

}  // namespace muster::registry
