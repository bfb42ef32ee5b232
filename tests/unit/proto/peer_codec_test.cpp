#include <catch2/catch.hpp>
#include <limits>

#include "proto/peer/cbor_writer.hpp"
#include "proto/peer/decode.hpp"
#include "proto/peer/encode.hpp"
#include "tests/unit/proto/peer_decoding.hpp"
#include "tests/unit/proto/peer_samples.hpp"

using namespace muster;
using namespace muster::test;

// Goal: nodes understand each other's messages in every field, and later versions can still read the bytes. All other
// input is refused with an error that names the field. Method: encode and decode a message of every kind with every
// field set; compare with golden bytes; truncate samples at every place and flip every bit; write messages with one
// wrong field each.

namespace {

std::string problem_of(std::string_view bytes) {
  const peer::Decoded decoded = decode_exactly(bytes);
  if (const auto* partly = std::get_if<peer::PartlyUsable>(&decoded)) return partly->unusable.problem;
  const auto* refused = std::get_if<peer::Refused>(&decoded);
  return refused == nullptr ? "(none)" : refused->problem;
}

std::string hex(std::string_view bytes) {
  std::string out;
  for (const char c : bytes) {
    out.push_back("0123456789abcdef"[static_cast<unsigned char>(c) >> 4]);
    out.push_back("0123456789abcdef"[c & 0xf]);
  }
  return out;
}

std::string with_record(const peer::KeyedRecord& record) {
  return encode(peer::Repair{1, {record}, {}});
}

/// Encodes a message of any kind, with fields that the test writes itself.
template <typename Write>
std::string by_hand(Write write) {
  std::string out;
  peer::CborWriter cbor(out);
  write(cbor);
  return out;
}

}  // namespace

TEST_CASE("every kind of message keeps every field") {
  for (const peer::Message& message : a_message_of_every_kind()) {
    CAPTURE(message.index());
    const peer::Message again = understood(encode(message));
    CHECK(same(message, again));
    CHECK(hex(encode(again)) == hex(encode(message)));
  }
}

TEST_CASE("every kind of message can be empty") {
  const peer::Message empty[] = {peer::Changes{},      peer::Applied{}, peer::Pull{},        peer::StateChunk{},
                                 peer::ChunkApplied{}, peer::Beacon{},  peer::Renewals{},    peer::LeaseStates{},
                                 peer::DigestAsk{},    peer::Digests{}, peer::LeafDigests{}, peer::Repair{},
                                 peer::Report{},       peer::Release{}};
  for (const peer::Message& message : empty) {
    CAPTURE(message.index());
    CHECK(same(message, understood(encode(message))));
  }
}

TEST_CASE("each member of a record can be sent alone") {
  const std::vector<peer::KeyedRecord> records = single_members();
  peer::DecodedRecords read = peer::decode_records(peer::encode_records(records));
  REQUIRE(read.unusable.count == 0);
  CHECK(peer::decode_removed_by(peer::encode_removed_by(records), read.records).count == 0);
  CHECK(peer::decode_unreachable(peer::encode_unreachable(records), read.records).count == 0);
  CHECK(same(records, read.records));
}

TEST_CASE("only records with a removal may name who removed them") {
  std::vector<peer::KeyedRecord> records = single_members();
  const std::string bytes = peer::encode_removed_by(records);
  std::swap(records[0], records[4]);
  CHECK(peer::decode_removed_by(bytes, records).problem == "removed_by names record 4, which is not a removal");
}

TEST_CASE("only a record that was sent can be unreachable") {
  std::vector<peer::KeyedRecord> records = single_members();
  const std::string bytes = peer::encode_unreachable(records);
  records.pop_back();
  CHECK(peer::decode_unreachable(bytes, records).problem == "unreachable names record 6, which does not exist");
}

TEST_CASE("a message of an earlier version does not name who asked for the change") {
  // Changes as an earlier version sends it: without its last four fields.
  std::string bytes = encode(peer::Changes{node_a, 5, 1000, true, {}});
  REQUIRE(bytes.ends_with("\x80\x60\x80\x80"));
  bytes.resize(bytes.size() - 4);
  bytes[0] = static_cast<char>(bytes[0] - 4);
  CHECK(same(peer::Message(peer::Changes{node_a, 5, 1000, true, {}}), understood(bytes)));
}

TEST_CASE("the size of a report is limited") {
  const auto refused = [](const peer::Report& report) { return problem_of(encode(report)); };
  CHECK(refused({std::vector(257, model::Preservation{}), {}}) ==
        "preservations has 257 items; at most 256 are allowed");
  model::Preservation much = a_preservation();
  much.preserved.assign(101, {"orders", "w1"});
  CHECK(refused({{much}, {}}) == "preserved has 202 items; at most 200 are allowed");
  CHECK(refused({{}, std::vector(257, peer::Report::Address{1, "a", 0})}) ==
        "addresses has 771 items; at most 768 are allowed");
  CHECK(refused({{}, {{1, std::string(301, 'a'), 0}}}) == "addresses has an address that is too long");
}

TEST_CASE("a version vector can be encoded alone") {
  const auto again = peer::decode_vector(peer::encode_vector(a_vector()));
  REQUIRE(std::holds_alternative<model::VersionVector>(again));
  CHECK(std::get<model::VersionVector>(again) == a_vector());
  CHECK(std::holds_alternative<peer::Refused>(peer::decode_vector(peer::encode_vector(a_vector()) + "x")));
}

TEST_CASE("the largest numbers are kept") {
  constexpr auto most = std::numeric_limits<std::uint64_t>::max();
  peer::Beacon beacon;
  beacon.tick = beacon.known_digest = beacon.content = beacon.leases.count = beacon.leases.sum = most;
  beacon.relayed = {{{most, most}, most}};
  beacon.known.raise({most, most}, model::clock_max);
  CHECK(same(peer::Message(beacon), understood(encode(beacon))));
  peer::KeyedRecord record = registered_record();
  record.record.registration->dirty_ms = std::numeric_limits<std::int64_t>::min();
  record.record.registration->version.clock = model::clock_max;
  CHECK(same(peer::Message(peer::Repair{most, {record}, {most}}),
             understood(encode(peer::Repair{most, {record}, {most}}))));
}

TEST_CASE("a clock above the limit is refused in every field") {
  constexpr std::uint64_t limit = 1'000, above = 1'001;
  const auto refused = [](const peer::Message& message) {
    const auto decoded = peer::decode(encode(message), {}, limit);
    const auto* problem = std::get_if<peer::Refused>(&decoded);
    return problem != nullptr && problem->clock == above;
  };
  const model::Origin origin{1, 1};
  model::VersionVector vector;
  vector.raise(origin, above);
  peer::Beacon beacon;
  beacon.known = vector;
  CHECK(refused(beacon));
  CHECK(refused(peer::Pull{1, vector}));
  CHECK(refused(peer::Applied{origin, above}));
  CHECK(refused(peer::Changes{origin, 0, above, false, {}}));
  CHECK(refused(peer::StateChunk{1, 0, peer::StateChunk::Head{vector, {}, false}, {}, true}));
  CHECK(refused(peer::StateChunk{1, 0, peer::StateChunk::Head{{}, vector, false}, {}, true}));
  peer::KeyedRecord record{{"orders", "a"}, {}};
  record.record.tombstone = std::make_shared<model::Tombstone>(
      model::Tombstone{{1, origin}, 1, {1, origin}, model::Cause::expired, {above, origin}});
  CHECK(refused(peer::Repair{1, {record}, {}}));
}

TEST_CASE("settled boots are encoded as one entry, at any clock") {
  model::VersionVector vector;
  for (std::uint64_t boot = 1; boot <= 9; ++boot) vector.raise({1, boot}, boot);
  vector.raise({1, 8}, model::VersionVector::settled);
  vector.raise({1, 3}, 99);
  CHECK(vector.clocks().size() == 2);
  CHECK(vector.covers(model::Version{500, {1, 2}}));
  CHECK(vector.covers(model::Version{9, {1, 9}}));
  CHECK_FALSE(vector.covers(model::Version{10, {1, 9}}));
  CHECK_FALSE(vector.covers(model::Version{1, {1, 10}}));
  const auto decoded = peer::decode(encode(peer::Pull{1, vector}), {}, 10);
  REQUIRE(std::holds_alternative<peer::Message>(decoded));
  CHECK(std::get<peer::Pull>(std::get<peer::Message>(decoded)).known == vector);
}

TEST_CASE("ages are sent as whole milliseconds, within their limits") {
  using namespace std::chrono_literals;
  const peer::Message message = understood(encode(peer::Renewals{
      {{{"orders", "w1"}, 1999us}, {{"orders", "w2"}, -5ms}, {{"orders", "w3"}, std::chrono::microseconds::max()}}}));
  const auto& renewed = std::get<peer::Renewals>(message).renewed;
  CHECK(renewed[0].second == 1ms);
  CHECK(renewed[1].second == 0ms);
  CHECK(renewed[2].second == std::chrono::milliseconds(4'294'967'295));
}

TEST_CASE("changes are encoded as these bytes") {
  peer::KeyedRecord record = registered_record();
  record.record.registration->payload = muster::model::Payload("\x01\x05\x02w2");
  CHECK(hex(encode(peer::Changes{node_a, 5, 1000, true, {record}})) ==
        "8a01"                                // ten items, the kind
        "500102030405060708000001a1ee565e7b"  // the origin
        "051903e8f5"                          // from, to, confirm
        "8185666f726465727362773209"          // one record of five items: orders, w2, registration and home
        "8882001b01a1ee5661e80001"            // the registration: its version, of origin 0
        "1b000001a1ee5661e701"                // incarnation, and how far its rank is above
        "450105027732"                        // payload
        "02051affffffff26"                    // STARTING, lease, dirty_ms
        "8282001b01a1ee5661e8000100"
        "80608080");  // no removal, no caller, nothing unreachable, no extensions
}

TEST_CASE("a steady beacon is encoded as these bytes, at most 90") {
  const std::string bytes = encode(steady_beacon());
  CHECK(bytes.size() <= 90);
  CHECK(hex(bytes) ==
        "82065856"                                                // two items, the kind, 86 bytes
        "01ffffff7f"                                              // ready, tick
        "111213141516171821222324252627283132333435363738c0843d"  // known_digest, content, held.sum, held.count
        "f1f2f3f4f5f6f7f9c9bfd9f29e34ffffff7f"
        "f1f2f3f4f5f6f7facabfd9f29e34feffff7f"
        "f1f2f3f4f5f6f7fbcbbfd9f29e34fdffff7f");
}

TEST_CASE("the notes of a beacon follow its version vector, where earlier releases skip them") {
  peer::Beacon beacon = steady_beacon();
  beacon.notes = peer::BeaconNotes{1'760'000'000, peer::RefillPhase::refilling, 40};
  CHECK(same(peer::Message(beacon), understood(encode(beacon))));
  CHECK(hex(encode(beacon)) == "86" + hex(encode(steady_beacon())).substr(2) + "80" + "1a68e77800" + "03" + "1828");
}

TEST_CASE("a message contains each origin in full only once") {
  const std::string one = encode(peer::Repair{1, {registered_record()}, {}});
  const std::string two = encode(peer::Repair{1, {registered_record(), registered_record()}, {}});
  CHECK(2 * one.size() - two.size() >= 17);
}

TEST_CASE("a message that is cut off is refused") {
  for (const peer::Message& message : a_message_of_every_kind()) {
    const std::string bytes = encode(message);
    for (std::size_t size = 0; size < bytes.size(); ++size) {
      CAPTURE(message.index(), size);
      CHECK(problem_of(std::string_view(bytes).substr(0, size)) != "(none)");
    }
  }
}

TEST_CASE("a message with a flipped bit is refused or gives another message") {
  for (const peer::Message& message : a_message_of_every_kind()) {
    std::string bytes = encode(message);
    for (std::size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
      const auto mask = static_cast<char>(1 << bit % 8);
      bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ mask);
      const peer::Decoded decoded = decode_exactly(bytes);
      if (const auto* other = std::get_if<peer::Message>(&decoded)) {
        CAPTURE(message.index(), bit);
        CHECK(same(*other, understood(encode(*other))));
      }
      bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ mask);
    }
  }
}

TEST_CASE("fields of a later version are skipped, whatever they contain") {
  for (const peer::Message& message : a_message_of_every_kind()) {
    std::string bytes = encode(message);
    REQUIRE((static_cast<unsigned char>(bytes[0]) & 0xe0) == 0x80);  // a short array: its length is in the first byte
    bytes[0] = static_cast<char>(bytes[0] + 3);
    // A map of an array and a tagged text; a float; a byte string.
    bytes.append("\xa1\x82\x01\xf6\xc1\x61z", 7).append("\xfb\x01\x02\x03\x04\x05\x06\x07\x08", 9).append("\x42zz");
    CAPTURE(message.index());
    CHECK(same(message, understood(bytes)));
    CHECK(problem_of(bytes + "x") == "The end is followed by 1 bytes that belong to nothing");
    CHECK(problem_of(bytes.substr(0, bytes.size() - 1)).find("A field of a later version says") == 0);
  }
}

TEST_CASE("a kind of a later version is told apart from damage") {
  const peer::Decoded later = decode_exactly("\x83\x18\x63\x61x\x81\x01");
  REQUIRE(std::holds_alternative<peer::UnknownKind>(later));
  CHECK(std::get<peer::UnknownKind>(later).kind == 99);
  CHECK(problem_of("\x83\x18\x63\x61x\x81").find("A field of a later version") == 0);
  CHECK(std::holds_alternative<peer::UnknownKind>(decode_exactly(std::string_view("\x81\x00", 2))));
}

TEST_CASE("nesting of any depth does not use up the stack") {
  const std::string nest = "\x82\x18\x63" + std::string(1'000'000, '\x81');
  CHECK(problem_of(nest).find("A field of a later version") == 0);
  CHECK(std::holds_alternative<peer::UnknownKind>(decode_exactly(nest + "\x01")));
}

TEST_CASE("records that no client can have registered are refused, and the error names the field") {
  peer::KeyedRecord record = registered_record();
  const auto problem = [&record](auto change) {
    peer::KeyedRecord changed = record;
    change(changed);
    return problem_of(with_record(changed));
  };
  CHECK(problem([](auto& r) { r.key.service = "Orders"; }) ==
        "records[0].service has an upper case letter; peers name services in lower case");
  CHECK(problem([](auto& r) { r.key.service = ""; }) == "records[0].service is empty; send a name");
  CHECK(problem([](auto& r) { r.key.service = "a\nb"; }).find("records[0].service contains a control") == 0);
  CHECK(problem([](auto& r) { r.key.service = std::string(256, 'a'); }).find("records[0].service is 256 bytes") == 0);
  CHECK(problem([](auto& r) { r.key.id = ""; }) == "records[0].id is empty; send a name");
  CHECK(problem([](auto& r) { r.key.id = "\xff"; }).find("records[0].id is not valid UTF-8") == 0);
  CHECK(problem([](auto& r) { r.key.id = std::string(513, 'a'); }).find("records[0].id is 513 bytes") == 0);
  CHECK(problem([](auto& r) {
          r.record.registration->payload = muster::model::Payload("\x01\x05");
        }).find("records[0].registration.payload cannot be unpacked") == 0);
  CHECK(problem([](auto& r) {
          r.record.registration->incarnation = r.record.registration->rank = model::incarnation_max + 1;
        }) == "records[0].registration.incarnation is 9007199254740993; at most 9007199254740992 is allowed");
  CHECK(problem([](auto& r) { r.record.registration->rank = model::incarnation_max + 1; }) ==
        "records[0].registration.rank_excess is 9005404254739994; at most 9005404254739993 is allowed");
  CHECK(problem([](auto& r) { r.record.registration->reported = model::Status{5}; }) ==
        "records[0].registration.reported is 5; at most 4 is allowed");
  CHECK(problem([](auto& r) {
          r.record.metadata_overrides =
              std::make_shared<const model::MetadataOverrides>(model::MetadataOverrides{{"k", {{}, "\xff"}}});
        }).find("records[0].metadata_overrides metadata.k is not valid UTF-8") == 0);
  CHECK(problem([](auto& r) {
          model::Override drain;
          drain.by = "\xff";
          r.record.override_ = model::ShownOverride(drain);
        }) == "records[0].override.by is not valid UTF-8");
  CHECK(problem([](auto& r) {
          model::Tombstone tombstone;
          tombstone.why = model::Cause{8};
          r.record.tombstone = std::make_shared<const model::Tombstone>(tombstone);
        }) == "records[0].tombstone.why is 8; at most 7 is allowed");
}

TEST_CASE("the limits in the receiver's configuration apply") {
  model::InstanceLimits limits;
  limits.instance_id_bytes = 1;
  const std::string bytes = peer::encode_records(std::vector{bare_record()});
  CHECK(peer::decode_records(bytes, limits).unusable.count == 1);
  limits.instance_id_bytes = 2;
  CHECK(peer::decode_records(bytes, limits).unusable.count == 0);
}

TEST_CASE("numbers out of range are refused, and the error names the field") {
  const std::string registered = with_record(registered_record());
  CHECK(problem_of(replaced(registered, "\x1a\xff\xff\xff\xff", std::string("\x1b\0\0\0\1\0\0\0\0", 9))) ==
        "records[0].registration.lease.duration_s is 4294967296; at most 4294967295 is allowed");
  CHECK(problem_of(encode(peer::LeaseStates{false, {{{"a", "b"}, model::LeaseState{3}}}})) ==
        "lease_states[0].state is 3; at most 2 is allowed");
  model::VersionVector ahead;
  ahead.raise({1, 1}, model::clock_max + 1);
  CHECK(problem_of(encode(peer::Pull{1, ahead})) ==
        "known is the clock 576460752303423489; at most 576460752303423488 is followed");
  CHECK(problem_of(encode(peer::DigestAsk{1, 5, {}})) == "level is 5; at most 4 is allowed");
  CHECK(problem_of(encode(peer::DigestAsk{1, 1, {16}})) == "places is 16; at most 15 is allowed");
  CHECK(problem_of(encode(peer::Digests{1, 1, {15}, {1}})) == "sums does not have 16 sums for each place");
  CHECK(problem_of(by_hand([](peer::CborWriter& cbor) {
          cbor.array(2);
          cbor.number(7);
          cbor.array(3);
          cbor.text("a");
          cbor.text("b");
          cbor.signed_number(-1);
        })) == "renewed[0].age_ms is a negative number, not a number");
  CHECK(problem_of(by_hand([](peer::CborWriter& cbor) {
          cbor.array(2);
          cbor.number(6);
          cbor.bytes("\x08");
        })) == "flags is cut off or out of range");
}

TEST_CASE("wrong lengths are refused before memory is allocated for them") {
  const auto lie = [](std::uint64_t kind, auto write) {
    return problem_of(by_hand([&](peer::CborWriter& cbor) {
      cbor.array(3);
      cbor.number(kind);
      write(cbor);
    }));
  };
  constexpr std::uint64_t lots = std::uint64_t{1} << 60;
  CHECK(lie(3, [&](peer::CborWriter& cbor) {
          cbor.number(1);
          cbor.array(lots);
        }).find("known announces 1152921504606846976 items") == 0);
  CHECK(lie(12, [&](peer::CborWriter& cbor) {
          cbor.number(1);
          cbor.bytes("");
          cbor.array(lots);
        }).find("The message has 2 fields") == 0);
  CHECK(lie(8, [&](peer::CborWriter& cbor) {
          cbor.boolean(true);
          cbor.array(lots);
        }).find("lease_states announces") == 0);
  CHECK(lie(8, [&](peer::CborWriter& cbor) {
          cbor.boolean(true);
          cbor.array(6);
          cbor.text("a");
          cbor.text("b");
        }).find("lease_states announces 6 items; the 4 remaining bytes") == 0);
  CHECK(problem_of(std::string("\x82\x06\x5b\xff\xff\xff\xff\xff\xff\xff\xff", 11)) ==
        "state says that it is 18446744073709551615 bytes long; only 0 bytes are left");
  CHECK(problem_of(std::string("\x84\x0c\x01\x40\x9a\xff\xff\xff\xff", 9)).find("records announces 4294967295") == 0);
  CHECK(problem_of(std::string("\x9b\xff\xff\xff\xff\xff\xff\xff\xff", 9)).find("The message announces") == 0);
  CHECK(problem_of(std::string("\x9f\x02\xff", 3)).find("The message has an indefinite or reserved length") == 0);
  CHECK(problem_of("\x80").find("kind is missing") == 0);
}

TEST_CASE("an index of an origin that was not sent is refused") {
  CHECK(problem_of("\x83\x02\x40\x01") == "origin has an origin of 0 bytes; one has 16");
  CHECK(problem_of(std::string("\x83\x02\x00\x01", 4)) == "origin refers to origin 0; only 0 came before it");
}

TEST_CASE("unknown members and records with a wrong number of items are refused") {
  const std::string bare = with_record(bare_record());
  CHECK(problem_of(replaced(bare, std::string("\x62w1\0", 4), "\x62w1\x18\x40")) ==
        "records[0].members is 64; at most 63 is allowed");
  CHECK(problem_of(replaced(bare, std::string("\x62w1\0", 4), "\x62w1\x01")) ==
        "records[0].members does not fit the 3 items of the record");
  const std::string metadata_overrides = peer::encode_records(std::vector{single_members()[1]});
  const auto twice = peer::decode_records(replaced(metadata_overrides, "\x64gone", std::string("\x60")));
  CHECK(twice.unusable.problem == "records[0].metadata_overrides.key occurs twice");
}
