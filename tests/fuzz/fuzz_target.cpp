// Parses a request target. Parsing must be safe, and must return the parts that were encoded.
#include <cstdint>
#include <cstdlib>
#include <string>

#include "proto/model/limits.hpp"
#include "server/api/eureka/path_names.hpp"
#include "server/api/http/uri.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muster::api;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const auto encoded = percent_encode(text);
  const auto decoded = percent_decode(encoded);
  if (!decoded || *decoded != text) std::abort();
  const auto target = parse_target(text);
  if (!target) return 0;
  for (const std::string_view segment : target->segments)
    if (segment.empty() || segment.find('/') != std::string_view::npos) std::abort();
  // A path may be read in several ways. One of them must return the encoded names.
  const auto names = eureka::names_in_path(encoded);
  const bool is_text = !text.empty() && text.find('\0') == std::string_view::npos && muster::model::valid_utf8(text);
  if (is_text && (names.empty() || names.front() != text)) std::abort();
  return 0;
}
