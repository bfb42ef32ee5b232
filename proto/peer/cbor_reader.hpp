#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

#include "proto/peer/cbor_writer.hpp"

namespace muster::peer {

/// Reads the output of CborWriter. The bytes may be damaged or hostile. The first read that fails stores a sentence
/// that names its field; all later reads return zero or empty values. So check good() once after a sequence of reads,
/// and once in each iteration of a loop. Returned views point into the bytes. Indefinite lengths are refused.
class CborReader {
 public:
  explicit CborReader(std::string_view bytes) : rest_(bytes) {}

  bool good() const { return problem_.empty(); }
  const std::string& problem() const { return problem_; }
  /// Stores the problem "FIELD WHY", unless there is one already.
  void refuse(std::string_view field, std::string_view why);
  /// Adds the parent of the field to the problem: with "records[17]", "home is ..." becomes "records[17].home is ...".
  void within(std::string_view place) { problem_.insert(0, ".").insert(0, place); }

  std::uint64_t number(const char* field, std::uint64_t max = std::numeric_limits<std::uint64_t>::max());
  std::int64_t signed_number(const char* field);
  bool boolean(const char* field);
  std::string_view bytes(const char* field);
  /// Returns a text without checking it, not even for valid UTF-8. The caller must do this.
  std::string_view text(const char* field);
  /// Returns the number of items of an array. Refuses it if the rest is too short for items of at least `item_bytes`
  /// each.
  std::size_t array(const char* field, std::size_t item_bytes = 1);
  /// Reads the beginning of an array that must have exactly `items` items.
  void array_of(const char* field, std::size_t items);
  /// Reads the beginning of a flat array. Returns the number of its entries.
  std::size_t flat_array(const char* field, std::size_t items_each, std::size_t entries_max);
  /// Reads an enum whose last value is `last`.
  template <typename Enum>
  Enum choice(const char* field, Enum last) {
    return static_cast<Enum>(number(field, static_cast<std::uint64_t>(last)));
  }

  /// Reads a null if it is the next item. Returns whether it was.
  bool null();
  /// Reads this number if it is the next item. Returns whether it was.
  bool read_if(std::uint64_t number);
  bool next_is(CborType type) const {
    return !rest_.empty() && static_cast<std::uint8_t>(rest_.front()) >> 5 == static_cast<int>(type);
  }
  /// Skips one item of any type, with everything in it.
  void skip(const char* field);

  std::size_t left() const { return rest_.size(); }
  /// Refuses bytes that are left over.
  void end();

 private:
  bool head(const char* field, CborType& type, std::uint64_t& value);
  std::uint64_t head_of(const char* field, CborType wanted);
  std::string_view read_bytes(const char* field, std::uint64_t size);

  std::string_view rest_;
  std::string problem_;
};

}  // namespace muster::peer
