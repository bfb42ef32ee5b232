#include "proto/peer/decode.hpp"

#include <bitset>
#include <limits>
#include <utility>

#include "proto/peer/beacon_state.hpp"
#include "proto/peer/kind.hpp"
#include "proto/peer/record_reader.hpp"

namespace muster::peer {
namespace {

constexpr std::uint64_t silent_ms_max = std::uint64_t{1} << 40U;  // 35 years
/// The level of the leaves in the digest tree. The root has level 0.
constexpr std::uint64_t leaf_level = 4;
constexpr std::uint64_t wall_s_max = std::uint64_t{1} << 50;  ///< its milliseconds fit into a signed number
constexpr std::uint64_t parts_of_place = 16;
/// The length of the shortest key with a value: two texts of one letter, and a number.
constexpr std::size_t keyed_bytes_min = 5;

std::uint64_t places_at(std::uint64_t level) {
  return std::uint64_t{1} << (4 * level);
}

std::vector<std::uint64_t> hashes(CborReader& cbor, const char* field) {
  const std::string_view bytes = cbor.bytes(field);
  if (bytes.size() % 8 != 0) cbor.refuse(field, "does not have a length that is a multiple of 8 bytes");
  std::vector<std::uint64_t> out(bytes.size() / 8);
  for (std::size_t at = 0; at < 8 * out.size(); ++at)
    out[at / 8] = out[at / 8] << 8 | static_cast<std::uint8_t>(bytes[at]);
  return out;
}

std::vector<std::uint32_t> places(CborReader& cbor, std::uint64_t level) {
  const std::size_t count = cbor.array("places");
  std::vector<std::uint32_t> out;
  out.reserve(room_for<std::uint32_t>(count, cbor));
  for (std::size_t at = 0; at < count && cbor.good(); ++at)
    out.push_back(static_cast<std::uint32_t>(cbor.number("places", places_at(level) - 1)));
  return out;
}

/// Reads a flat array of keys with one value each. `value` reads one value.
template <typename Value, typename ReadValue>
std::vector<std::pair<Key, Value>> keyed(RecordReader& in, const char* field, ReadValue value) {
  CborReader& cbor = in.cbor();
  const std::size_t items = cbor.array(field);
  if (items % 3 != 0) cbor.refuse(field, "has an entry that is not complete");
  if (items / 3 > cbor.left() / keyed_bytes_min)
    cbor.refuse(field, "has more entries than the rest of the bytes can have");
  std::vector<std::pair<Key, Value>> out;
  out.reserve(room_for<std::pair<Key, Value>>(items / 3, cbor));
  for (std::size_t at = 0; at < items && cbor.good(); at += 3) {
    in.entry(3, [&] {
      Key key = in.key();
      const Value read = value();
      if (!cbor.good()) return cbor.within(std::string(field) + "[" + std::to_string(at / 3) + "]");
      out.emplace_back(std::move(key), read);
    });
  }
  return out;
}

void read(RecordReader& in, Changes& message) {
  message.origin = in.origin("origin");
  message.from = in.clock("from");
  message.to = in.clock("to");
  if (in.cbor().good() && message.from > message.to) in.cbor().refuse("from", "is after to");
  message.confirm = in.cbor().boolean("confirm");
  message.records = in.records("records");
}

void read(RecordReader& in, Applied& message) {
  message.origin = in.origin("origin");
  message.to = in.clock("to");
}

void read(RecordReader& in, Pull& message) {
  message.id = in.cbor().number("id");
  message.known = in.vector("known");
}

void read(RecordReader& in, StateChunk& message) {
  message.pull = in.cbor().number("pull");
  message.index = in.cbor().number("index");
  if (!in.cbor().null()) {
    in.cbor().array_of("head", 3);
    StateChunk::Head head;
    head.cover = in.vector("head.cover");
    head.floors = in.vector("head.floors");
    head.full = in.cbor().boolean("head.full");
    message.head = std::move(head);
  }
  message.last = in.cbor().boolean("last");
  message.records = in.records("records");
}

void read(RecordReader& in, ChunkApplied& message) {
  message.pull = in.cbor().number("pull");
  message.index = in.cbor().number("index");
}

void read(RecordReader& in, Beacon& message) {
  const std::string_view state = in.cbor().bytes("state");
  if (!in.cbor().good()) return;
  const std::string_view field = unpack_state(state, message);
  if (!field.empty()) in.cbor().refuse(field, "is cut off or out of range");
}

void read(RecordReader& in, Renewals& message) {
  message.renewed = keyed<std::chrono::microseconds>(in, "renewed", [&in] {
    return std::chrono::milliseconds(in.cbor().number("age_ms", std::numeric_limits<std::uint32_t>::max()));
  });
}

void read(RecordReader& in, LeaseStates& message) {
  message.full = in.cbor().boolean("full");
  message.lease_states = keyed<model::LeaseState>(
      in, "lease_states", [&in] { return in.cbor().choice("state", model::LeaseState::preserved); });
}

void read(RecordReader& in, DigestAsk& message) {
  message.run = in.cbor().number("run");
  message.level = static_cast<std::uint8_t>(in.cbor().number("level", leaf_level));
  message.places = places(in.cbor(), message.level);
}

void read(RecordReader& in, Digests& message) {
  message.run = in.cbor().number("run");
  message.level = static_cast<std::uint8_t>(in.cbor().number("level", leaf_level - 1));
  message.places = places(in.cbor(), message.level);
  message.sums = hashes(in.cbor(), "sums");
  if (in.cbor().good() && message.sums.size() != parts_of_place * message.places.size())
    in.cbor().refuse("sums", "does not have 16 sums for each place");
}

void read(RecordReader& in, LeafDigests& message) {
  message.run = in.cbor().number("run");
  message.places = places(in.cbor(), leaf_level);
  const std::vector<std::uint64_t> words = hashes(in.cbor(), "records");
  if (words.size() % 2 != 0) return in.cbor().refuse("records", "has a key without a digest");
  message.records.reserve(words.size() / 2);
  for (std::size_t at = 0; at < words.size(); at += 2) message.records.emplace_back(words[at], words[at + 1]);
}

void read(RecordReader& in, StoreRequest& message) {
  message.id = in.cbor().number("id");
  message.records = in.records("records");
}

void read(RecordReader& in, StoreResponse& message) {
  message.id = in.cbor().number("id");
  message.stored = in.cbor().number("stored", 1) == 1;
}

void read(RecordReader& in, Repair& message) {
  message.run = in.cbor().number("run");
  message.wanted = hashes(in.cbor(), "wanted");
  message.records = in.records("records");
}

/// Reads the length of an array. Refuses a length above `max`, the limit of this field.
std::size_t list(CborReader& cbor, const char* field, std::size_t max) {
  const std::size_t items = cbor.array(field);
  if (items <= max) return items;
  cbor.refuse(field, "has " + std::to_string(items) + " items; at most " + std::to_string(max) + " are allowed");
  return 0;
}

model::Preservation preservation(RecordReader& in) {
  CborReader& cbor = in.cbor();
  cbor.array_of("preservation", 11);
  model::Preservation out;
  out.kind = cbor.choice("kind", model::ScopeKind::home);
  out.name = in.operators_text("name");
  out.reason = in.operators_text("reason");
  out.since_ms = cbor.signed_number("since_ms");
  out.until_ms = cbor.signed_number("until_ms");
  out.ending = cbor.boolean("ending");
  out.instances = cbor.number("instances");
  out.failing = cbor.number("failing");
  out.preserved_count = cbor.number("preserved_count");
  out.released_by = in.operators_text("released_by");
  const std::size_t items = list(cbor, "preserved", 2 * model::Preservation::listed_max);
  if (items % 2 != 0) cbor.refuse("preserved", "has a service without an id");
  for (std::size_t at = 0; at < items && cbor.good(); at += 2) out.preserved.push_back(in.key());
  return out;
}

void read(RecordReader& in, Report& message) {
  CborReader& cbor = in.cbor();
  const std::size_t preservations = list(cbor, "preservations", report_preservations_max);
  for (std::size_t at = 0; at < preservations && cbor.good(); ++at) message.preservations.push_back(preservation(in));
  const std::size_t items = list(cbor, "addresses", 3 * report_addresses_max);
  if (items % 3 != 0) cbor.refuse("addresses", "has an entry that is not complete");
  for (std::size_t at = 0; at < items && cbor.good(); at += 3) {
    const std::uint64_t node = cbor.number("addresses");
    const std::string_view address = in.operators_text("addresses");
    if (address.size() > address_bytes_max) cbor.refuse("addresses", "has an address that is too long");
    message.addresses.push_back({node, std::string(address), cbor.signed_number("addresses")});
  }
}

void read(RecordReader& in, Release& message) {
  message.kind = in.cbor().choice("kind", model::ScopeKind::home);
  message.name = in.operators_text("name");
  message.by = in.operators_text("by");
}

void read(RecordReader& in, PortReports& message) {
  message.reports = keyed<PortReport>(in, "reports", [&in] {
    CborReader& cbor = in.cbor();
    cbor.array_of("report", 4);
    const PortState state = cbor.choice("state", PortState::silent);
    const std::uint64_t port = cbor.number("port");
    const std::bitset<6> flags(cbor.number("flags"));
    const std::uint64_t silent_ms = cbor.number("silent_ms", silent_ms_max);
    return PortReport{state, port, flags[0], flags[1], flags[2], flags[3], flags[4], flags[5], silent_ms};
  });
}

void read(RecordReader& in, CheckNotes& message) {
  message.notes = keyed<CheckNote>(in, "notes", [&in] {
    CborReader& cbor = in.cbor();
    CheckNote note;
    cbor.array_of("note", 10);
    note.step = cbor.choice("step", CheckStep::report);
    note.round = cbor.number("round");
    note.target = cbor.number("target");
    note.result.outcome = cbor.choice("outcome", model::CheckOutcome::untried);
    note.result.status = static_cast<std::uint16_t>(cbor.number("status", std::numeric_limits<std::uint16_t>::max()));
    if (note.result.passed())
      note.result.warned = static_cast<std::uint8_t>(std::exchange(note.result.status, std::uint16_t{0}));
    note.result.address = in.operators_text("address");
    if (note.result.address.size() > address_bytes_max) cbor.refuse("address", "is too long");
    note.node = cbor.number("node");
    note.witness = cbor.number("witness");
    note.silent_s = static_cast<std::uint32_t>(cbor.number("silent_s", std::numeric_limits<std::int32_t>::max()));
    note.result.failed = static_cast<std::uint8_t>(cbor.number("failed", std::numeric_limits<std::uint8_t>::max()));
    return note;
  });
}

/// Reads the fields that were added after the first version, if the message has them. Returns the number of fields
/// read.
template <typename Content>
std::size_t read_later(RecordReader& in, std::size_t items, Content& message) {
  constexpr bool has_records = requires { message.records.front().record; };
  std::size_t known = 0;
  if constexpr (has_records)
    if (items > known) in.removed_by(message.records), ++known;
  if constexpr (std::is_same_v<Content, Changes>)
    if (items > known) {
      std::string_view by;
      if (in.entry(1, [&] { by = in.operators_text("by"); })) message.by = by;
      ++known;
    }
  if constexpr (has_records) {
    if (items > known) in.unreachable(message.records), ++known;
    if (items > known) in.extensions(message.records), ++known;
    std::erase_if(message.records, is_unusable);
  }
  return known;
}

Decoded finish(CborReader& cbor, std::size_t unread, Decoded decoded) {
  for (; unread > 0 && cbor.good(); --unread) cbor.skip("A field of a later version");
  cbor.end();
  return cbor.good() ? std::move(decoded) : Decoded(Refused{cbor.problem()});
}

/// `fields` is the number of fields that this version knows, `items` the number that the message has.
template <typename Content>
Decoded read_message(RecordReader& in, std::size_t items, std::size_t fields) {
  if (items < fields)
    in.cbor().refuse("The message", "has " + std::to_string(items) + " fields; its kind has " + std::to_string(fields));
  Message message{std::in_place_type<Content>};
  read(in, std::get<Content>(message));
  if (!in.cbor().good()) return Refused{in.cbor().problem()};
  const std::size_t later = read_later(in, items - fields, std::get<Content>(message));
  return finish(in.cbor(), items - fields - later, std::move(message));
}

/// The version vector is absent if it is empty and no notes follow, as in most beacons.
Decoded read_beacon(RecordReader& in, std::size_t items) {
  if (items < 1) in.cbor().refuse("The message", "has no fields; a beacon has a state");
  Message message{std::in_place_type<Beacon>};
  auto& beacon = std::get<Beacon>(message);
  read(in, beacon);
  if (items > 1) beacon.known = in.vector("known");
  if (items < 5) return finish(in.cbor(), items > 2 ? items - 2 : 0, std::move(message));
  BeaconNotes& notes = beacon.notes.emplace();
  notes.wall_s = in.cbor().number("wall_s", wall_s_max);
  notes.refill = in.cbor().choice("refill", RefillPhase::refilling);
  notes.refill_s = in.cbor().number("refill_s", std::numeric_limits<std::uint32_t>::max());
  return finish(in.cbor(), items - 5, std::move(message));
}

Decoded read_kind(RecordReader& in, Kind kind, std::size_t items) {
  switch (kind) {
    case Kind::changes:
      return read_message<Changes>(in, items, 5);
    case Kind::applied:
      return read_message<Applied>(in, items, 2);
    case Kind::pull:
      return read_message<Pull>(in, items, 2);
    case Kind::state_chunk:
      return read_message<StateChunk>(in, items, 5);
    case Kind::chunk_applied:
      return read_message<ChunkApplied>(in, items, 2);
    case Kind::beacon:
      return read_beacon(in, items);
    case Kind::renewals:
      return read_message<Renewals>(in, items, 1);
    case Kind::lease_states:
      return read_message<LeaseStates>(in, items, 2);
    case Kind::digest_ask:
      return read_message<DigestAsk>(in, items, 3);
    case Kind::digests:
      return read_message<Digests>(in, items, 4);
    case Kind::leaf_digests:
      return read_message<LeafDigests>(in, items, 3);
    case Kind::repair:
      return read_message<Repair>(in, items, 3);
    case Kind::store_request:
      return read_message<StoreRequest>(in, items, 2);
    case Kind::store_response:
      return read_message<StoreResponse>(in, items, 2);
    case Kind::report:
      return read_message<Report>(in, items, 2);
    case Kind::release:
      return read_message<Release>(in, items, 3);
    case Kind::port_reports:
      return read_message<PortReports>(in, items, 1);
    case Kind::check_notes:
      return read_message<CheckNotes>(in, items, 1);
  }
  return finish(in.cbor(), items, UnknownKind{static_cast<std::uint64_t>(kind)});
}

/// Returns what was unusable in a chunk of a snapshot, after all of it was read.
Unusable end_chunk(RecordReader& in) {
  in.cbor().end();
  Unusable out = in.unusable();
  if (!in.cbor().good() && out.count++ == 0) out.problem = in.cbor().problem();
  return out;
}

template <typename Read>
Unusable decode_addition(std::string_view bytes, Read read) {
  const model::InstanceLimits unused;
  RecordReader in(bytes, unused);
  read(in);
  return end_chunk(in);
}

}  // namespace

std::string to_string(const Unusable& unusable) {
  std::string out = std::to_string(unusable.count);
  out += unusable.count == 1 ? " unusable record" : " unusable records; the first";
  if (!unusable.key.id.empty()) out += " (service=" + unusable.key.service + " id=" + unusable.key.id + ")";
  return out + ": " + unusable.problem;
}

Decoded decode(std::string_view bytes, const model::InstanceLimits& limits, std::uint64_t clock_limit) {
  RecordReader in(bytes, limits, clock_limit);
  CborReader& cbor = in.cbor();
  const std::size_t items = cbor.array("The message");
  const std::uint64_t kind = cbor.number("kind");
  if (!cbor.good()) return Refused{cbor.problem()};
  if (items == 0) return Refused{"kind is missing: the message is empty"};
  constexpr auto last = static_cast<std::uint64_t>(Kind::port_reports);
  if (kind == 0 || kind > last) return finish(cbor, items - 1, UnknownKind{kind});
  Decoded decoded = read_kind(in, static_cast<Kind>(kind), items - 1);
  if (auto* refused = std::get_if<Refused>(&decoded)) refused->clock = in.refused_clock();
  if (auto* message = std::get_if<Message>(&decoded); message && in.unusable().count > 0)
    return PartlyUsable{std::move(*message), in.unusable()};
  return decoded;
}

DecodedRecords decode_records(std::string_view bytes, const model::InstanceLimits& limits) {
  RecordReader in(bytes, limits);
  std::vector<KeyedRecord> records = in.records("records");
  return {std::move(records), end_chunk(in)};
}

Unusable decode_removed_by(std::string_view bytes, std::span<KeyedRecord> records) {
  return decode_addition(bytes, [&](RecordReader& in) { in.removed_by(records); });
}

Unusable decode_unreachable(std::string_view bytes, std::span<KeyedRecord> records) {
  return decode_addition(bytes, [&](RecordReader& in) { in.unreachable(records); });
}

std::variant<VersionVector, Refused> decode_vector(std::string_view bytes) {
  const model::InstanceLimits unused;
  RecordReader in(bytes, unused);
  VersionVector known = in.vector("known");
  in.cbor().end();
  if (!in.cbor().good()) return Refused{in.cbor().problem()};
  return known;
}

}  // namespace muster::peer
