#include "proto/peer/encode.hpp"

#include <algorithm>
#include <limits>

#include "proto/peer/beacon_state.hpp"
#include "proto/peer/cbor_writer.hpp"
#include "proto/peer/kind.hpp"
#include "proto/peer/record_writer.hpp"

namespace muster::peer {
namespace {

using std::chrono::milliseconds;

/// Begins a message with its kind and its number of fields.
CborWriter& begin(RecordWriter& out, Kind kind, std::uint64_t fields) {
  out.cbor().array(1 + fields);
  out.cbor().number(static_cast<std::uint64_t>(kind));
  return out.cbor();
}

std::string packed(const std::vector<std::uint64_t>& hashes) {
  std::string out;
  out.reserve(8 * hashes.size());
  for (const std::uint64_t hash : hashes) append_word(out, hash);
  return out;
}

void put_places(CborWriter& out, const std::vector<std::uint32_t>& places) {
  out.array(places.size());
  for (const std::uint32_t place : places) out.number(place);
}

std::uint64_t age_ms(std::chrono::microseconds age) {
  constexpr milliseconds max{std::numeric_limits<std::uint32_t>::max()};
  const auto full = std::chrono::duration_cast<milliseconds>(age);
  return static_cast<std::uint64_t>(std::clamp(full, milliseconds{0}, max).count());
}

void write(RecordWriter& out, const Changes& message) {
  CborWriter& cbor = begin(out, Kind::changes, 9);
  out.origin(message.origin);
  cbor.number(message.from);
  cbor.number(message.to);
  cbor.boolean(message.confirm);
  out.records(message.records);
  out.removed_by(message.records);
  cbor.text(message.by);
  out.unreachable(message.records);
  out.extensions(message.records);
}

void write(RecordWriter& out, const Applied& message) {
  CborWriter& cbor = begin(out, Kind::applied, 2);
  out.origin(message.origin);
  cbor.number(message.to);
}

void write(RecordWriter& out, const Pull& message) {
  begin(out, Kind::pull, 2).number(message.id);
  out.vector(message.known);
}

void write(RecordWriter& out, const StateChunk& message) {
  CborWriter& cbor = begin(out, Kind::state_chunk, 8);
  cbor.number(message.pull);
  cbor.number(message.index);
  if (message.head) {
    cbor.array(3);
    out.vector(message.head->cover);
    out.vector(message.head->floors);
    cbor.boolean(message.head->full);
  } else {
    cbor.null();
  }
  cbor.boolean(message.last);
  out.records(message.records);
  out.removed_by(message.records);
  out.unreachable(message.records);
  out.extensions(message.records);
}

void write(RecordWriter& out, const ChunkApplied& message) {
  CborWriter& cbor = begin(out, Kind::chunk_applied, 2);
  cbor.number(message.pull);
  cbor.number(message.index);
}

void write(RecordWriter& out, const Beacon& message) {
  const bool has_known = message.notes || !message.known.clocks().empty();
  CborWriter& cbor = begin(out, Kind::beacon, message.notes ? 5 : has_known ? 2 : 1);
  cbor.bytes(pack_state(message));
  if (has_known) out.vector(message.known);
  if (!message.notes) return;
  cbor.number(message.notes->wall_s);
  cbor.number(static_cast<std::uint64_t>(message.notes->refill));
  cbor.number(message.notes->refill_s);
}

void write(RecordWriter& out, const Renewals& message) {
  CborWriter& cbor = begin(out, Kind::renewals, 1);
  cbor.array(3 * message.renewed.size());
  for (const auto& [key, age] : message.renewed) {
    out.key(key);
    cbor.number(age_ms(age));
  }
}

void write(RecordWriter& out, const LeaseStates& message) {
  CborWriter& cbor = begin(out, Kind::lease_states, 2);
  cbor.boolean(message.full);
  cbor.array(3 * message.lease_states.size());
  for (const auto& [key, state] : message.lease_states) {
    out.key(key);
    cbor.number(static_cast<std::uint64_t>(state));
  }
}

void write(RecordWriter& out, const DigestAsk& message) {
  CborWriter& cbor = begin(out, Kind::digest_ask, 3);
  cbor.number(message.run);
  cbor.number(message.level);
  put_places(cbor, message.places);
}

void write(RecordWriter& out, const Digests& message) {
  CborWriter& cbor = begin(out, Kind::digests, 4);
  cbor.number(message.run);
  cbor.number(message.level);
  put_places(cbor, message.places);
  cbor.bytes(packed(message.sums));
}

void write(RecordWriter& out, const LeafDigests& message) {
  CborWriter& cbor = begin(out, Kind::leaf_digests, 3);
  cbor.number(message.run);
  put_places(cbor, message.places);
  std::string pairs;
  pairs.reserve(16 * message.records.size());
  for (const auto& [key_hash, digest] : message.records) {
    append_word(pairs, key_hash);
    append_word(pairs, digest);
  }
  cbor.bytes(pairs);
}

void write(RecordWriter& out, const StoreRequest& message) {
  begin(out, Kind::store_request, 5).number(message.id);
  out.records(message.records);
  out.removed_by(message.records);
  out.unreachable(message.records);
  out.extensions(message.records);
}

void write(RecordWriter& out, const StoreResponse& message) {
  CborWriter& cbor = begin(out, Kind::store_response, 2);
  cbor.number(message.id);
  cbor.number(message.stored ? 1U : 0U);
}

void write(RecordWriter& out, const Repair& message) {
  CborWriter& cbor = begin(out, Kind::repair, 6);
  cbor.number(message.run);
  cbor.bytes(packed(message.wanted));
  out.records(message.records);
  out.removed_by(message.records);
  out.unreachable(message.records);
  out.extensions(message.records);
}

void write_preservation(RecordWriter& out, const model::Preservation& preservation) {
  CborWriter& cbor = out.cbor();
  cbor.array(11);
  cbor.number(static_cast<std::uint64_t>(preservation.kind));
  cbor.text(preservation.name);
  cbor.text(preservation.reason);
  cbor.signed_number(preservation.since_ms);
  cbor.signed_number(preservation.until_ms);
  cbor.boolean(preservation.ending);
  cbor.number(preservation.instances);
  cbor.number(preservation.failing);
  cbor.number(preservation.preserved_count);
  cbor.text(preservation.released_by);
  cbor.array(2 * preservation.preserved.size());
  for (const Key& key : preservation.preserved) out.key(key);
}

void write(RecordWriter& out, const Report& message) {
  CborWriter& cbor = begin(out, Kind::report, 2);
  cbor.array(message.preservations.size());
  for (const model::Preservation& preservation : message.preservations) write_preservation(out, preservation);
  cbor.array(3 * message.addresses.size());
  for (const auto& [node, address, last_message_ms] : message.addresses) {
    cbor.number(node);
    cbor.text(address);
    cbor.signed_number(last_message_ms);
  }
}

void write(RecordWriter& out, const Release& message) {
  CborWriter& cbor = begin(out, Kind::release, 3);
  cbor.number(static_cast<std::uint64_t>(message.kind));
  cbor.text(message.name);
  cbor.text(message.by);
}

void write(RecordWriter& out, const PortReports& message) {
  CborWriter& cbor = begin(out, Kind::port_reports, 1);
  cbor.array(3 * message.reports.size());
  for (const auto& [key, report] : message.reports) {
    out.key(key);
    cbor.array(4);
    cbor.number(static_cast<std::uint64_t>(report.state));
    cbor.number(report.port);
    cbor.number((report.second_port ? 1U : 0U) | (report.own_address ? 2U : 0U) | (report.asks ? 4U : 0U) |
                (report.was_reached ? 8U : 0U) | (report.hides ? 16U : 0U) | (report.is_dead ? 32U : 0U));
    cbor.number(report.silent_ms);
  }
}

void write(RecordWriter& out, const CheckNotes& message) {
  CborWriter& cbor = begin(out, Kind::check_notes, 1);
  cbor.array(3 * message.notes.size());
  for (const auto& [key, note] : message.notes) {
    out.key(key);
    cbor.array(10);
    cbor.number(static_cast<std::uint64_t>(note.step));
    cbor.number(note.round);
    cbor.number(note.target);
    cbor.number(static_cast<std::uint64_t>(note.result.outcome));
    cbor.number(note.result.passed() ? note.result.warned : note.result.status);  // a pass has no status
    cbor.text(note.result.address);
    cbor.number(note.node);
    cbor.number(note.witness);
    cbor.number(note.silent_s);
    cbor.number(note.result.failed);
  }
}

}  // namespace

std::string encode(const Message& message) {
  std::string bytes;
  RecordWriter out(bytes);
  std::visit([&out](const auto& content) { write(out, content); }, message);
  return bytes;
}

std::string encode_records(std::span<const KeyedRecord> records) {
  std::string bytes;
  RecordWriter(bytes).records(records);
  return bytes;
}

std::string encode_removed_by(std::span<const KeyedRecord> records) {
  std::string bytes;
  RecordWriter(bytes).removed_by(records);
  return bytes;
}

std::string encode_unreachable(std::span<const KeyedRecord> records) {
  std::string bytes;
  RecordWriter(bytes).unreachable(records);
  return bytes;
}

std::string encode_vector(const VersionVector& vector) {
  std::string bytes;
  RecordWriter(bytes).vector(vector);
  return bytes;
}

}  // namespace muster::peer
