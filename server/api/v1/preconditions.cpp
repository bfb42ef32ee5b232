#include "server/api/v1/preconditions.hpp"

#include <string_view>

#include "server/api/http/content.hpp"
#include "server/api/http/document.hpp"
#include "server/api/v1/instance_document.hpp"

namespace muster::api::v1 {
namespace {

Problem precondition_failed(std::string_view header, std::string_view reason) {
  return {.status = 412,
          .type = "precondition-failed",
          .title = "A precondition is false",
          .detail = std::string(reason) +
                    " Nothing was changed. To keep a late write from affecting a newer process, send `incarnation` "
                    "instead of this header.",
          .field = std::string(header),
          .in = "header",
          .limit = {}};
}

}  // namespace

std::string instance_etag(const core::InstanceState& state) {
  InstanceDocument document;
  document.open(*state.entry);
  std::string content;
  muster::v1::JsonWriter out(content);
  document.write(out, state.lease);
  return api::etag_of(content);
}

std::optional<Problem> check_preconditions(const Request& request, const core::InstanceState& state) {
  if (request.has_header("If-Match")) {
    if (request.header("If-Match") != "*")
      return precondition_failed("If-Match", "If-Match needs a strong ETag, and those of this API are weak.");
    if (!state.entry) return precondition_failed("If-Match", "The request names no instance that is registered.");
  }
  if (state.entry && matches_etag(request, instance_etag(state)))
    return precondition_failed("If-None-Match", "The instance is registered, and matches If-None-Match.");
  return std::nullopt;
}

}  // namespace muster::api::v1
