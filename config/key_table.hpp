#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <string_view>

#include "config/keys.hpp"

// For writing a table of keys: that of keys.cpp, or that of an optional part.
namespace muster::config {
namespace detail {

template <class T>
struct IsDuration : std::false_type {};
template <class Rep, class Period>
struct IsDuration<std::chrono::duration<Rep, Period>> : std::true_type {};

template <class T>
Value to_value(const T& member) {
  if constexpr (IsDuration<T>::value)
    return std::int64_t{member.count()};
  else if constexpr (std::integral<T> && !std::same_as<T, bool>)
    return static_cast<std::int64_t>(member);
  else
    return member;
}

template <class T>
void from_value(T& member, const Value& value) {
  if constexpr (IsDuration<T>::value)
    member = T(std::get<std::int64_t>(value));
  else if constexpr (std::integral<T> && !std::same_as<T, bool>)
    member = static_cast<T>(std::get<std::int64_t>(value));
  else
    member = std::get<T>(value);
}

/// `settings` may be const. `Owner` is Settings, or the struct of a part.
template <class Owner, class T>
auto& member_of(auto& settings, T Owner::* member) {
  if constexpr (std::same_as<Owner, Settings>)
    return settings.*member;
  else if constexpr (std::same_as<decltype(settings), const Settings&>)
    return settings.parts.template get<Owner>().*member;
  else
    return settings.parts.template edit<Owner>().*member;
}

}  // namespace detail

struct Range {
  std::int64_t min = 0;
  std::int64_t max = 0;
};

inline constexpr std::int64_t million = 1'000'000;
inline constexpr std::int64_t path_bytes = 4096;

/// A key whose value is stored at the end of a path of members. `First` is a member of Settings, or of a part's struct.
template <auto First, auto... Rest>
constexpr Key key(std::string_view name, Reload reload, Range range, const char* (*refuse)(std::string_view) = nullptr,
                  Shown shown = Shown::yes) {
  return Key{name,
             reload,
             range.min,
             range.max,
             refuse,
             [](const Settings& settings) { return detail::to_value((detail::member_of(settings, First).*....*Rest)); },
             [](Settings& settings, const Value& value) {
               detail::from_value((detail::member_of(settings, First).*....*Rest), value);
             },
             shown};
}

constexpr Key cluster_wide(Key marked) {
  marked.in_cluster = InCluster::equal;
  return marked;
}

/// For Key::refuse: allows any text without control characters.
const char* refuse_control(std::string_view text);

}  // namespace muster::config
