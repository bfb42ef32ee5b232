#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>

#include "proto/peer/cbor_writer.hpp"
#include "proto/peer/message.hpp"

namespace muster::peer {

/// The members that a record has on the wire, as bits of one number.
enum RecordPart : std::uint8_t {
  part_registration = 1,
  part_metadata_overrides = 2,
  part_override = 4,
  part_home = 8,
  part_tombstone = 16,
  part_superseded = 32,
};
inline constexpr std::uint64_t all_parts = 63;

/// Appends versions and records to one message or file. An origin takes 16 bytes when it occurs first. After that, it
/// is written as its index among the origins so far.
class RecordWriter {
 public:
  explicit RecordWriter(std::string& out) : out_(out), cbor_(out) {}

  CborWriter& cbor() { return cbor_; }
  void origin(const Origin& origin);
  void version(const model::Version& version);
  void vector(const VersionVector& vector);
  void key(const Key& key);
  void records(std::span<const KeyedRecord> records);
  /// Writes who requested the removals among `records`. records() leaves out these texts of the tombstones.
  void removed_by(std::span<const KeyedRecord> records);
  /// Writes which of `records` are unreachable. records() leaves this out, since earlier versions would refuse it.
  void unreachable(std::span<const KeyedRecord> records);
  /// Writes the extensions of `records`. records() leaves them out for the same reason.
  void extensions(std::span<const KeyedRecord> records);

 private:
  void record(const KeyedRecord& keyed);
  void registration(const model::Registration& registration);
  void metadata_overrides(const model::MetadataOverrides& metadata_overrides);
  void override_value(const model::Override& value);
  void home(const model::Home& home);
  void tombstone(const model::Tombstone& tombstone);
  void superseded(const model::Superseded& superseded);

  std::string& out_;
  CborWriter cbor_;
  std::map<Origin, std::uint64_t> origins_;
  Origin last_;  ///< the origin of the last version, which the next one usually shares
  std::uint64_t last_number_ = 0;
};

}  // namespace muster::peer
