#include "server/api/v1/problems.hpp"

#include "proto/model/ip_address.hpp"
#include "server/api/common/check_refusal.hpp"
#include "server/api/common/memory_refusal.hpp"
#include "server/core/base/settings.hpp"
#include "server/core/merge/draft.hpp"

namespace muster::api::v1 {
namespace {

Problem make(unsigned status, std::string_view type, std::string_view title, std::string detail) {
  return {
      .status = status, .type = type, .title = title, .detail = std::move(detail), .field = {}, .in = {}, .limit = {}};
}

Problem check_problem(const core::Outcome& outcome) {
  const std::string detail = check_refusal_text(outcome);
  switch (outcome.check_refusal) {
    case core::CheckRefusal::not_allowed:
      return field_problem({"check", "is refused: " + detail}, "body");
    case core::CheckRefusal::unknown_name:
      return field_problem({"host_name", "is refused: " + detail}, "body");
    case core::CheckRefusal::earlier_release:
      return make(409, "earlier-release", "The node does not know this kind of check",
                  "It is refused: " + detail + ".");
    case core::CheckRefusal::not_saved:
      break;
  }
  return make(507, "not-saved", "The node cannot write to its disk",
              (outcome.not_stored ? "It is not confirmed: " : "It is refused: ") + detail + ".");
}

std::string_view replacement_text(core::Replacement replacement) {
  switch (replacement) {
    case core::Replacement::not_asked:
      break;
    case core::Replacement::registered:
      return "registered";
    case core::Replacement::left:
      return "left";
    case core::Replacement::evicted:
      return "evicted";
    case core::Replacement::cancelled:
      return "cancelled";
    case core::Replacement::unknown:
      return "unknown";
    case core::Replacement::restored:
      return "restored";
  }
  return {};
}

Problem with_replacement(const core::Outcome& outcome, Problem problem) {
  problem.replacement = replacement_text(outcome.replacement);
  problem.next_incarnation = outcome.next_incarnation;
  return problem;
}

}  // namespace

Problem field_problem(const model::FieldError& error, std::string_view in) {
  Problem problem = error.too_large ? make(413, "too-large", "A field is too large", {})
                                    : make(400, "invalid-field", "A field is wrong", {});
  problem.field = error.field;
  problem.in = in;
  problem.detail.append(error.field).append(" ").append(error.message);
  if (!problem.detail.ends_with('?')) problem.detail.push_back('.');
  return problem;
}

Problem query_problem(std::string_view parameter, std::string detail) {
  Problem problem = make(400, "invalid-parameter", "A query parameter is wrong", std::move(detail));
  problem.field = parameter.empty() ? "\"\"" : parameter;
  problem.in = "query";
  return problem;
}

Problem body_problem(BodyError error, std::size_t bytes_max) {
  Problem problem;
  switch (error) {
    case BodyError::unsupported_encoding:
      problem = make(415, "unsupported-encoding", "The content encoding is not supported",
                     "Send the body as it is, or compressed with Content-Encoding: gzip.");
      problem.field = "Content-Encoding";
      problem.in = "header";
      return problem;
    case BodyError::broken:
      problem = make(
          400, "invalid-field", "A field is wrong",
          "body is not complete, valid gzip, although Content-Encoding says so; compress the whole body, or leave the "
          "header out.");
      break;
    case BodyError::too_large:
      problem =
          make(413, "too-large", "The body is too large",
               "body is larger than " + std::to_string(bytes_max) + " bytes after decompression; send less at once.");
      problem.limit = "http.inflated_body_bytes";
      break;
  }
  problem.field = "body";
  problem.in = "body";
  return problem;
}

std::optional<Problem> address_problem(const core::Caller& caller) {
  const auto address = model::parse_ip_address(caller.address);
  if (!caller.behind_proxy && !(address && model::is_link_local_v6(*address))) return std::nullopt;
  Problem problem = make(400, "invalid-field", "A field is wrong", "address must be given: ");
  problem.field = "address";
  problem.in = "body";
  if (caller.behind_proxy)
    problem.detail.append("the request came through a proxy at ")
        .append(caller.address)
        .append(
            ", which is not the address of the instance. Or list the proxy in http.trusted_proxies, and let it send "
            "Forwarded or X-Forwarded-For.");
  else
    problem.detail.append("the request came from ").append(caller.address).append(", which other hosts cannot reach.");
  return problem;
}

Problem too_many_watchers(std::string_view limit) {
  Problem problem = make(503, "too-many-watchers", "Too many clients wait for changes at this node",
                         "The limit " + std::string(limit) +
                             " is reached. Use another node, or poll GET /v1/services/{service} with If-None-Match. An "
                             "operator can raise the limit.");
  problem.limit = limit;
  return problem;
}

Problem busy_problem() {
  return make(
      503, "busy", "Too many long responses are being encoded",
      "The node has no time or no memory for this one. Try again in a second, request less, or use another node.");
}

Problem not_encoded_problem() {
  return make(
      503, "not-encoded", "The node could not encode this response",
      "The node is short of memory; its log has details. Try again in a moment, or request less: use a filter, or one "
      "service.");
}

Problem unknown_service(std::string_view service) {
  std::string detail = "No instance of ";
  detail.append(service).append(" is registered; GET /v1/services lists all services.");
  return make(404, "unknown-service", "No such service", std::move(detail));
}

Problem unknown_instance() {
  return make(404, "unknown-instance", "No such instance",
              "This instance is not registered here: register it with PUT /v1/services/{service}/instances/{id}.");
}

Problem unknown_node(std::string_view name) {
  return make(404, "unknown-node", "No such node",
              "No node " + std::string(name) + " is known here; GET /v1/alerts names those that are missing.");
}

Problem still_in_use(std::string detail) {
  return make(409, "still-in-use", "Still in use", std::move(detail));
}

Problem nothing_to_restore() {
  return make(404, "nothing-to-restore", "Nothing to restore",
              "It was not deregistered in the last hour, has left by itself, or has a client that returns by itself. "
              "GET /v1/deregistrations lists what can be restored.");
}

Problem unknown_stream() {
  return make(404, "unknown-stream", "No such stream", "This node has no open stream of your identity with this id.");
}

Problem no_split(const std::string& service) {
  return make(404, "no-split", "The service has no split", "The service " + service + " has no split.");
}

Problem no_calls_left(const std::string& service) {
  return make(409, "no-calls-left", "No instance would get calls",
              "With this split, no instance of " + service +
                  " that is UP would get calls. Check the names of the service and its versions. To set it all the "
                  "same, send \"force\": true, or use --force in the CLI.");
}

Problem splits_unknown_at(const std::string& node) {
  return make(
      409, "earlier-release", "A node does not know splits",
      "The node " + node + " runs a release without splits, so its callers would ignore this one. Upgrade it first.");
}

Problem too_many_splits() {
  return make(409, "too-many-splits", "Too many splits",
              "The nodes keep splits for 10,000 services, and for one without instances only below 1,000. End those "
              "that are no longer needed.");
}

Problem unknown_preservation(std::string_view kind, std::string_view name) {
  std::string detail = "Nothing is preserved for ";
  detail.append(kind)
      .append(name.empty() ? "" : " ")
      .append(name)
      .append("; GET /v1/self-preservation lists the preserved scopes.");
  return make(404, "unknown-preservation", "No such preservation", std::move(detail));
}

Problem unknown_scope_kind(std::string_view kind) {
  std::string kinds;
  for (const core::ScopeKind one : core::scope_kinds) kinds.append(kinds.empty() ? "" : ", ").append(to_string(one));
  std::string detail(kind);
  detail.append(" is not a kind of scope; the kinds are ").append(kinds).append(".");
  return make(404, "unknown-preservation", "No such preservation", std::move(detail));
}

Problem unanswered_release(const std::vector<std::string>& addresses) {
  std::string nodes;
  for (const std::string& address : addresses) nodes.append(nodes.empty() ? "" : ", ").append(address);
  return make(
      503, "node-unreachable", "A node that preserves this cannot be reached",
      "No response came from " + nodes +
          ", which may preserve it until its time limit. All other nodes have released it. Try again, or send the "
          "request to that node; GET /v1/peers shows its state.");
}

Problem not_ready_problem() {
  return make(503, "not-ready", "This node is starting",
              "It has not received the registry of the other nodes yet. Use another node, or try again in a second. "
              "GET /readyz shows when it is ready.");
}

Problem drained_by_others(const std::string& owners) {
  return make(409, "drained-by-others", "Others have drained it",
              "You have no drain here, and it stays drained" + (owners.empty() ? "" : " by: " + owners) +
                  ". To end their drains too, add all=true, or --all in the CLI.");
}

std::optional<Problem> spare_room_problem(const core::Outcome& outcome) {
  std::optional<Problem> problem = outcome_problem(outcome);
  if (problem && outcome.result == core::Result::limit_reached)
    problem->detail = "The room that is left under " + outcome.limit +
                      " is kept for the cluster's own instances, and for smaller services. Import fewer instances, or "
                      "raise that limit.";
  return problem;
}

Problem original_not_up(model::Status reported) {
  return make(409, "original-not-up", "The original of this copy is not UP",
              "muster-sync has copied this instance as " + std::string(model::to_string(reported)) +
                  ". It will be UP when its original is, so change that one.");
}

std::optional<Problem> outcome_problem(const core::Outcome& outcome) {
  using core::Result;
  switch (outcome.result) {
    case Result::ok:
    case Result::created:
    case Result::unchanged:
    case Result::replaced:
    // The next three are results of Eureka's dirty timestamps, which the native API does not use.
    case Result::unknown_status:
    case Result::client_is_newer:
    case Result::client_is_older:
      return std::nullopt;
    case Result::unknown_instance:
      return with_replacement(outcome, unknown_instance());
    case Result::ignored_as_late:
      return with_replacement(
          outcome,
          make(
              409, "stale-incarnation", "A newer incarnation is registered",
              "The registered instance has a greater incarnation. To replace it, register again without incarnation."));
    case Result::cancelled:
      return with_replacement(outcome, make(410, "cancelled", "This incarnation was cancelled",
                                            "Writes of this incarnation are not accepted any more. Register again with "
                                            "a greater incarnation, or without "
                                            "one."));
    case Result::unknown_preservation:
      return unknown_preservation("this scope", {});
    case Result::not_ready:
      return not_ready_problem();
    case Result::check_refused:
      return check_problem(outcome);
    case Result::limit_reached: {
      if (outcome.limit.empty())
        return make(409, "too-many-owners", "Too many owners have drained this instance",
                    "At most " + std::to_string(core::drain_owners_max) +
                        " owners can drain an instance at a time. End one of their drains first.");
      Problem problem =
          make(507, "limit-reached", "A limit of this node is reached",
               "The node stores no more of these. An operator can raise " + outcome.limit + " in its configuration.");
      if (outcome.limit == core::memory_limit_name) problem.detail = memory_refusal_text;
      if (outcome.limit == "limits.metadata_override_entries")
        problem.detail +=
            " Keys that were undone or removed stay stored, unseen, until the instance is cancelled or expires. It may "
            "have 16 times as many of those, and can use each again.";
      problem.limit = outcome.limit;
      return problem;
    }
  }
  return std::nullopt;
}

}  // namespace muster::api::v1
