#pragma once

#include <cstddef>
#include <string>
#include <string_view>

// The author of a write is one text, such as "deploy (host is gone)". Snapshots and peer messages of all releases have
// this form, so it must not change. Only these functions write and read it.
namespace muster::core {

/// Adds what the caller has said about a write to its name: the reason of a cancel, or who asked for a drain.
inline std::string author_with_remark(const std::string& name, const std::string& remark) {
  return name + " (" + remark + ")";
}

/// The author of a write that another registry has passed on.
inline std::string author_via(const std::string& gateway) {
  return "via " + gateway;
}

inline bool is_author_via(std::string_view author) {
  return author.starts_with("via ");
}

inline std::string_view name_of_author(std::string_view author) {
  return author.substr(0, author.find(" ("));
}

/// Empty if the author has no remark.
inline std::string_view remark_of_author(std::string_view author) {
  const std::size_t begin = author.find(" (");
  if (begin == std::string_view::npos || !author.ends_with(')')) return {};
  return author.substr(begin + 2, author.size() - begin - 3);
}

/// The author of an override that sums up the drains of these owners: see drain_ledger.hpp.
inline std::string author_of_summary(std::string_view owners) {
  return std::string("owners: ").append(owners);
}

/// Whether the author has this name, with or without a remark.
inline bool is_author_named(std::string_view author, std::string_view name) {
  return author == name || (author.starts_with(name) && author.substr(name.size()).starts_with(" ("));
}

}  // namespace muster::core
