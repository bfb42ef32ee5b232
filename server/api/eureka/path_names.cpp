#include "server/api/eureka/path_names.hpp"

#include <algorithm>
#include <optional>

#include "proto/model/limits.hpp"
#include "server/api/http/content.hpp"
#include "server/api/http/uri.hpp"

namespace muster::api::eureka {
namespace {

/// Collects texts without duplicates, in the order in which they were added first.
class Meanings {
 public:
  void add(const std::optional<std::string>& text) {
    if (!text || text->empty() || std::find(texts.begin(), texts.end(), *text) != texts.end()) return;
    if (text->find('\0') == std::string::npos && model::valid_utf8(*text)) texts.push_back(*text);
  }

  /// Adds `text` decoded once, then with '+' as a space, and decoded twice.
  void add_decoded(std::string_view text) {
    const std::optional<std::string> once = percent_decode(text);
    add(once);
    if (text.find('+') != std::string_view::npos) add(percent_decode(text, /*plus_is_space=*/true));
    if (once) add(percent_decode(*once));
  }

  std::vector<std::string> texts;
};

/// Removes the parameters (`;name=value`) that may follow each segment.
std::string without_parameters(std::string_view text) {
  std::string out;
  for (bool inside = false; const char c : text) {
    inside = c == ';' || (inside && c != '/');
    if (!inside) out.push_back(c);
  }
  return out;
}

/// Turns "http:/host" into "http://host". Proxies and path functions merge double slashes, so the client may have sent
/// two.
std::string with_double_slash(std::string_view text) {
  std::string out(text);
  const auto scheme = out.find(":/");
  if (scheme != std::string::npos && out.compare(scheme, 3, "://") != 0) out.insert(scheme + 1, 1, '/');
  return out;
}

}  // namespace

bool has_one_meaning(std::string_view text) {
  return is_ascii_without<'%', '+', ';', '/', '\\'>(text);
}

std::vector<std::string> names_in_path(std::string_view text) {
  if (has_one_meaning(text)) return {std::string(text)};
  Meanings meanings;
  const std::string_view inner = trimmed(text, "/");
  if (inner.find(';') != std::string_view::npos) {
    meanings.add(percent_decode(inner));
    meanings.add(percent_decode(without_parameters(inner)));
  }
  const auto add_form = [&](std::string_view form) {
    meanings.add_decoded(form);
    meanings.add(std::string(form));  // not encoded, although it has a percent sign
  };
  add_form(inner);
  if (text.find('/') != std::string_view::npos) {
    add_form(text);
    add_form(with_double_slash(inner));
  }
  return std::move(meanings.texts);
}

std::vector<std::string> services_in_path(std::string_view segment) {
  if (has_one_meaning(segment)) return {std::string(segment)};
  Meanings meanings;
  meanings.add(percent_decode(segment));
  meanings.add(percent_decode(without_parameters(segment)));
  meanings.add_decoded(segment);
  for (const std::string& name : std::vector(meanings.texts))
    if (const std::string_view bare = trimmed(name); !bare.empty()) meanings.add(std::string(bare));
  return std::move(meanings.texts);
}

}  // namespace muster::api::eureka
