// Goal: every entry of the registry is shown as a complete Eureka instance, whichever API registered it. Method: write
// entries that the test makes, and read them with the strict decoder.
#include <catch2/catch.hpp>

#include "fixture.hpp"
#include "server/api/eureka/encode.hpp"
#include "server/api/eureka/entry_out.hpp"
#include "tests/support/strict_decoder.hpp"

namespace {

using namespace muster;
using api::eureka::EntryWriter;
using api::eureka::Format;

const auto service = std::make_shared<const std::string>("billing");

test::StrictInstance shown(const core::Entry& entry, Format format = Format::json, std::string_view own_id = {}) {
  core::InstanceState state;
  state.entry = std::make_shared<const core::Entry>(entry);
  state.renewed_ms = 1234;
  state.dirty_ms = 5678;
  EntryWriter writer({std::string(own_id)});
  std::string out;
  writer.write_single(out, state, format);
  return test::decode_instance(out, format);
}

core::Entry an_entry_with(model::Instance instance) {
  return *test::an_entry(service, "i1", std::move(instance));
}

}  // namespace

TEST_CASE("an instance that was registered without Eureka fields is complete") {
  for (const Format format : {Format::json, Format::xml}) {
    model::Instance instance;
    instance.host_name = instance.address = "10.0.0.9";
    instance.port = {8080, true};
    instance.vip_address = "billing";
    const auto read = shown(an_entry_with(instance), format);
    CHECK(read.id == "i1");
    CHECK(read.texts.at("app") == "BILLING");
    CHECK(read.texts.at("ipAddr") == "10.0.0.9");
    CHECK(read.numbers.at("port.$") == 8080);
    CHECK(read.numbers.at("securePort.$") == 7002);
    CHECK(read.numbers.at("leaseInfo.durationInSecs") == 90);
    CHECK(read.numbers.at("leaseInfo.lastRenewalTimestamp") == 1234);
    CHECK(read.numbers.at("lastDirtyTimestamp") == 5678);
    CHECK(read.texts.at("isCoordinatingDiscoveryServer") == "false");
  }
}

TEST_CASE("metadata overrides replace, remove and add entries of the metadata") {
  model::Instance instance;
  instance.metadata = {{"kept", "1"}, {"changed", "2"}, {"removed", "3"}};
  core::Entry entry = an_entry_with(instance);
  core::MetadataOverrides metadata_overrides;
  metadata_overrides["changed"].value = "new";
  metadata_overrides["removed"].value = std::nullopt;
  metadata_overrides["added"].value = "4";
  entry.record.metadata_overrides = std::make_shared<const core::MetadataOverrides>(metadata_overrides);
  CHECK(shown(entry).metadata == std::map<std::string, std::string>{{"kept", "1"}, {"changed", "new"}, {"added", "4"}});
  for (auto& [key, set] : metadata_overrides) set.value = std::nullopt;
  metadata_overrides["kept"].value = std::nullopt;
  entry.record.metadata_overrides = std::make_shared<const core::MetadataOverrides>(metadata_overrides);
  CHECK(shown(entry).metadata.empty());
}

TEST_CASE("the native zone is shown among the metadata, unless that has one") {
  model::Instance instance;
  instance.zone = "z1";
  CHECK(shown(an_entry_with(instance)).metadata == std::map<std::string, std::string>{{"zone", "z1"}});
  instance.metadata = {{"a", "b"}, {"zone", "z2"}};
  CHECK(shown(an_entry_with(instance)).metadata == std::map<std::string, std::string>{{"a", "b"}, {"zone", "z2"}});
}

TEST_CASE("status and override are shown side by side") {
  core::Entry entry = an_entry_with({});
  CHECK(shown(entry).texts.at("overriddenStatus") == "UNKNOWN");
  core::Override set;
  set.value = core::Status::out_of_service;
  entry.record.override_ = model::ShownOverride(set);
  entry.visible = core::Status::out_of_service;
  for (const Format format : {Format::json, Format::xml}) {
    CHECK(shown(entry, format).texts.at("status") == "OUT_OF_SERVICE");
    CHECK(shown(entry, format).texts.at("overriddenStatus") == "OUT_OF_SERVICE");
  }
}

TEST_CASE("only the instance of this server is shown as coordinating") {
  CHECK(shown(an_entry_with({}), Format::json, "i1").texts.at("isCoordinatingDiscoveryServer") == "true");
  CHECK(shown(an_entry_with({}), Format::json, "i2").texts.at("isCoordinatingDiscoveryServer") == "false");
}

TEST_CASE("an instance whose bytes were damaged is listed by its id, and the others are complete") {
  core::Entry damaged = an_entry_with({});
  damaged.record.registration->payload = muster::model::Payload("\xff\xff\xff");
  core::Entry empty = an_entry_with({});
  empty.record.registration.reset();
  damaged.id = "damaged";
  empty.id = "empty";
  const core::ListView entries{test::an_entry(service, "before"), std::make_shared<const core::Entry>(damaged),
                               std::make_shared<const core::Entry>(empty), test::an_entry(service, "after")};
  for (const Format format : {Format::json, Format::xml}) {
    const api::eureka::Form form{format, api::eureka::Shape::full, false};
    api::Response response;
    api::eureka::Document::attach(api::eureka::encode_picked(entries, form, {}), response);
    REQUIRE(response.shared.size() == 1);
    const auto list = test::decode_list(response.shared[0].bytes, format, form.shape);
    CHECK(list.hash == "UP_4_");
    CHECK(list.computed_hash() == list.hash);
    REQUIRE(list.applications.size() == 1);
    const auto& instances = list.applications[0].instances;
    REQUIRE(instances.size() == 4);
    CHECK(instances[0].texts.at("ipAddr") == "10.1.2.3");
    CHECK(instances[1].id == "damaged");
    CHECK(instances[2].id == "empty");
    CHECK(instances[3].id == "after");
    CHECK(instances[3].texts.at("ipAddr") == "10.1.2.3");
  }
}
