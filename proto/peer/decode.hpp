#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "proto/model/limits.hpp"
#include "proto/peer/message.hpp"

// Decodes messages and records. The bytes may be damaged or hostile: decoding never reads beyond them, reserves no more
// memory than they take, and does not recurse. Safe on any thread.
namespace muster::peer {

/// A well-formed message of a later version. Ignore it.
struct UnknownKind {
  std::uint64_t kind = 0;
};

/// Why a message was refused: a sentence that begins with the field, such as "records[17].home.node refers to origin 7;
/// only 2 came before it".
struct Refused {
  std::string problem;
  std::uint64_t clock = 0;  ///< the clock that is too far ahead, if that is the problem
};

/// Records, or other entries of lists, that were left out because this version cannot use them.
struct Unusable {
  std::size_t count = 0;
  std::string problem;  ///< of the first one; a sentence as in Refused
  Key key;              ///< of the first one, if it is a record with a valid key of moderate length
};

/// Describes them for the log: "2 unusable records; the first (service=a id=b): records[7].id is ...".
std::string to_string(const Unusable& unusable);

/// A message without its unusable entries. Apply it: otherwise all later writes of its sender would wait for it.
struct PartlyUsable {
  Message message;
  Unusable unusable;
};

using Decoded = std::variant<Message, PartlyUsable, UnknownKind, Refused>;

/// Decodes one message. `limits` apply to names, ids and metadata overrides; a record that exceeds them is unusable. So
/// they must be at least as high as those of every node that writes. If one clock is above `clock_limit`, the whole
/// message is refused.
Decoded decode(std::string_view bytes, const model::InstanceLimits& limits = {},
               std::uint64_t clock_limit = model::clock_max);

/// Whether this only keeps the place of a record that was unusable.
inline bool is_unusable(const KeyedRecord& keyed) {
  return keyed.key.service.empty();
}

struct DecodedRecords {
  /// Unusable records keep their places, because the next two functions refer to records by index.
  std::vector<KeyedRecord> records;
  Unusable unusable;  ///< bytes that are not well-formed count as one, and end the records
};
DecodedRecords decode_records(std::string_view bytes, const model::InstanceLimits& limits = {});

/// Reads the output of encode_removed_by() for these records, and sets the texts of their tombstones.
Unusable decode_removed_by(std::string_view bytes, std::span<KeyedRecord> records);

/// Reads the output of encode_unreachable() into these records.
Unusable decode_unreachable(std::string_view bytes, std::span<KeyedRecord> records);

std::variant<VersionVector, Refused> decode_vector(std::string_view bytes);

}  // namespace muster::peer
