#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "proto/model/ip_address.hpp"
#include "server/api/v1/problems.hpp"
#include "server/api/v1/target.hpp"

// Reads the parameters that events, pages and other lists for operators have in common.
namespace muster::api::v1 {

/// Some values of an enum.
class Choices {
 public:
  Choices() = default;
  explicit Choices(std::uint32_t bits) : bits_(bits) {}

  std::uint32_t bits() const { return bits_; }
  template <class Choice>
  void add(Choice choice) {
    bits_ |= 1U << static_cast<unsigned>(choice);
  }
  template <class Choice>
  bool has(Choice choice) const {
    return static_cast<unsigned>(choice) < 32 && (bits_ >> static_cast<unsigned>(choice) & 1U) != 0;
  }
  /// As a filter, an empty set lets every value pass.
  template <class Choice>
  bool passes(Choice choice) const {
    return empty() || has(choice);
  }
  bool empty() const { return bits_ == 0; }
  bool overlaps(Choices other) const { return (bits_ & other.bits_) != 0; }

 private:
  std::uint32_t bits_ = 0;
};

using ReadParameter = std::function<std::optional<Problem>(const std::string& name, const std::string& value)>;

/// Calls `read` for each parameter, and returns the first problem.
std::optional<Problem> read_each_once(const Query& query, const ReadParameter& read);

/// Returns none if the text is no number in this range.
std::optional<std::uint64_t> whole_number(std::string_view text, std::uint64_t least, std::uint64_t greatest);

/// Reads the value of `limit`.
std::optional<Problem> read_row_limit(std::string_view value, std::size_t greatest, std::size_t& out,
                                      std::size_t least = 1);

/// Reads a comma list of keywords, and adds their positions.
std::optional<Problem> read_choices(const std::string& name, std::string_view value,
                                    std::span<const std::string_view> keywords, Choices& out);

/// Reads one of two keywords. `out` tells whether it is the second.
std::optional<Problem> read_either(const std::string& name, std::string_view value, std::string_view first,
                                   std::string_view second, bool& out);

/// Reads the value of `address`.
std::optional<Problem> read_network(std::string_view value, model::IpNetwork& out);

}  // namespace muster::api::v1
