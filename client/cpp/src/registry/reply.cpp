#include <nlohmann/json.hpp>

#include "client/cpp/src/registry/caller.hpp"
#include "client/cpp/src/registry/names.hpp"

namespace muster::registry {

namespace {

constexpr std::string_view problem_prefix = "urn:muster:problem:";

Error failure(std::string why) {
  return Error(ErrorKind::unavailable, std::move(why));
}

Result<Reply> success(Reply reply, const HttpResponse& response, bool tagged) {
  if (reply.status == 304 && tagged) return reply;
  if (reply.status < 200 || reply.status >= 300) {
    return failure("responded with " + std::to_string(reply.status) + "; check that this is the URL of a muster node");
  }
  if (!response.body.empty() && !reply.document) {
    return failure("the response is not JSON; check that this is a muster node");
  }
  return reply;
}

}  // namespace

Reply reply_of(const std::string& node, const HttpResponse& response) {
  Reply reply;
  reply.node = node;
  reply.status = response.status;
  reply.etag = clean_tag(response.etag);
  reply.isolated = response.isolated == "true";
  reply.document = parse_json(response.body);
  if (reply.status < 400 || !reply.document) return reply;
  const std::string type = text_of(member(*reply.document, "type"));
  if (type.starts_with(problem_prefix)) reply.problem = printable(type.substr(problem_prefix.size()));
  reply.detail = printable(text_of(member(*reply.document, "detail")));
  reply.field = printable(text_of(member(*reply.document, "field")));
  return reply;
}

Error refusal(const Reply& reply) {
  const std::string detail = reply.detail.empty() ? "the node gave no reason; see its log" : reply.detail;
  const std::string problem = reply.problem.empty() ? "" : " " + reply.problem;
  Error error(ErrorKind::refused, std::to_string(reply.status) + problem + ": " + detail);
  error.status = reply.status;
  error.problem = reply.problem;
  error.field = reply.field;
  if (reply.document) error.role = printable(text_of(member(*reply.document, "role")));
  return error;
}

Error denial(const Reply& reply) {
  const std::string detail = reply.detail.empty() ? "" : " " + reply.detail;
  return failure("denied access (" + std::to_string(reply.status) + detail +
                 "); check the client's token and its roles");
}

Result<Reply> classify(const std::string& node, const HttpResponse& response, bool tagged) {
  Reply reply = reply_of(node, response);
  if (reply.status < 400) return success(std::move(reply), response, tagged);
  const int status = reply.status;
  if (status == 401 || (status == 403 && reply.problem != "forbidden")) return denial(reply);
  const bool from_proxy = reply.problem.empty() && (status == 404 || status == 409 || status == 410);
  // The program does not choose the parameters, the client does. If a node does not know one, it is older than the
  // client, so another node is asked.
  const bool older = status == 400 && reply.problem == "invalid-parameter";
  if (status == 408 || status == 429 || status >= 500 || from_proxy || older) {
    return failure("responded with " + std::to_string(status) + (reply.detail.empty() ? "" : " " + reply.detail));
  }
  return reply;
}

}  // namespace muster::registry
