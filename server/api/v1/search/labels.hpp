#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "proto/v1/json_writer.hpp"

namespace muster::api::v1 {

class InstanceDocument;

/// The distinct versions and tags of some instances: of each kind, the first few in the order of their bytes.
class Labels {
 public:
  static constexpr std::size_t values_max = 5;
  static constexpr std::size_t value_bytes_max = 64;  ///< longer ones are left out

  void add(const InstanceDocument& instance);
  void add(const Labels& other);
  /// Writes the members `versions`, `tags` and `more_labels`.
  void write(muster::v1::JsonWriter& out) const;

 private:
  using Values = std::set<std::string, std::less<>>;
  void insert(Values& values, std::string_view value);

  Values versions_;
  Values tags_;
  bool has_more_ = false;
};

}  // namespace muster::api::v1
