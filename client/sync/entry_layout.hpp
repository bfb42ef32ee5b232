#pragma once

#include <string>
#include <utility>

#include "client/sync/layout.hpp"

namespace muster::sync {

/// The `problem` of an error of `EntryLayout::read`: the value is one of `value_of_unclear`.
inline constexpr const char* unclear = "unclear";

/// The layout of a source that has no keys and values of its own. Its follower reports keys that begin with
/// `ROOT/SERVICE/`, and makes their values with the functions of this class.
class EntryLayout final : public Layout {
 public:
  EntryLayout(std::string root, std::string advice) : root_(std::move(root)), advice_(std::move(advice)) {}

  static std::string value_of(const Entry& original);
  /// For an instance that is skipped, and loses its copy.
  static std::string value_of_unusable(const std::string& why);
  /// For an instance that runs, but whose port is not known. It is skipped, and keeps the copy that it has.
  static std::string value_of_unclear(const Entry& original, const std::string& why);
  /// Returns the instance in such a value, with the port 0.
  static Entry unclear_original(const std::string& value);

  std::vector<std::string> roots() const override { return {root_}; }
  std::string advice_if_empty() const override { return advice_; }
  Result<std::optional<Entry>> read(const std::string& key, const std::string& value) const override;
  Result<std::vector<Record>> write(const Entry& /*copy*/) const override { return std::vector<Record>(); }

 private:
  std::string root_;
  std::string advice_;
};

}  // namespace muster::sync
