// Goal: the program returns free memory to the system when there is much of it, but not after every small change.
#include <catch2/catch.hpp>

#include "server/app/process/memory_keeper.hpp"

using muster::app::RecordPeak;

TEST_CASE("if there were many records and a quarter of them is gone, memory is returned") {
  RecordPeak peak;
  CHECK_FALSE(peak.fell_to(100'000));
  CHECK_FALSE(peak.fell_to(80'000));
  CHECK(peak.fell_to(70'000));
  CHECK_FALSE(peak.fell_to(60'000));
  CHECK_FALSE(peak.fell_to(100'000));
  CHECK(peak.fell_to(0));
  CHECK_FALSE(peak.fell_to(0));
}

TEST_CASE("memory is not returned for a few records") {
  RecordPeak peak;
  CHECK_FALSE(peak.fell_to(1'000));
  CHECK_FALSE(peak.fell_to(0));
}
