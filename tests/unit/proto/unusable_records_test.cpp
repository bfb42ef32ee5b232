#include <bit>

#include <catch2/catch.hpp>

#include "proto/peer/encode.hpp"
#include "tests/unit/proto/peer_decoding.hpp"
#include "tests/unit/proto/peer_samples.hpp"

// Goal: a record that cannot be used costs only itself, and is reported. Method: messages with one wrong record among
// good ones.
namespace muster::test {

constexpr auto status_out_of_range = std::bit_cast<model::Status>(std::uint8_t{9});

TEST_CASE("an unusable record costs only itself, although later records use the origins that it introduced") {
  peer::KeyedRecord first = full_record();
  first.key.id = "w0";
  const auto with = [&](auto change) {
    peer::KeyedRecord changed = first;
    change(changed.record, changed.key);
    return encode(peer::Repair{1, {changed, full_record(), registered_record()}, {}});
  };
  const std::string whole = with([](auto&, auto&) {});
  const std::string messages[] = {
      with([](auto&, auto& key) { key.id = "a\nb"; }),
      with([](auto&, auto& key) { key.service = ""; }),
      with([](auto& r, auto&) { r.registration->reported = status_out_of_range; }),
      with([](auto& r, auto&) { r.registration->version.clock = model::clock_max + 1; }),
      // A payload of the size of an origin, in a later format.
      with([](auto& r, auto&) { r.registration->payload = muster::model::Payload("\x02\x63\x0dsome new text"); }),
      replaced(whole, "\x62w0\x18\x3f", "\x62w0\x18\x7f"),
      // A member of a later version: one item more.
      replaced(whole, "\x89\x66orders\x62w0\x18\x3f", "\x8a\x66orders\x62w0\x18\x7f\xa1\x01\x81\x02"),
  };
  for (const std::string& bytes : messages) {
    CAPTURE(&bytes - messages);
    const peer::Decoded decoded = decode_exactly(bytes);
    const auto* partly = std::get_if<peer::PartlyUsable>(&decoded);
    REQUIRE(partly != nullptr);
    CHECK(partly->unusable.count == 1);
    CHECK(same(partly->message, peer::Message(peer::Repair{1, {full_record(), registered_record()}, {}})));
  }
}

TEST_CASE("a record with a field of a later release arrives whole") {
  peer::KeyedRecord later = full_record();
  later.record.registration->payload = muster::model::Payload("\x01\x63\x0dsome new text");
  const peer::Message message = peer::Repair{1, {later}, {}};
  CHECK(same(message, understood(encode(message))));
}

TEST_CASE("the report of unusable records names the first") {
  peer::KeyedRecord first = registered_record(), second = bare_record();
  first.record.registration->reported = status_out_of_range;
  second.key.id = "\x1b[2J";
  CHECK(to_string(peer::decode_records(peer::encode_records(std::vector{first, second})).unusable) ==
        "2 unusable records; the first (service=orders id=w2): records[0].registration.reported is 9; at most 4 is "
        "allowed");
  CHECK(to_string(peer::decode_records(peer::encode_records(std::vector{second})).unusable) ==
        "1 unusable record: records[0].id contains a control character; remove it");
}

TEST_CASE("an unusable key or text beside the records costs only itself") {
  using namespace std::chrono_literals;
  const auto usable_part = [](const peer::Message& message) {
    return std::get<peer::PartlyUsable>(decode_exactly(encode(message))).message;
  };
  CHECK(same(usable_part(peer::Renewals{{{{"orders", ""}, 1ms}, {{"orders", "w2"}, 2ms}}}),
             peer::Message(peer::Renewals{{{{"orders", "w2"}, 2ms}}})));
  CHECK(same(usable_part(peer::Changes{node_a, 1, 2, false, {full_record()}, "\xff"}),
             peer::Message(peer::Changes{node_a, 1, 2, false, {full_record()}, ""})));
}

TEST_CASE("names that any release accepted are read, whatever the rules for new input are") {
  const peer::Key keys[] = {
      {"orders", "a\xef\xbf\xbf"}, {"orders", "a/status"}, {"orders", "/"}, {"..", "a/../b"}, {"a#b ", "x"},
      {"\xe8\xae\xa2", "x"}};
  for (const peer::Key& key : keys) {
    const peer::Message message = peer::Repair{1, {{key, registered_record().record}}, {}};
    CHECK(same(message, understood(encode(message))));
  }
}

}  // namespace muster::test
