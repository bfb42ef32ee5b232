// Goal: a node remembers the outages of services without instances as long as it says, and no more than it says.
// Method: an empty node learns of them from the notices of a peer, and reviews them at later times.
#include "server/app/events/service_outages.hpp"

#include <catch2/catch.hpp>

#include "server/app/events/empty_services.hpp"

namespace muster::app {
namespace {

struct AdoptedOutages {
  static constexpr core::WallMs start_ms = 1'800'000'000'000, hour_ms = 3'600'000;

  AdoptedOutages() { node.handle(core::Timer{}, {core::Monotonic{0}, start_ms}); }

  void adopt(const std::string& service, core::OutageCause cause, core::WallMs age_ms = 0) {
    outages.adopt(node, {service, age_ms, age_ms, static_cast<std::uint8_t>(cause), true}, start_ms);
  }
  void review(core::WallMs after_ms) {
    outages.review(node, start_ms + after_ms, [](const std::string&, core::WallMs) { return false; });
    for (const std::string& bytes : outages.take_events())
      told.emplace_back(decode_attached(bytes, 0).name, decode_attached(bytes, 0).finding());
  }

  core::Node node{{}, {core::Monotonic{0}, start_ms}, /*seed=*/1};
  std::vector<std::pair<std::string, Finding>> told;
  ServiceOutages outages{/*own_node=*/1};
};

TEST_CASE_METHOD(AdoptedOutages, "an outage is passed on to peers, and ends a day after the last own instance left") {
  adopt("shop", core::OutageCause::evicted, hour_ms);
  review(22 * hour_ms);
  const auto evicted = static_cast<std::uint8_t>(core::OutageCause::evicted);
  CHECK(outages.notices(node, start_ms) == std::vector<peer::OutageNotice>{{"shop", hour_ms, hour_ms, evicted, true}});
  CHECK(outages.services()->at(0).has_failed());
  CHECK(std::exchange(told, {}) == decltype(told){{"shop", Finding::evicted}});
  review(23 * hour_ms);
  CHECK(outages.services()->empty());
  CHECK(told == decltype(told){{"shop", Finding::forgotten}});
}

TEST_CASE_METHOD(AdoptedOutages, "of too many outages, those of services that were ended on purpose are forgotten") {
  adopt("failed", core::OutageCause::failed, 2 * hour_ms);
  adopt("oldest", core::OutageCause::deregistered, hour_ms);
  for (std::size_t number = 1; number < EmptyServices::room_min; ++number)
    adopt("job" + std::to_string(number), core::OutageCause::deregistered);
  review(0);
  CHECK(outages.services()->size() == EmptyServices::room_min);
  CHECK(outages.has_outage("failed"));
  CHECK_FALSE(outages.has_outage("oldest"));
}

}  // namespace
}  // namespace muster::app
