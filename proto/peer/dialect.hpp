#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "proto/peer/message.hpp"

// What each release can read. An earlier release refuses a whole message or snapshot because of one name that it does
// not allow, so it must never get one.
namespace muster::peer {

struct Hello;

enum class Dialect : std::uint8_t {
  ascii_services,    ///< c67efda: service names are ASCII. It has no crash detection and no reports
  unicode_services,  ///< a966ca7: service names in any script, but no U+FFFE or U+FFFF in an id
  extensible,        ///< since 0.2.0: all names of both, and Record::extensions
};

/// The capability by which a node announces Dialect::extensible.
inline constexpr std::string_view extensions_capability = "extensions";

Dialect dialect_of(const Hello& hello);

/// Whether a node of this dialect can read the key. If not, the whole record is withheld from it.
bool reads_key(Dialect dialect, std::string_view service, std::string_view id);

/// Whether the record has members that a node of this dialect skips.
bool has_later_members(Dialect dialect, const model::Record& record);
/// Returns the record as a node of this dialect keeps it.
model::Record without_later_members(Dialect dialect, model::Record record);

/// Returns the message without what a node of this dialect cannot read, or nothing if it can read none of it. Clocks
/// stay as they are, so the receiver counts withheld writes as known and accepts later ones.
std::optional<Message> readable_part(Dialect dialect, Message message);

}  // namespace muster::peer
