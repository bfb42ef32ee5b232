// Goal: every lease request gets the documented terms. Method: a table has requests and the expected terms.
#include "server/core/lease_terms.hpp"

#include <catch2/catch.hpp>

using namespace muster::core;
using muster::model::LeaseRequest;

TEST_CASE("a lease has the requested terms, and lasts at least two intervals") {
  struct Row {
    LeaseRequest asked;
    Api api;
    std::uint32_t interval, duration;
    bool raised;
  };
  const Row row = GENERATE(Row{{}, Api::native, 30, 90, false},                                       //
                           Row{{}, Api::eureka, 30, 90, false},                                       //
                           Row{{5u, 15u}, Api::native, 5, 15, false},                                 //
                           Row{{5u, 10u}, Api::native, 5, 10, false},                                 //
                           Row{{5u, 9u}, Api::native, 5, 10, true},                                   //
                           Row{{30u, 3u}, Api::eureka, 30, 60, true},                                 //
                           Row{{{}, 3u}, Api::eureka, 1, 3, false},                                   //
                           Row{{{}, 59u}, Api::eureka, 19, 59, false},                                //
                           Row{{{}, 60u}, Api::eureka, 30, 60, false},                                //
                           Row{{{}, 300u}, Api::eureka, 30, 300, false},                              //
                           Row{{{}, 300u}, Api::native, 100, 300, false},                             //
                           Row{{{}, 1u}, Api::native, 1, 1, false},                                   //
                           Row{{10u, {}}, Api::native, 10, 30, false},                                //
                           Row{{10u, {}}, Api::eureka, 10, 90, false},                                //
                           Row{{60u, {}}, Api::eureka, 60, 120, false},                               //
                           Row{{0u, 0u}, Api::native, 1, 2, true},                                    //
                           Row{{4'000'000'000u, 4'000'000'000u}, Api::native, 43'200, 86'400, true},  //
                           Row{{86'400u, {}}, Api::native, 43'200, 86'400, false});
  const GrantedLease lease = grant(row.asked, row.api, LeaseSettings{});
  CHECK(lease.terms.interval_s == row.interval);
  CHECK(lease.terms.duration_s == row.duration);
  CHECK(lease.raised == row.raised);
}

TEST_CASE("a lease that will be doubled is not raised to two intervals") {
  LeaseSettings settings;
  settings.doubled = true;
  const GrantedLease lease = grant({30u, 40u}, Api::eureka, settings);
  CHECK(lease.terms.duration_s == 40);
  CHECK_FALSE(lease.raised);
}
