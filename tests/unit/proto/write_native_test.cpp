#include <catch2/catch.hpp>

#include "proto/v1/read.hpp"
#include "proto/v1/write.hpp"

// Goal: a client can send a document of the native API back unchanged. Method: write an instance, and read the document
// again.
using namespace muster;

namespace {

/// Writes the instance with the members that `shown` has, and reads it as a registration. Returns the document.
std::string send_back(const model::Instance& instance, v1::InstanceOut shown) {
  const model::Payload payload = model::pack(instance);
  model::PayloadView view;
  REQUIRE(model::unpack(*payload, view));
  shown.service = "orders";
  shown.id = "a";
  shown.payload = &view;
  shown.lease_state = "ok";
  shown.incarnation = 1;

  std::string document;
  v1::JsonWriter out(document);
  v1::write_instance(out, shown);

  v1::RegistrationContext context;
  context.service = "orders";
  context.id = "a";
  const auto read = v1::read_registration(document, context);
  if (const auto* error = std::get_if<model::FieldError>(&read)) FAIL(error->field << " " << error->message);
  return document;
}

}  // namespace

TEST_CASE("an enabled port without a number is shown as no port, and the document can be sent back") {
  model::Instance instance;
  instance.address = instance.host_name = "10.0.0.1";
  instance.port = instance.secure_port = {0, true};
  CHECK(send_back(instance, {}).find(R"("port":null)") != std::string::npos);
}

TEST_CASE("a document can be sent back with each flag that only some instances have") {
  model::Instance instance;
  instance.address = instance.host_name = "10.0.0.1";
  v1::InstanceOut shown;
  std::string flag = R"("forwarded":true)";
  SECTION("an override that another registry has passed on") {
    shown.override_ = v1::OverrideOut();
    shown.override_->forwarded = true;
  }
  SECTION("the same beside the drain of an owner") {
    shown.override_ = v1::OverrideOut();
    shown.override_->forwarded = true;
    shown.override_->drains.emplace_back().owner = "deploy";
    shown.override_->drains.emplace_back().forwarded = true;
  }
  SECTION("a service that fails open") {
    shown.fails_open = true;
    flag = R"("fails_open":true)";
  }
  SECTION("a check that warns") {
    model::Check check;
    check.state = model::CheckState::warning;
    instance.checks = {check};
    shown.lease = model::endless_lease;
    flag = R"("warning":true)";
  }
  CHECK(send_back(instance, shown).find(flag) != std::string::npos);
}
