#pragma once

#include <algorithm>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/api/http/http.hpp"
#include "server/api/http/roles.hpp"

// Each API has one table of routes: path, method, role, handler. What a path responds to other methods follows from it.
namespace muster::api {

/// A path such as "/v1/services/{service}". `{name}` matches one segment, and `{name...}` one or more. A path can have
/// one `{name...}`.
class PathPattern {
 public:
  constexpr PathPattern(const char* text) : text_(text) {  // NOLINT: a table has the text only
    std::string_view rest = text_.substr(1);
    for (auto slash = rest.find('/'); slash != std::string_view::npos; slash = rest.find('/')) {
      add(rest.substr(0, slash));
      rest.remove_prefix(slash + 1);
    }
    add(rest);
  }

  constexpr std::string_view text() const { return text_; }
  constexpr std::size_t size() const { return size_; }
  constexpr std::string_view part(std::size_t at) const { return parts_[at]; }

  /// Where a part is, counted from 0: "{service}" is part 2 of "/v1/services/{service}".
  std::optional<std::size_t> find(std::string_view part) const {
    for (std::size_t at = 0; at < size_; ++at)
      if (parts_[at] == part) return at;
    return std::nullopt;
  }

  /// Where `{name...}` is.
  std::optional<std::size_t> long_part() const { return long_ == size_max ? std::nullopt : std::optional(long_); }

  /// `is_word(segment, word)` compares a segment with a part that is not a placeholder.
  template <class Segments, class IsWord>
  bool matches(const Segments& segments, IsWord is_word) const {
    // Most routes are ruled out here, so that a request costs few comparisons of text.
    if (segments.size() < size_ || (segments.size() > size_ && long_ == size_max)) return false;
    for (std::size_t at = 0; at < size_; ++at) {
      // What follows `{name...}` matches the end of the path.
      const std::size_t segment = at < long_ ? at : segments.size() - size_ + at;
      if (!parts_[at].starts_with('{') && !is_word(segments[segment], parts_[at])) return false;
    }
    return true;
  }

 private:
  static constexpr std::size_t size_max = 7;

  constexpr void add(std::string_view part) {
    if (part.ends_with("...}")) long_ = size_;
    parts_[size_++] = part;
  }

  std::string_view text_;
  std::string_view parts_[size_max];
  std::size_t size_ = 0;
  std::size_t long_ = size_max;  ///< where `{name...}` is; size_max if there is none
};

/// A route without its handler.
struct Endpoint {
  PathPattern path;
  Method method;
  Role role;
};

/// A row of a table. The rows of one path stand together. If several paths match a request, the first is used.
template <class Handler>
struct Route : Endpoint {
  Handler handler;
};

/// The route of a request. If there is none, `allowed` has the methods of the path, for the header `Allow`: the
/// response is 405, or 404 if `allowed` is empty.
template <class Handler>
struct FoundRoute {
  const Route<Handler>* route = nullptr;
  std::vector<std::string_view> allowed;
};

/// A set of methods. The value of a `Method` is the position of its bit.
using Methods = std::bitset<8>;

/// The names of these methods in the order of `Method`, with HEAD if there is GET, and with OPTIONS.
std::vector<std::string_view> with_implied_methods(Methods methods);

/// "GET, HEAD, OPTIONS"
std::string allow_header(const std::vector<std::string_view>& methods);

/// Whether this is OPTIONS for a path that has GET. By default, HAProxy checks the health of a server that way. So
/// respond with 503 while the node is not ready.
inline bool is_health_check(Method method, const std::vector<std::string_view>& allowed) {
  return method == Method::options && !allowed.empty() && allowed.front() == "GET";
}

/// HEAD finds the route of GET. OPTIONS finds none: respond with `allowed`.
template <class Handler, std::size_t size, class Segments, class IsWord = std::equal_to<std::string_view>>
FoundRoute<Handler> find_route(const Route<Handler> (&table)[size], Method method, const Segments& segments,
                               IsWord is_word = {}) {
  if (method == Method::head) method = Method::get;
  const auto* const first = std::find_if(std::begin(table), std::end(table), [&](const Route<Handler>& route) {
    return route.path.matches(segments, is_word);
  });
  if (first == std::end(table)) return {};
  Methods others;
  for (const auto* route = first; route != std::end(table) && route->path.text() == first->path.text(); ++route) {
    if (route->method == method) return {route, {}};
    others.set(static_cast<std::size_t>(route->method));
  }
  return {nullptr, with_implied_methods(others)};
}

}  // namespace muster::api
