// Goal: after a start without data, only readers with a list of an earlier life wait for their deltas. Method: callers
// with chosen addresses and connections read from a real core.
#include <catch2/catch.hpp>

#include "server/api/eureka/earlier_readers.hpp"
#include "tests/support/node_registry.hpp"

namespace muster::api::eureka {
namespace {

struct EmptyStart {
  test::NodeRegistry registry;
  EarlierReaders readers{registry};

  static core::CallerPtr at(std::string address, std::uint64_t connection) {
    return std::make_shared<const core::Caller>(core::Caller{.address = std::move(address), .connection = connection});
  }
  void add_instance() {
    model::Instance instance;
    instance.host_name = instance.address = "10.0.0.1";
    registry.run(core::Register{.key = {"orders", "a"}, .payload = model::pack(instance)});
  }
};

}  // namespace

TEST_CASE_METHOD(EmptyStart,
                 "a reader of an earlier life waits for 40 s, also if an instance registered before it asked") {
  if (GENERATE(false, true)) add_instance();
  CHECK(readers.must_wait(*at("10.1.0.1", 1)));
  registry.advance(std::chrono::seconds(39));
  CHECK(readers.must_wait(*at("10.1.0.1", 2)));
  registry.advance(std::chrono::seconds(2));
  CHECK_FALSE(readers.must_wait(*at("10.1.0.1", 2)));
}

TEST_CASE_METHOD(EmptyStart, "no reader of a new registry waits") {
  readers.gets_list(at("10.1.0.1", 1));
  CHECK_FALSE(readers.must_wait(*at("10.1.0.1", 2)));
  CHECK_FALSE(readers.must_wait(*at("127.0.0.1", 3)));
  add_instance();
  readers.gets_list(at("10.1.0.1", 2));
  CHECK_FALSE(readers.must_wait(*at("10.1.0.2", 4)));  // the same reader, through another balancer
}

TEST_CASE_METHOD(EmptyStart,
                 "a new reader gets deltas while earlier ones wait, but does not free those at its address") {
  CHECK(readers.must_wait(*at("10.1.0.1", 1)));
  readers.gets_list(at("10.1.0.1", 2));
  CHECK(readers.must_wait(*at("10.1.0.1", 1)));

  readers.gets_list(at("10.1.0.2", 3));
  CHECK_FALSE(readers.must_wait(*at("10.1.0.2", 4)));

  const core::CallerPtr connected = at("10.1.0.3", 5);
  readers.gets_list(connected);
  CHECK_FALSE(readers.must_wait(*connected));
  CHECK(readers.must_wait(*at("10.1.0.3", 6)));
}

}  // namespace muster::api::eureka
