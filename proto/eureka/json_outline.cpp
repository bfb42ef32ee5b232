#include "proto/eureka/json_outline.hpp"

#include <algorithm>

#include "proto/eureka/scalars.hpp"

namespace muster::eureka {
namespace {

/// Returns the position of the quote that ends the string which begins at `at`, or one beyond the text.
std::size_t closing_quote(std::string_view text, std::size_t at) {
  for (++at; at < text.size() && text[at] != '"'; ++at)
    if (text[at] == '\\') ++at;
  return at;
}

/// Returns what stands between the commas of an object or array.
std::optional<std::vector<std::string_view>> parts_between(std::string_view text, char open, char close) {
  text = trim(text);
  if (text.size() < 2 || text.front() != open || text.back() != close) return std::nullopt;
  text = trim(text.substr(1, text.size() - 2));
  std::vector<std::string_view> parts;
  if (text.empty()) return parts;
  std::size_t depth = 0;
  std::size_t begin = 0;
  for (std::size_t at = 0; at <= text.size(); ++at) {
    const char c = at < text.size() ? text[at] : ',';
    if (c == '"') {
      at = closing_quote(text, at);
    } else if (c == '{' || c == '[') {
      ++depth;
    } else if (c == '}' || c == ']') {
      if (depth-- == 0) return std::nullopt;
    } else if (c == ',' && depth == 0) {
      parts.push_back(trim(text.substr(begin, at - begin)));
      if (parts.back().empty()) return std::nullopt;
      begin = at + 1;
    }
  }
  if (begin <= text.size()) return std::nullopt;  // a quote or bracket is not closed
  return parts;
}

constexpr std::size_t exact_digits = 18;

bool is_digit(char c) {
  return c >= '0' && c <= '9';
}

std::size_t skip_digits(std::string_view text, std::size_t at) {
  while (at < text.size() && is_digit(text[at])) ++at;
  return at;
}

/// Whether `token` is a valid JSON number.
bool is_number(std::string_view token) {
  std::size_t at = token.starts_with('-') ? 1 : 0;
  const std::size_t whole = at;
  at = skip_digits(token, at);
  if (at == whole || (token[whole] == '0' && at > whole + 1)) return false;
  if (at < token.size() && token[at] == '.') {
    const std::size_t fraction = at + 1;
    at = skip_digits(token, fraction);
    if (at == fraction) return false;
  }
  if (at < token.size() && (token[at] == 'e' || token[at] == 'E')) {
    ++at;
    if (at < token.size() && (token[at] == '+' || token[at] == '-')) ++at;
    const std::size_t exponent = at;
    at = skip_digits(token, exponent);
    if (at == exponent) return false;
  }
  return at == token.size();
}

bool needs_quotes(std::string_view token) {
  return (token.size() > exact_digits || token.find_first_of(".eE") != std::string_view::npos) && is_number(token);
}

}  // namespace

std::optional<JsonMembers> JsonMembers::of(std::string_view text) {
  const auto parts = parts_between(text, '{', '}');
  if (!parts) return std::nullopt;
  JsonMembers out;
  for (const std::string_view part : *parts) {
    const std::size_t end = closing_quote(part, 0);
    if (part.front() != '"' || end >= part.size()) return std::nullopt;
    const std::string_view rest = trim(part.substr(end + 1));
    if (!rest.starts_with(':')) return std::nullopt;
    out.members_.emplace_back(part.substr(1, end - 1), trim(rest.substr(1)));
  }
  return out;
}

std::string_view JsonMembers::operator[](std::string_view name) const {
  std::string_view found;
  for (const auto& [key, value] : members_)
    if (key == name) found = value;
  return found == "null" ? std::string_view() : found;
}

std::optional<std::vector<std::string_view>> json_elements(std::string_view text) {
  return parts_between(text, '[', ']');
}

std::string simplify_json(std::string_view body) {
  std::string out;
  out.reserve(body.size() + 16);
  int depth = 0;
  for (std::size_t at = 0; at < body.size();) {
    const char c = body[at];
    std::size_t end = at + 1;
    bool quoted = false;
    if (c == '"') {
      end = std::min(closing_quote(body, at) + 1, body.size());
    } else if (c == '-' || is_digit(c)) {
      end = std::min(body.find_first_not_of("+-.eE0123456789", at), body.size());
      quoted = needs_quotes(body.substr(at, end - at));
    }
    if (quoted) out.push_back('"');
    out.append(body, at, end - at);
    if (quoted) out.push_back('"');
    at = end;
    if (c == '{' || c == '[') ++depth;
    if ((c == '}' || c == ']') && --depth <= 0) break;
  }
  return out;
}

}  // namespace muster::eureka
