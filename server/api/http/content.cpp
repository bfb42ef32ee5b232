#include "server/api/http/content.hpp"

#include <libdeflate.h>

#include <algorithm>
#include <memory>
#include <stdexcept>

#include "proto/model/ascii.hpp"

namespace muster::api {
namespace {

using model::equal_ignoring_case;

/// "0.25" gives 250, and so does ".25", which Java sends. Text that is not a number gives 0. Numbers above 1 give 1000.
int parse_quality(std::string_view text) {
  if (text.starts_with('"')) text.remove_prefix(1);
  text.remove_prefix(std::min(text.find_first_not_of('0'), text.size()));
  if (!text.starts_with('.')) return !text.empty() && text[0] >= '1' && text[0] <= '9' ? 1000 : 0;
  int quality = 0;
  int unit = 100;
  for (std::size_t i = 1; i < text.size() && text[i] >= '0' && text[i] <= '9'; ++i, unit /= 10)
    quality = std::max(quality + (text[i] - '0') * unit, text[i] == '0' ? 0 : 1);  // only 0 means "not this one"
  return quality;
}

/// Returns the value of `q` in the parameters of an element, from 0 to 1000. Returns 1000 if there is no `q`.
int quality_of(std::string_view parameters) {
  while (!parameters.empty()) {
    std::string_view value = split_off(parameters, ';');
    const std::string_view name = split_off(value, '=');
    if (equal_ignoring_case(name, "q")) return parse_quality(trimmed(value));
  }
  return 1000;
}

/// How closely a media range matches `type`: 0 not at all, 1 by "*/*", 2 by "application/*", 3 exactly.
int fit(std::string_view range, std::string_view type) {
  if (equal_ignoring_case(range, type)) return 3;
  if (range == "*/*" || range == "*") return 1;
  if (!range.ends_with("/*")) return 0;
  range.remove_suffix(1);
  return equal_ignoring_case(range, type.substr(0, range.size())) ? 2 : 0;
}

template <class T, void (*release)(T*)>
struct Releaser {
  void operator()(T* pointer) const { release(pointer); }
};
using Compressor = std::unique_ptr<libdeflate_compressor, Releaser<libdeflate_compressor, libdeflate_free_compressor>>;
using Decompressor =
    std::unique_ptr<libdeflate_decompressor, Releaser<libdeflate_decompressor, libdeflate_free_decompressor>>;

// Each thread keeps its compressors, since each takes some hundred kilobytes.
libdeflate_compressor* compressor_for(Compression compression) {
  thread_local Compressor fast, thorough;
  Compressor& kept = compression == Compression::fast ? fast : thorough;
  if (!kept) kept.reset(libdeflate_alloc_compressor(static_cast<int>(compression)));
  if (!kept) throw std::bad_alloc();
  return kept.get();
}

libdeflate_decompressor* decompressor() {
  thread_local const Decompressor kept(libdeflate_alloc_decompressor());
  if (!kept) throw std::bad_alloc();
  return kept.get();
}

/// Decompresses a gzip file, which has one or more members (RFC 1952 2.2). `storage` grows only as needed, so that a
/// small request cannot claim much memory. All members share it, so many small members cost no more than one.
std::variant<std::string_view, BodyError> inflate(std::string_view body, std::size_t bytes_max, std::string& storage) {
  // This is only a first guess: deflate can compress up to 1032 : 1. The loop adds room if necessary.
  std::size_t room = std::min(bytes_max, std::max<std::size_t>(body.size() * 8, 4096));
  storage.resize(room + 1);  // one byte more than allowed, to detect a body above the limit
  std::size_t total = 0;
  do {
    std::size_t used = 0;
    std::size_t written = 0;
    const libdeflate_result result = libdeflate_gzip_decompress_ex(
        decompressor(), body.data(), body.size(), storage.data() + total, storage.size() - total, &used, &written);
    if (result == LIBDEFLATE_INSUFFICIENT_SPACE) {
      if (room >= bytes_max) return BodyError::too_large;
      room = std::min(bytes_max, room * 4);
      storage.resize(room + 1);
      continue;
    }
    if (result != LIBDEFLATE_SUCCESS) return BodyError::broken;
    total += written;
    if (total > bytes_max) return BodyError::too_large;
    body.remove_prefix(used);
  } while (!body.empty());
  storage.resize(total);
  return std::string_view(storage);
}

/// Whether a tag that a client has sent is a form of `etag`.
bool is_form_of(std::string_view tag, std::string_view etag) {
  if (tag.starts_with("W/")) tag.remove_prefix(2);
  if (tag == etag) return true;
  if (etag.empty() || !tag.starts_with(etag.substr(0, etag.size() - 1))) return false;
  tag.remove_prefix(etag.size() - 1);
  return tag == "-gzip\"" || tag == "-br\"";
}

}  // namespace

std::string_view split_off(std::string_view& text, char separator) {
  const auto end = text.find(separator);
  const std::string_view part = text.substr(0, end);
  text = end == std::string_view::npos ? std::string_view{} : text.substr(end + 1);
  return trimmed(part);
}

std::string joined_header(const Request& request, std::string_view name) {
  std::string list;
  for (const Header& header : request.headers)
    if (equal_ignoring_case(header.name, name)) list.append(list.empty() ? "" : ",").append(header.value);
  return list;
}

bool accepts_gzip(const Request& request) {
  std::string_view left = request.header("Accept-Encoding");
  int named = -1;
  int any = -1;
  while (!left.empty()) {
    std::string_view element = split_off(left, ',');
    const std::string_view coding = split_off(element, ';');
    if (equal_ignoring_case(coding, "gzip") || equal_ignoring_case(coding, "x-gzip"))
      named = std::max(named, quality_of(element));
    else if (coding == "*")
      any = quality_of(element);
  }
  return (named >= 0 ? named : any) > 0;
}

int accept_quality(std::string_view accept, std::string_view type) {
  accept = trimmed(accept);
  if (accept.empty()) return 1000;
  int best_fit = 0;
  int quality = 0;
  while (!accept.empty()) {
    std::string_view element = split_off(accept, ',');
    const int fits = fit(split_off(element, ';'), type);
    if (fits == 0 || fits < best_fit) continue;
    const int element_quality = quality_of(element);
    quality = fits > best_fit ? element_quality : std::max(quality, element_quality);
    best_fit = fits;
  }
  return quality;
}

std::variant<std::string_view, BodyError> body_of(const Request& request, std::size_t bytes_max, std::string& storage) {
  const std::string_view encoding = trimmed(request.header("Content-Encoding"));
  if (encoding.empty() || equal_ignoring_case(encoding, "identity")) {
    if (request.body.size() > bytes_max) return BodyError::too_large;
    return request.body;
  }
  if (!equal_ignoring_case(encoding, "gzip") && !equal_ignoring_case(encoding, "x-gzip"))
    return BodyError::unsupported_encoding;
  return inflate(request.body, bytes_max, storage);
}

std::string gzip(std::string_view body, Compression compression) {
  libdeflate_compressor* const compressor = compressor_for(compression);
  // The room is as large as the body, and a list needs a twentieth of it. Pages that are never written cost no memory.
  const std::size_t room = libdeflate_gzip_compress_bound(compressor, body.size());
  const auto out = std::make_unique_for_overwrite<char[]>(room);
  const std::size_t size = libdeflate_gzip_compress(compressor, body.data(), body.size(), out.get(), room);
  if (size == 0) throw std::runtime_error("libdeflate reports no room within its own bound");
  return {out.get(), size};
}

bool matches_etag(const Request& request, std::string_view etag) {
  for (const Header& header : request.headers) {
    if (!equal_ignoring_case(header.name, "If-None-Match")) continue;
    for (std::string_view left = header.value; !left.empty();)
      if (const std::string_view tag = split_off(left, ','); tag == "*" || is_form_of(tag, etag)) return true;
  }
  return false;
}

}  // namespace muster::api
