#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "server/api/http/http.hpp"

// Responses to GET that clients may cache and revalidate with If-None-Match.
namespace muster::api {

/// A strong entity tag for these bytes, with its quotes. Responses have its weak form, since compression changes the
/// bytes.
std::string etag_of(std::string_view content);

/// 304 if the client has the version `etag` (in its strong form) already. Otherwise 200 with the body, compressed if
/// the client accepts gzip and the body is large enough.
Response document_response(const Request& request, std::string_view etag, std::string body, std::string_view type);

/// Whether the client has the version `etag` already.
bool is_known(const Request& request, std::string_view etag);
Response not_modified(std::string_view etag);

/// 200 with a body that several responses share. `compressed` is true if the bytes are gzip.
Response shared_response(std::string_view etag, std::shared_ptr<const std::string> body, std::string_view type,
                         bool compressed);

}  // namespace muster::api
