#include "server/api/eureka/responses.hpp"

#include <utility>

#include "server/api/eureka/errors.hpp"
#include "server/api/http/content.hpp"
#include "server/api/http/warning.hpp"

namespace muster::api::eureka {
namespace {

/// Without Cache-Control, a caching proxy would serve old lists.
constexpr std::string_view vary_header =
    "Vary: Accept, Accept-Encoding, X-Eureka-Accept\r\nCache-Control: no-cache\r\n";

Response unavailable_response(std::string_view reason, std::string_view retry_after_s, Format format) {
  return error_response(503, reason, format).add_header("Retry-After", retry_after_s);
}

}  // namespace

bool is_known(const Exchange& exchange, const std::string& tag) {
  return !tag.empty() && matches_etag(exchange.request, tag);
}

Response unchanged_response(const std::string& tag) {
  Response response;
  response.status = 304;
  response.header_lines = vary_header;
  response.add_header("ETag", tag);
  return response;
}

void respond_refilling(const Exchange& exchange) {
  exchange.respond(unavailable_response(
      "the registry has started without its data, and instances are registering again; keep your list for now", "5",
      exchange.error_format));
}

Response document_response(const DocumentPtr& document, std::chrono::milliseconds age) {
  Response response;
  response.content_type = media_type(document->form.format);
  response.header_lines = vary_header;
  if (document->form.gzip) response.add_header("Content-Encoding", "gzip");
  if (!document->tag.empty()) response.add_header("ETag", document->tag);
  if (age.count() > 0) response.add_header("X-Muster-Age-Ms", std::to_string(age.count()));
  Document::attach(document, response);
  return response;
}

void respond_empty(Responder& responder, unsigned status, std::string_view warning) {
  Response response;
  response.status = status;
  if (status == 404) response.add_header("Cache-Control", "no-cache");
  add_warning(response, warning);
  responder.respond(std::move(response));
}

void respond_not_ready(Responder& responder, Format error_format) {
  responder.respond(unavailable_response(
      "this node has not received the registry of the other nodes yet; use another node, or try again in a second", "1",
      error_format));
}

void respond_busy(const Exchange& exchange) {
  exchange.respond(
      unavailable_response("too many long responses are being encoded, or memory is short; try again in a second", "1",
                           exchange.error_format));
}

void respond_document(const Exchange& exchange, const DocumentPtr& document, std::string_view warning) {
  if (!document) return respond_busy(exchange);
  if (is_known(exchange, document->tag)) return exchange.respond(unchanged_response(document->tag));
  Response response = document_response(document, {});
  add_warning(response, warning);
  exchange.respond(std::move(response));
}

void respond_instance(Responder& responder, unsigned status, const core::InstanceState& state, Form form,
                      const Presentation& presentation) {
  EntryWriter writer(presentation);
  Response response;
  response.status = status;
  response.content_type = media_type(form.format);
  response.header_lines = vary_header;
  writer.write_single(response.text, state, form.format);
  if (form.gzip && response.text.size() >= gzip_bytes_min) {
    response.text = gzip(response.text);
    response.add_header("Content-Encoding", "gzip");
  }
  responder.respond(std::move(response));
}

}  // namespace muster::api::eureka
