#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "server/api/eureka/document.hpp"
#include "server/api/eureka/exchange.hpp"

namespace muster::api::eureka {

/// Whether the request says that its client has the document with this entity tag.
bool is_known(const Exchange& exchange, const std::string& tag);
Response unchanged_response(const std::string& tag);
Response document_response(const DocumentPtr& document, std::chrono::milliseconds age);

/// Responds with a document, or with 304 if the client has it already.
void respond_document(const Exchange& exchange, const DocumentPtr& document, std::string_view warning = {});
/// 503: a document could not be encoded. respond_document() calls it for a null one.
void respond_busy(const Exchange& exchange);

/// Responds with one instance. The request is a read, or comes from another server whose instance is outdated (409).
void respond_instance(Responder& responder, unsigned status, const core::InstanceState& state, Form form,
                      const Presentation& presentation);

/// Responds without a body.
void respond_empty(Responder& responder, unsigned status, std::string_view warning = {});
/// 503: this node has not received the registry of the other nodes yet.
void respond_not_ready(Responder& responder, Format error_format);
/// 503: the registry has lost its data, so the client should keep its list.
void respond_refilling(const Exchange& exchange);

}  // namespace muster::api::eureka
