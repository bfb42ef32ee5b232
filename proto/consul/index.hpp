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
/// Lua prints 14 digits of a number. With 16 bits of the hash, the index fits into them until 2074. 0.3.0 took 22 bits,
/// which makes 15 digits. A client that sends such a *long* index keeps getting long ones, so that its index never
/// falls.
class Index {
 public:
  /// No index.
  Index() = default;
  /// Returns nothing unless it is a number. One that Lua has rounded, or that JavaScript cannot hold, is no index.
  static std::optional<Index> parse(std::string_view text);

  std::uint64_t value() const { return value_; }
  bool is_long() const { return value_ >= long_min; }
  std::uint64_t counter() const { return value_ >> hash_bits(); }
  bool has_hash(std::uint64_t hash) const { return value_ != 0 && of(counter(), hash, hash_bits()).value_ == value_; }
  /// Whether muster has given it out, but not a node that has run only between these two index_seconds().
  bool is_of_another_life(std::uint64_t started_s, std::uint64_t now_s) const;
  /// A higher index, with this hash and at least this counter.
  Index next(std::uint64_t counter_min, std::uint64_t hash) const;

  /// Whether a short index cannot tell these hashes apart.
  static bool collide(std::uint64_t a, std::uint64_t b) { return of(1, a, short_hash_bits).has_hash(b); }

 private:
  static constexpr unsigned short_hash_bits = 16, long_hash_bits = 22;
  static constexpr std::uint64_t long_min = 100'000'000'000'000;

  explicit Index(std::uint64_t value) : value_(value) {}
  static Index of(std::uint64_t counter, std::uint64_t hash, unsigned bits) {
    return Index(counter << bits | (hash & ((std::uint64_t{1} << bits) - 1)));
  }
  unsigned hash_bits() const { return is_long() ? long_hash_bits : short_hash_bits; }

  std::uint64_t value_ = 0;
};

}  // namespace muster::consul
