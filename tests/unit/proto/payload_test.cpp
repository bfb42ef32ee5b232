#include "proto/model/payload.hpp"

#include <catch2/catch.hpp>
#include <limits>
#include <tuple>

#include "tests/support/unpacked_instance.hpp"

using namespace muster::model;
using muster::test::unpacked_instance;

// Goal: packing an instance loses nothing, equal instances have equal bytes, and damaged bytes are refused. Method: the
// test packs an instance with every field set. Then it truncates and changes the bytes at every place.

namespace {

Instance with_every_field() {
  Instance instance;
  instance.id_given = false;
  instance.coordinating = true;
  instance.host_name = "n1.example";
  instance.address = "192.0.2.7";
  instance.zone = "east";
  instance.port = {8080, false};
  instance.secure_port = {65535, true};
  instance.vip_address = "orders,orders-canary";
  instance.secure_vip_address = "orders-tls";
  instance.home_page_url = "http://n1.example/";
  instance.status_page_url = "http://n1.example/info";
  instance.health_check_url = "http://n1.example/health";
  instance.secure_health_check_url = "https://n1.example/health";
  instance.app_group = "SHOP";
  instance.asg_name = "orders-asg";
  instance.sid = "s1";
  instance.country_id = -7;
  instance.data_center = "Amazon";
  instance.data_center_metadata = {{"instance-id", "i-7"}, {"availability-zone", "eu-1b"}};
  instance.metadata = {{"b", "2"}, {"a", ""}, {"", std::string(300, 'x')}, {std::string("nul\0key", 7), "v"}};
  return instance;
}

}  // namespace

TEST_CASE("a packed instance keeps every field") {
  const Instance instance = with_every_field();
  CHECK(unpacked_instance(*pack(instance)) == instance);
}

TEST_CASE("a packed empty instance stays empty") {
  Instance instance;
  CHECK(unpacked_instance(*pack(instance)) == instance);
  instance.country_id = std::numeric_limits<std::int32_t>::min();
  instance.data_center.clear();
  CHECK(unpacked_instance(*pack(instance)) == instance);
}

TEST_CASE(
    "a packed instance keeps its API, its choice of nodes and its empty texts, whatever its other fields suggest") {
  Instance like_native;
  like_native.vip_address = like_native.secure_vip_address = "orders";
  like_native.secure_port = {};
  for (Instance instance : {Instance{}, like_native, with_every_field()}) {
    for (const bool native : {false, true}) {
      for (const OptionalText text : {OptionalText::instance_id, OptionalText::home_page_url, OptionalText::sid}) {
        instance.native = native;
        instance.empty_texts.set(text, !native);
        for (const NodeChoice choice : {NodeChoice::sticky, NodeChoice::avoids_isolated, NodeChoice::any}) {
          instance.node_choice = choice;
          CHECK(unpacked_instance(*pack(instance)) == instance);
        }
      }
    }
  }
}

TEST_CASE("usual registrations of all APIs have the bytes that earlier releases wrote") {
  using namespace std::string_literals;
  // The format, flags, port 1, a disabled secure port, country 1, both VIP addresses, and the data center.
  const auto bytes = [](char secure_port) {
    return "\1\1\1\1\2\1\3\3\1"s + secure_port + "\4\1\1\10\1v\11\1v\21\5MyOwn";
  };
  const std::string native = bytes(0), eureka = bytes(2);
  CHECK(unpacked_instance(native).native);
  CHECK_FALSE(unpacked_instance(eureka).native);
  const std::string nacos = native + "\23\15\12nacos-name\1v", other_name = native + "\23\15\12nacos-name\1w";
  CHECK(unpacked_instance(native).node_choice == NodeChoice::avoids_isolated);
  CHECK(unpacked_instance(eureka).node_choice == NodeChoice::sticky);
  CHECK(unpacked_instance(nacos).node_choice == NodeChoice::any);
  CHECK(unpacked_instance(other_name).node_choice == NodeChoice::avoids_isolated);
  for (const std::string& each : {native, eureka, nacos, other_name}) CHECK(*pack(unpacked_instance(each)) == each);
}

TEST_CASE("equal instances have equal bytes, and different ones do not") {
  CHECK(*pack(with_every_field()) == *pack(with_every_field()));
  Instance other = with_every_field();
  std::swap(other.metadata[0], other.metadata[1]);
  CHECK(*pack(other) != *pack(with_every_field()));
}

TEST_CASE("texts keep their bytes at the sizes at which their lengths grow") {
  for (const std::size_t size : {124U, 125U, 127U, 128U, 16'379U, 16'380U, 16'383U, 16'384U}) {
    Instance instance;
    instance.sid = std::string(size, 's');
    instance.metadata = {{"k", instance.sid}, {instance.sid, ""}};
    CHECK(unpacked_instance(*pack(instance)) == instance);
  }
}

TEST_CASE("copies of a payload share its bytes and keep them alive") {
  Payload original("bytes");
  const Payload copy = original;
  CHECK(copy == original);
  CHECK_FALSE(copy == Payload("bytes"));
  original = {};
  CHECK_FALSE(original);
  CHECK(*copy == "bytes");
}

TEST_CASE("a view shows what was packed and can be used again") {
  const Payload full = pack(with_every_field());
  const Payload empty = pack(Instance{});
  PayloadView view;
  REQUIRE(unpack(*full, view));
  CHECK(view.host_name == "n1.example");
  CHECK(view.metadata.size() == 4);
  CHECK(view.metadata[0] == std::pair<std::string_view, std::string_view>("b", "2"));
  REQUIRE(unpack(*empty, view));
  CHECK(view.host_name.empty());
  CHECK(view.metadata.empty());
  CHECK(view.data_center_metadata.empty());
  CHECK(view.port == Port{7001, true});
}

TEST_CASE("damaged bytes are refused or give another instance, and are never read out of bounds") {
  const std::string bytes(*pack(with_every_field()));
  PayloadView view;
  for (std::size_t size = 0; size < bytes.size(); ++size) unpack(std::string(bytes.data(), size), view);
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    for (const int flip : {0x01, 0x40, 0x80, 0xff}) {
      std::string damaged = bytes;
      damaged[at] = static_cast<char>(damaged[at] ^ flip);
      const Addresses addresses = addresses_in(damaged);
      if (!unpack(damaged, view)) continue;
      if (const Addresses whole = addresses_in(bytes); begin_alike(bytes, damaged) || begin_alike(damaged, bytes))
        CHECK(std::tie(whole.address, whole.port, whole.secure_port, whole.vip_address, whole.secure_vip_address) ==
              std::tie(view.address, view.port, view.secure_port, view.vip_address, view.secure_vip_address));
      CHECK(std::tie(addresses.address, addresses.port, addresses.secure_port, addresses.vip_address,
                     addresses.secure_vip_address) ==
            std::tie(view.address, view.port, view.secure_port, view.vip_address, view.secure_vip_address));
    }
  }
  CHECK(begin_alike(bytes, bytes + "other metadata"));
  CHECK_FALSE(unpack("", view));
  CHECK(unpack("\1\6\1a\21\1d", view));
  CHECK_FALSE(unpack("\1\21\1d\6\1a", view));  // addresses_in() would miss a field that is out of order
  CHECK_FALSE(unpack(std::string_view("\x02", 1), view));
  CHECK(unpack(std::string_view("\x01\x63\x00", 3), view));        // a field of a later release
  CHECK_FALSE(unpack(std::string_view("\x01\x63\x01", 3), view));  // the same, cut short
  CHECK_FALSE(unpack(std::string_view("\x01\x00\x00", 3), view));  // no release has the tag 0
  CHECK_FALSE(unpack(std::string_view("\x01\x05\x7f", 3), view));
}

TEST_CASE("the zone is taken from its own field, else from the metadata, else from Amazon's metadata") {
  PayloadView view;
  Instance instance = with_every_field();
  const auto zone = [&] {
    const Payload payload = pack(instance);
    REQUIRE(unpack(*payload, view));
    return std::string(effective_zone(view));
  };
  instance.metadata = {{"zone", "meta"}};
  CHECK(zone() == "east");
  instance.zone.clear();
  CHECK(zone() == "meta");
  instance.metadata.clear();
  CHECK(zone() == "eu-1b");
  instance.data_center_metadata.clear();
  CHECK(zone().empty());
}
