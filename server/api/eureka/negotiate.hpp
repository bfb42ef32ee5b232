#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/api/eureka/form.hpp"
#include "server/api/http/http.hpp"

namespace muster::api::eureka {

/// How to choose if a client accepts both JSON and XML. `mentioned` is for lists, and chooses JSON if Accept mentions
/// it. `ordered` is for single instances, and chooses the type with the higher quality. If the qualities are equal, it
/// chooses the first one in Accept.
enum class Preference : std::uint8_t { mentioned, ordered };

/// Returns the format of a response for this Accept header, or none if no format is acceptable (406). Without a header,
/// and if all types are equal, it is XML: py-eureka-client and Prometheus read only XML, and send no Accept. In lists,
/// clients that mention JSON get JSON: Spring's clients accept both JSON and XML, and expect JSON.
std::optional<Format> choose_format(std::string_view accept, Preference preference);

/// The same for a request whose first Accept header is `accept`. If that allows no format, its further ones count too.
/// Only GET needs an acceptable format: other responses have no body, or one that reports a failure.
std::optional<Format> choose_format(const Request& request, std::string_view accept, Preference preference);

/// The form of a list document. Precondition: the client accepts a format.
Form list_form(const Request& request);

/// The format of a request body, by its first character. Content-Type does not count: `curl -d` labels JSON as a form,
/// and Node's fetch as plain text.
Format sniff_format(std::string_view body);

/// Whether Content-Type has charset=ISO-8859-1. This counts for XML only.
bool is_latin1(const Request& request);
std::string latin1_to_utf8(std::string_view text);

}  // namespace muster::api::eureka
