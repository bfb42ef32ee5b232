#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace muster::peer {

/// The item types of CBOR (RFC 8949). Every item begins with its type and a number. For `simple`, the number is one of
/// the values below.
enum class CborType : std::uint8_t { number, negative, bytes, text, array, map, tag, simple };

inline constexpr std::uint64_t cbor_false = 20;
inline constexpr std::uint64_t cbor_true = 21;
inline constexpr std::uint64_t cbor_null = 22;

/// Appends a hash or an id to the content of a byte string. These are rarely small numbers, so eight bytes each is the
/// shortest encoding.
inline void append_word(std::string& out, std::uint64_t word) {
  for (int shift = 56; shift >= 0; shift -= 8) out.push_back(static_cast<char>(word >> shift & 0xff));
}

/// Appends CBOR to a string, with definite lengths in their shortest form. After array(), the caller must write exactly
/// that many items. We do not use nlohmann::json here because it allocates memory for every item, which costs several
/// microseconds per record.
class CborWriter {
 public:
  explicit CborWriter(std::string& out) : out_(out) {}

  void number(std::uint64_t value) { head(CborType::number, value); }
  void signed_number(std::int64_t value) {
    if (value >= 0)
      head(CborType::number, static_cast<std::uint64_t>(value));
    else
      head(CborType::negative, ~static_cast<std::uint64_t>(value));
  }
  void boolean(bool value) { head(CborType::simple, value ? cbor_true : cbor_false); }
  void null() { head(CborType::simple, cbor_null); }
  void bytes(std::string_view value) {
    head(CborType::bytes, value.size());
    out_.append(value);
  }
  /// Precondition: `value` is valid UTF-8.
  void text(std::string_view value) {
    head(CborType::text, value.size());
    out_.append(value);
  }
  void array(std::uint64_t items) { head(CborType::array, items); }

 private:
  void head(CborType type, std::uint64_t value) {
    const auto top = static_cast<unsigned>(type) << 5;
    if (value < 24) {
      out_.push_back(static_cast<char>(top | static_cast<unsigned>(value)));
      return;
    }
    const unsigned power = value <= 0xff ? 0 : value <= 0xffff ? 1 : value <= 0xffffffff ? 2 : 3;
    char item[9] = {static_cast<char>(top | (24 + power))};
    const unsigned size = 1u << power;
    for (unsigned at = size; at > 0; --at, value >>= 8) item[at] = static_cast<char>(value & 0xff);
    out_.append(item, size + 1);
  }

  std::string& out_;
};

}  // namespace muster::peer
