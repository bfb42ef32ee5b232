#include "proto/peer/record_reader.hpp"

#include <algorithm>
#include <bit>
#include <limits>
#include <utility>

#include "proto/peer/record_writer.hpp"

namespace muster::peer {
namespace {

/// The length of the shortest record: an array with two texts of one letter, and no members.
constexpr std::size_t record_bytes_min = 6;
/// The longest reason of a drain that can be configured.
constexpr std::size_t operators_text_bytes_max = 65'536;
/// How many arrays may enclose an origin in a record: the record, a member, a version.
constexpr unsigned origin_depth_max = 3;
/// A problem does not repeat a longer key, so that log lines stay short.
constexpr std::size_t shown_key_bytes_max = 800;
constexpr std::uint64_t seconds_max = std::numeric_limits<std::uint32_t>::max();

std::uint64_t word_at(std::string_view bytes, std::size_t at) {
  std::uint64_t word = 0;
  for (std::size_t end = at + 8; at < end; ++at) word = word << 8 | static_cast<std::uint8_t>(bytes[at]);
  return word;
}

bool has_ascii_capital(std::string_view text) {
  return std::any_of(text.begin(), text.end(), [](char c) { return c >= 'A' && c <= 'Z'; });
}

}  // namespace

void RecordReader::skip_entry(CborReader start, std::size_t items, std::size_t origins_before) {
  // A clock that is too far ahead is a fault of the sender, not of the entry.
  if (refused_clock_ != 0 && clock_limit_ < model::clock_max) return;
  CborReader failed = std::exchange(cbor_, std::move(start));
  origins_.resize(origins_before);
  refused_clock_ = 0;
  for (std::size_t at = 0; at < items; ++at) skip_keeping_origins(0);
  if (!cbor_.good())
    cbor_ = std::move(failed);
  else if (unusable_.count++ == 0)
    unusable_.problem = failed.problem();
}

/// Skips one item, but notes the origins that occur first in it: later records refer to them by index. They are the
/// byte strings in pairs, since versions and homes are pairs.
void RecordReader::skip_keeping_origins(unsigned depth) {
  if (depth == origin_depth_max || !cbor_.next_is(CborType::array)) return cbor_.skip("record");
  const std::size_t items = cbor_.array("record");
  for (std::size_t at = 0; at < items && cbor_.good(); ++at) {
    if (items != 2 || !cbor_.next_is(CborType::bytes))
      skip_keeping_origins(depth + 1);
    else if (const std::string_view bytes = cbor_.bytes("origin"); bytes.size() == 16)
      origins_.push_back({word_at(bytes, 0), word_at(bytes, 8)});
  }
}

Origin RecordReader::origin(const char* field) {
  if (cbor_.next_is(CborType::bytes)) {
    const std::string_view bytes = cbor_.bytes(field);
    if (bytes.size() == 16) return origins_.emplace_back(Origin{word_at(bytes, 0), word_at(bytes, 8)});
    cbor_.refuse(field, "has an origin of " + std::to_string(bytes.size()) + " bytes; one has 16");
    return {};
  }
  const std::uint64_t number = cbor_.number(field);
  if (number < origins_.size()) return origins_[number];
  cbor_.refuse(field, "refers to origin " + std::to_string(number) + "; only " + std::to_string(origins_.size()) +
                          " came before it");
  return {};
}

std::uint64_t RecordReader::clock(const char* field) {
  const std::uint64_t clock = cbor_.number(field);
  if (clock <= clock_limit_) return clock;
  refused_clock_ = clock;
  cbor_.refuse(field,
               "is the clock " + std::to_string(clock) + "; at most " + std::to_string(clock_limit_) + " is followed");
  return 0;
}

model::Version RecordReader::version(const char* field) {
  if (cbor_.null()) return {};
  cbor_.array_of(field, 2);
  const Origin origin = this->origin(field);
  return {clock(field), origin};
}

VersionVector RecordReader::vector(const char* field) {
  const std::size_t items = cbor_.array(field);
  if (items % 2 != 0) cbor_.refuse(field, "has an origin without a clock");
  VersionVector out;
  for (std::size_t at = 0; at < items && cbor_.good(); at += 2) {
    const Origin known = origin(field);
    const bool settled = cbor_.read_if(VersionVector::settled);
    const std::uint64_t clock = settled ? VersionVector::settled : this->clock(field);
    if (clock == 0) cbor_.refuse(field, "has a clock of zero; an origin without writes is left out");
    out.raise(known, clock);
  }
  return out;
}

Key RecordReader::key() {
  const std::string_view service = cbor_.text("service");
  const std::string_view id = cbor_.text("id");
  if (!cbor_.good()) return {};
  if (const auto error = model::check_stored_name("service", service, limits_.service_name_bytes)) {
    cbor_.refuse(error->field, error->message);
  } else if (has_ascii_capital(service)) {
    cbor_.refuse("service", "has an upper case letter; peers name services in lower case");
  } else if (const auto bad_id = model::check_stored_name("id", id, limits_.instance_id_bytes)) {
    cbor_.refuse(bad_id->field, bad_id->message);
  } else {
    return {std::string(service), std::string(id)};
  }
  return {};
}

std::vector<KeyedRecord> RecordReader::records(const char* field) {
  const std::size_t count = cbor_.array(field, record_bytes_min);
  std::vector<KeyedRecord> out;
  out.reserve(room_for<KeyedRecord>(count, cbor_));
  for (std::size_t at = 0; at < count && cbor_.good(); ++at) {
    KeyedRecord& keyed = out.emplace_back();
    const bool first_fault = unusable_.count == 0;
    const bool usable = entry(1, [&] {
      record(keyed);
      if (!cbor_.good()) cbor_.within(std::string(field) + "[" + std::to_string(at) + "]");
    });
    if (usable) continue;
    if (first_fault && keyed.key.service.size() + keyed.key.id.size() <= shown_key_bytes_max) unusable_.key = keyed.key;
    keyed = {};
  }
  return out;
}

/// Reads a flat array whose entries begin with the index of a record. `read` reads the rest of one entry, and changes
/// the record only if that succeeds.
template <typename Read>
void RecordReader::additions(const char* field, std::size_t entry_items, std::span<KeyedRecord> records, Read read) {
  const std::size_t items = cbor_.array(field);
  if (items % entry_items != 0) cbor_.refuse(field, "has an entry that is not complete");
  for (std::size_t at = 0; at < items && cbor_.good(); at += entry_items) {
    entry(entry_items, [&] {
      const std::uint64_t number = cbor_.number(field);
      if (number < records.size()) return read(records[number], number);
      cbor_.refuse(field, "names record " + std::to_string(number) + ", which does not exist");
    });
  }
}

void RecordReader::removed_by(std::span<KeyedRecord> records) {
  additions("removed_by", 3, records, [this](KeyedRecord& keyed, std::uint64_t number) {
    const std::string_view cancelled_by = operators_text("removed_by");
    const std::string_view evicted_by = operators_text("removed_by");
    if (!cbor_.good() || is_unusable(keyed)) return;
    if (!keyed.record.tombstone)
      return cbor_.refuse("removed_by", "names record " + std::to_string(number) + ", which is not a removal");
    auto tombstone = std::make_shared<model::Tombstone>(*keyed.record.tombstone);
    tombstone->cancelled_by = cancelled_by;
    tombstone->evicted_by = evicted_by;
    keyed.record.tombstone = std::move(tombstone);
  });
}

void RecordReader::unreachable(std::span<KeyedRecord> records) {
  additions("unreachable", 4, records, [this](KeyedRecord& keyed, std::uint64_t /*number*/) {
    model::Unreachable out;
    out.version = version("unreachable.version");
    out.home = version("unreachable.home");
    out.reason = operators_text("unreachable.reason");
    if (cbor_.good()) keyed.record.unreachable = std::make_shared<const model::Unreachable>(std::move(out));
  });
}

void RecordReader::extensions(std::span<KeyedRecord> records) {
  additions("extensions", 2, records, [this](KeyedRecord& keyed, std::uint64_t /*number*/) {
    model::Extensions out = metadata_overrides();
    if (!cbor_.good()) return cbor_.within("extensions");
    if (!out.empty()) keyed.record.extensions = std::make_shared<const model::Extensions>(std::move(out));
  });
}

void RecordReader::record(KeyedRecord& keyed) {
  const std::size_t items = cbor_.array("record");
  keyed.key = key();
  const std::uint64_t parts = cbor_.number("members", all_parts);
  if (cbor_.good() && items != 3 + static_cast<unsigned>(std::popcount(parts)))
    cbor_.refuse("members", "does not fit the " + std::to_string(items) + " items of the record");
  model::Record& record = keyed.record;
  if (!cbor_.good()) return;
  if ((parts & part_registration) != 0) registration(record.registration.emplace());
  if ((parts & part_metadata_overrides) != 0)
    record.metadata_overrides = std::make_shared<const model::MetadataOverrides>(metadata_overrides());
  if ((parts & part_override) != 0) record.override_ = model::ShownOverride(override_value());
  if ((parts & part_home) != 0) record.home = home();
  if ((parts & part_tombstone) != 0) record.tombstone = std::make_shared<const model::Tombstone>(tombstone());
  if ((parts & part_superseded) != 0) record.superseded = std::make_shared<const model::Superseded>(superseded());
}

void RecordReader::registration(model::Registration& registration) {
  cbor_.array_of("registration", 8);
  registration.version = version("registration.version");
  registration.incarnation = cbor_.number("registration.incarnation", model::incarnation_max);
  registration.rank = registration.incarnation +
                      cbor_.number("registration.rank_excess", model::incarnation_max - registration.incarnation);
  const std::string_view payload = cbor_.bytes("registration.payload");
  if (cbor_.good() && !model::unpack(payload, view_))
    cbor_.refuse("registration.payload", "cannot be unpacked: it is not what pack() writes");
  if (!cbor_.good()) return;
  registration.payload = model::Payload(payload);
  registration.reported = cbor_.choice("registration.reported", model::Status::unknown);
  registration.lease.interval_s =
      static_cast<std::uint32_t>(cbor_.number("registration.lease.interval_s", seconds_max));
  registration.lease.duration_s =
      static_cast<std::uint32_t>(cbor_.number("registration.lease.duration_s", seconds_max));
  registration.dirty_ms = cbor_.signed_number("registration.dirty_ms");
}

model::MetadataOverrides RecordReader::metadata_overrides() {
  const std::size_t items = cbor_.array("metadata_overrides");
  if (items % 3 != 0) cbor_.refuse("metadata_overrides", "has an entry without a version or a value");
  model::MetadataOverrides out;
  for (std::size_t at = 0; at < items && cbor_.good(); at += 3) {
    const std::string_view name = cbor_.text("metadata_overrides.key");
    model::MetadataOverride entry;
    entry.version = version("metadata_overrides.version");
    std::string_view value;
    if (!cbor_.null()) {
      value = cbor_.text("metadata_overrides.value");
      entry.value = std::string(value);
    }
    if (!cbor_.good()) break;
    if (const auto error = model::check_metadata_entry(name, value, limits_))
      cbor_.refuse("metadata_overrides", error->field + " " + error->message);
    else if (!out.try_emplace(std::string(name), std::move(entry)).second)
      cbor_.refuse("metadata_overrides.key", "occurs twice");
  }
  return out;
}

std::string_view RecordReader::operators_text(const char* field) {
  const std::string_view out = cbor_.text(field);
  if (out.size() > operators_text_bytes_max)
    cbor_.refuse(field, "is " + std::to_string(out.size()) + " bytes long; at most " +
                            std::to_string(operators_text_bytes_max) + " are allowed");
  else if (!model::valid_utf8(out))
    cbor_.refuse(field, "is not valid UTF-8");
  return out;
}

model::Override RecordReader::override_value() {
  cbor_.array_of("override", 7);
  model::Override out;
  out.version = version("override.version");
  if (!cbor_.null()) out.value = cbor_.choice("override.value", model::Status::unknown);
  out.reason = operators_text("override.reason");
  out.by = operators_text("override.by");
  out.until_ms = cbor_.signed_number("override.until_ms");
  out.ends_with_cancel = cbor_.boolean("override.ends_with_cancel");
  out.ends = version("override.ends");
  return out;
}

model::Home RecordReader::home() {
  cbor_.array_of("home", 2);
  model::Home out;
  out.version = version("home.version");
  out.node = origin("home.node");
  return out;
}

model::Tombstone RecordReader::tombstone() {
  cbor_.array_of("tombstone", 5);
  model::Tombstone out;
  out.cancelled = version("tombstone.cancelled");
  out.fenced = cbor_.number("tombstone.fenced", model::incarnation_max);
  out.evicted = version("tombstone.evicted");
  out.why = cbor_.choice("tombstone.why", model::Cause::preservation_released);
  out.evicted_home = version("tombstone.evicted_home");
  return out;
}

model::Superseded RecordReader::superseded() {
  cbor_.array_of("superseded", 6);
  model::Superseded out;
  out.cancel.fenced = cbor_.number("superseded.fenced", model::incarnation_max);
  out.cancel.cancelled = version("superseded.cancelled");
  out.cancel.version = version("superseded.version_of_cancel");
  out.eviction.evicted_home = version("superseded.evicted_home");
  out.eviction.evicted = version("superseded.evicted");
  out.eviction.version = version("superseded.version_of_eviction");
  return out;
}

}  // namespace muster::peer
