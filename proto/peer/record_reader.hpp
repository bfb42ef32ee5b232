#pragma once

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "proto/model/limits.hpp"
#include "proto/peer/cbor_reader.hpp"
#include "proto/peer/decode.hpp"
#include "proto/peer/message.hpp"

namespace muster::peer {

/// Reads the output of one RecordWriter. It refuses everything that no client or node can have written: names, ids and
/// metadata above the limits, unknown enum values, and payloads that cannot be unpacked. In a list, this costs only the
/// entry that has the fault: see entry().
class RecordReader {
 public:
  /// `limits` must outlive the reader. Clocks above `clock_limit` are refused.
  RecordReader(std::string_view bytes, const model::InstanceLimits& limits,
               std::uint64_t clock_limit = model::clock_max)
      : cbor_(bytes), limits_(limits), clock_limit_(clock_limit) {}

  CborReader& cbor() { return cbor_; }
  /// Reads a clock, and refuses it if it is above the limit. All clocks are read by this function.
  std::uint64_t clock(const char* field);
  /// The clock that was refused, or 0 if none was.
  std::uint64_t refused_clock() const { return refused_clock_; }
  Origin origin(const char* field);
  model::Version version(const char* field);
  VersionVector vector(const char* field);
  Key key();
  /// An unusable record keeps its place, with an empty key, because the next three fields refer to records by index.
  std::vector<KeyedRecord> records(const char* field);
  /// Reads the output of RecordWriter::removed_by(), and sets the texts of the tombstones of `records`.
  void removed_by(std::span<KeyedRecord> records);
  /// Reads the output of RecordWriter::unreachable() into `records`.
  void unreachable(std::span<KeyedRecord> records);
  /// Reads the output of RecordWriter::extensions() into `records`.
  void extensions(std::span<KeyedRecord> records);
  /// Reads a UTF-8 text, such as a reason, a name or an address. Its limit does not depend on the settings.
  std::string_view operators_text(const char* field);

  /// Calls `read`, which reads `items` items. If it fails although the items are well-formed CBOR, skips them, and
  /// counts them in unusable(). Returns whether `read` succeeded.
  template <typename Read>
  bool entry(std::size_t items, Read read) {
    if (!cbor_.good()) return false;
    CborReader start = cbor_;
    const std::size_t origins_before = origins_.size();
    read();
    if (cbor_.good()) return true;
    skip_entry(std::move(start), items, origins_before);
    return false;
  }
  const Unusable& unusable() const { return unusable_; }

 private:
  void skip_entry(CborReader start, std::size_t items, std::size_t origins_before);
  void skip_keeping_origins(unsigned depth);
  template <typename Read>
  void additions(const char* field, std::size_t entry_items, std::span<KeyedRecord> records, Read read);
  void record(KeyedRecord& keyed);
  void registration(model::Registration& registration);
  model::MetadataOverrides metadata_overrides();
  model::Override override_value();
  model::Home home();
  model::Tombstone tombstone();
  model::Superseded superseded();

  CborReader cbor_;
  const model::InstanceLimits& limits_;
  std::uint64_t clock_limit_;
  std::uint64_t refused_clock_ = 0;
  Unusable unusable_;
  std::vector<Origin> origins_;
  model::PayloadView view_;  ///< reused to keep the memory of its vectors
};

/// Returns for how many items to reserve memory, if the bytes announce `count` items. `count` may be wrong, so the
/// result is limited by the size of the remaining bytes.
template <typename Item>
std::size_t room_for(std::size_t count, const CborReader& cbor) {
  return std::min(count, cbor.left() / sizeof(Item));
}

}  // namespace muster::peer
