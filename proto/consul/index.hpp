#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace muster::consul {

/// The seconds since the beginning of 2026, and at least 1.
std::uint64_t index_seconds(std::int64_t wall_ms);

/// The value of X-Consul-Index.
///
/// The next request of a client may reach another node, so an index cannot count the changes at one. Its low bits are a
/// hash of the content. Above them is a counter that is at least the index_seconds() of the last change, since Dubbo
/// ignores a response unless its index has grown.
///
/// Lua prints 14 digits of a number. With 16 bits of the hash, the index fits into them until 2074.
class Index {
 public:
  /// No index.
  Index() = default;
  /// Returns nothing unless it is a number. One that Lua has rounded, or that JavaScript cannot hold, is no index.
  static std::optional<Index> parse(std::string_view text);

  std::uint64_t value() const { return value_; }
  std::uint64_t counter() const { return value_ >> hash_bits; }
  bool has_hash(std::uint64_t hash) const { return value_ != 0 && collide(value_, hash); }
  /// Whether muster has given it out, but before this time in index_seconds().
  bool is_of_another_life(std::uint64_t started_s) const;
  /// A higher index, with this hash and at least this counter.
  Index next(std::uint64_t counter_min, std::uint64_t hash) const;

  /// Whether an index cannot tell these hashes apart.
  static bool collide(std::uint64_t a, std::uint64_t b) { return ((a ^ b) & hash_mask) == 0; }

 private:
  static constexpr unsigned hash_bits = 16;
  static constexpr std::uint64_t hash_mask = (std::uint64_t{1} << hash_bits) - 1;

  explicit Index(std::uint64_t value) : value_(value) {}

  std::uint64_t value_ = 0;
};

}  // namespace muster::consul
