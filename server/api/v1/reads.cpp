#include "server/api/v1/reads.hpp"

#include <utility>

#include "server/api/content.hpp"
#include "server/api/document.hpp"
#include "server/api/v1/deprecated_fields.hpp"
#include "server/api/v1/instance_document.hpp"
#include "server/api/v1/list_document.hpp"
#include "server/api/v1/problems.hpp"

namespace muster::api::v1 {
namespace {

constexpr std::string_view json_type = "application/json";
/// The cache of ETags is cleared above this size, because clients can send any number of filters.
constexpr std::size_t tags_max = 256;

/// Refuses all parameters. For resources that have none. Returns true if there was one. Then the error has been sent.
bool refused_parameters(const Exchange& exchange) {
  const auto problem = refuse_parameters(exchange.target.query);
  if (problem) exchange.respond(problem_response(*problem));
  return problem.has_value();
}

/// The response if the background could not encode a document. In practice, memory was short.
Response not_encoded() {
  Problem problem;
  problem.status = 503;
  problem.type = "not-encoded";
  problem.title = "The node could not encode this response";
  problem.detail =
      "The node is short of memory; its log has details. Try again in a moment, or request less: use a filter, or one "
      "service.";
  return problem_response(problem);
}

Response busy() {
  Problem problem;
  problem.status = 503;
  problem.type = "busy";
  problem.title = "Too many long responses are being encoded";
  problem.detail = "Try again in a second, request less, or use another node.";
  return problem_response(problem);
}

void respond_document(const Exchange& exchange, std::string body) {
  const std::string etag = api::etag_of(body);
  exchange.respond(document_response(exchange.request, etag, std::move(body), json_type));
}

void write_preservation(muster::v1::JsonWriter& out, const core::Preservation& preservation) {
  out.open_object()
      .text("kind", core::to_string(preservation.kind))
      .text("name", preservation.name)
      .text("reason", preservation.reason);
  out.time("since", preservation.since_ms)
      .time("until", preservation.until_ms)
      .boolean("evicting", preservation.ending);
  out.text("node_address", preservation.node).text_or_null("released_by", preservation.released_by);
  out.count("instances", preservation.instances)
      .count("failing", preservation.failing)
      .count("preserved_count", preservation.preserved_count);
  out.key("preserved").open_array();
  for (const core::Key& key : preservation.preserved)
    out.open_object().text("service", key.service).text("id", key.id).close_object();
  out.close_array().close_object();
}

}  // namespace

bool Reads::refused_until_ready(const Exchange& exchange) const {
  if (registry_.ready()) return false;
  exchange.respond(problem_response(not_ready_problem()));
  return true;
}

void Reads::services(const ExchangePtr& exchange) {
  if (refused_until_ready(*exchange) || refused_parameters(*exchange)) return;
  const core::ServicesViewPtr view = registry_.services();
  const std::string etag = '"' + view->registry->hash.hex() + '"';
  if (is_known(exchange->request, etag)) return exchange->respond(not_modified(etag));
  if (view->size <= loop_instances_max)
    return exchange->respond(document_response(exchange->request, etag, encode(*view), json_type));
  answer_later(exchange, [=] { return document_response(exchange->request, etag, encode(*view), json_type); });
}

void Reads::service(const ExchangePtr& exchange) {
  if (refused_until_ready(*exchange)) return;
  ListQuery query;
  if (const auto problem = read_list_query(exchange->target.query, query))
    return exchange->respond(problem_response(*problem));
  if (query.wait) return wait(exchange, std::move(query));
  const core::ServiceViewPtr view = registry_.service(exchange->key.service);
  if (!view) return exchange->respond(problem_response(unknown_service(exchange->key.service)));
  respond(exchange, view, etag_of(*view), query.filter);
}

void Reads::wait(const ExchangePtr& exchange, ListQuery query) {
  LongPoll::Attempt attempt = [this, filter = std::move(query.filter)](const ExchangePtr& waiting, bool last) {
    return respond_if_new(waiting, filter, last);
  };
  if (!attempt(exchange, query.wait->count() == 0)) watches_.wait(exchange, *query.wait, std::move(attempt));
}

/// Responds if the client has other instances than this node, and always if `last`. A client without a tag has none.
bool Reads::respond_if_new(const ExchangePtr& exchange, const Filter& filter, bool last) {
  const core::ServiceViewPtr view = registry_.service(exchange->key.service);
  const std::string& etag = tag_of(view, filter);
  const bool has_tag = exchange->request.has_header("If-None-Match");
  if (!last && (has_tag ? is_known(exchange->request, etag) : !view)) return false;
  if (view) {
    respond(exchange, view, etag, filter);
  } else {
    Response unknown = problem_response(unknown_service(exchange->key.service));
    unknown.add_header("ETag", "W/" + etag);
    exchange->respond(std::move(unknown));
  }
  return true;
}

/// Remembers the tags of the last view, since many clients may wait with a few filters, such as one for each zone.
const std::string& Reads::tag_of(const core::ServiceViewPtr& view, const Filter& filter) {
  if (std::exchange(tagged_view_, view) != view || tags_.size() > tags_max) tags_.clear();
  std::string& tag = tags_[filter];
  if (tag.empty()) tag = content_tag(view.get(), filter);
  return tag;
}

void Reads::respond(const ExchangePtr& exchange, const core::ServiceViewPtr& view, const std::string& etag,
                    const Filter& filter) {
  if (is_known(exchange->request, etag)) return exchange->respond(not_modified(etag));
  if (filter.empty()) return list(exchange, view, etag);
  filtered(exchange, view, etag, filter);
}

void Reads::answer_later(const ExchangePtr& exchange, std::function<Response()> encode) {
  auto response = std::make_shared<Response>(not_encoded());
  const bool accepted =
      background_.run([=] { *response = encode(); }, [=] { exchange->respond(std::move(*response)); });
  if (!accepted) exchange->respond(busy());
}

void Reads::list(const ExchangePtr& exchange, const core::ServiceViewPtr& view, const std::string& etag) {
  // The size alone decides whether a list is compressed, so that all readers of a view share one form.
  const bool compressed = view->size > 1 && accepts_gzip(exchange->request);
  if (view->size <= loop_instances_max || find_shared_list(*view, compressed))
    return exchange->respond(shared_response(etag, shared_list(*view, compressed), json_type, compressed));
  answer_later(exchange, [=] { return shared_response(etag, shared_list(*view, compressed), json_type, compressed); });
}

void Reads::filtered(const ExchangePtr& exchange, const core::ServiceViewPtr& view, const std::string& etag,
                     Filter filter) {
  if (view->size <= loop_instances_max)
    return exchange->respond(document_response(exchange->request, etag, encode(*view, filter), json_type));
  answer_later(exchange, [=, filter = std::move(filter)] {
    return document_response(exchange->request, etag, encode(*view, filter), json_type);
  });
}

void Reads::instance(const ExchangePtr& exchange) {
  if (refused_until_ready(*exchange) || refused_parameters(*exchange)) return;
  auto done = [this, exchange](core::Outcome outcome) {
    const core::InstanceState& state = outcome.state;
    if (!state.entry) outcome.result = core::Result::unknown_instance;
    if (const auto problem = outcome_problem(outcome)) return exchange->respond(problem_response(*problem));
    // The tag does not cover the fields that change with each renewal: clients that poll want to see changes, not
    // heartbeats.
    InstanceDocument document;
    document.open(*state.entry);
    std::string content;
    muster::v1::JsonWriter content_out(content);
    document.write(content_out, state.lease);
    std::string text;
    muster::v1::JsonWriter out(text);
    document.write(out, state, registry_.wall_ms(), {});
    exchange->respond(document_response(exchange->request, api::etag_of(content), std::move(text), json_type));
  };
  registry_.execute(exchange->request.caller, core::ReadInstance{exchange->key}, std::move(done));
}

void Reads::self_preservation(const ExchangePtr& exchange) {
  if (refused_parameters(*exchange)) return;
  const core::SelfPreservationView view = registry_.self_preservation();
  std::string text;
  muster::v1::JsonWriter out(text);
  out.open_object().boolean("enabled", view.enabled).key("scopes").open_array();
  for (const core::Preservation& preservation : view.preservations) write_preservation(out, preservation);
  out.close_array().key("missing_nodes").open_array();
  for (const std::string& address : view.missing) out.text(address);
  out.close_array();
  write_holds(out, view, registry_.core().peers({.monotonic = registry_.monotonic(), .wall_ms = registry_.wall_ms()}));
  out.close_object();
  respond_document(*exchange, std::move(text));
}

void Reads::overrides(const ExchangePtr& exchange) {
  if (refused_parameters(*exchange)) return;
  std::vector<core::OrphanedOverride> overrides = registry_.orphaned_overrides();
  if (overrides.size() <= loop_instances_max) return respond_document(*exchange, encode(overrides));
  answer_later(exchange, [exchange, overrides = std::move(overrides)] {
    std::string body = encode(overrides);
    const std::string etag = api::etag_of(body);
    return document_response(exchange->request, etag, std::move(body), json_type);
  });
}

void Reads::node(const ExchangePtr& exchange) {
  if (refused_parameters(*exchange)) return;
  respond_document(*exchange, documents_.node());
}

void Reads::peers(const ExchangePtr& exchange) {
  if (refused_parameters(*exchange)) return;
  respond_document(*exchange, documents_.peers());
}

void Reads::diff(const ExchangePtr& exchange) {
  if (refused_parameters(*exchange)) return;
  respond_document(*exchange, documents_.diff());
}

void Reads::events(const ExchangePtr& exchange) {
  EventQuery query;
  if (const auto problem = read_event_query(exchange->target.query, query))
    return exchange->respond(problem_response(*problem));
  respond_document(*exchange, documents_.events(query));
}

}  // namespace muster::api::v1
