#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "proto/model/ascii.hpp"
#include "server/api/http/http.hpp"

// HTTP content negotiation and compression for all APIs.
namespace muster::api {

inline constexpr std::string_view json_type = "application/json";

using model::trimmed;

/// Removes the part before `separator` from `text` and returns it, trimmed.
std::string_view split_off(std::string_view& text, char separator);

/// The values of all headers with this name, as one list with commas.
std::string joined_header(const Request& request, std::string_view name);

/// Whether `Accept-Encoding` has `gzip`, `x-gzip` or `*` with a q above 0. Returns false if there is no such header.
bool accepts_gzip(const Request& request);

/// The quality, from 0 to 1000, that an Accept header gives to a media type such as "application/json". If several
/// ranges match, the most specific one counts. An absent or empty header accepts everything with 1000.
int accept_quality(std::string_view accept, std::string_view type);

enum class BodyError : std::uint8_t {
  unsupported_encoding,  ///< 415: Content-Encoding is not gzip, x-gzip or identity
  broken,                ///< 400: declared as gzip, but incomplete or not gzip
  too_large,             ///< 413: above the limit, perhaps only after decompression
};

/// The body of a request. A body that was sent as gzip is decompressed into `storage`.
std::variant<std::string_view, BodyError> body_of(const Request& request, std::size_t bytes_max, std::string& storage);

/// Smaller bodies are sent plain, as Eureka's server does: compressing them saves a packet at most.
inline constexpr std::size_t gzip_bytes_min = 2048;

/// The levels of libdeflate. For a list of instances, `thorough` takes three times as long, and saves 30 % of the
/// bytes.
enum class Compression : std::uint8_t { fast = 1, thorough = 6 };

/// Compresses a whole body.
std::string gzip(std::string_view body, Compression compression = Compression::fast);

/// Whether `If-None-Match` has this strong tag (with its quotes), its weak form, or `*`. The header can be a list. The
/// suffix that Apache adds to the tag of a response that it compresses is ignored.
bool matches_etag(const Request& request, std::string_view etag);

}  // namespace muster::api
