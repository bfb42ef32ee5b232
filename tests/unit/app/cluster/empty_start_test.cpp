// Goal: an empty node waits while it lacks the data of its cluster and misses a peer, if it has evidence of an earlier
// cluster or has never been ready. Method: give EmptyStart one view after another.
#include "server/app/cluster/empty_start.hpp"

#include <catch2/catch.hpp>

namespace muster::app {
namespace {

EmptyStart::View view_with_silent_peer() {
  return {.saw_sign = true, .absent = {.silent = {"c:1"}}};
}

EmptyStart::LinkedPeer peer_that_reports(peer::DataReport report) {
  return {.address = "b:1", .copied = true, .report = report};
}

}  // namespace

TEST_CASE("an empty start waits only if all three conditions hold") {
  const bool sign = GENERATE(false, true);
  const bool peer_has_data = GENERATE(false, true);
  const bool silent = GENERATE(false, true);
  EmptyStart::View view{.saw_sign = sign, .linked = {peer_that_reports({.has_data = peer_has_data})}};
  if (silent) view.absent.silent = {"c:1"};
  EmptyStart start(store::EmptyMark{});
  start.update(view);
  CHECK(start.waits() == (sign && !peer_has_data && silent));
}

TEST_CASE("a node that has heard from no peer needs no evidence to wait, until it meets one") {
  EmptyStart start(store::EmptyMark{.never_ready = true});
  EmptyStart::View view{.absent = {.silent = {"c:1"}, .some_are_gone = true}};
  start.update(view);
  CHECK_FALSE(start.waits());  // it is not ready anyway, and most peers answer in that time
  view.serves_reads = true;
  view.since_start = std::chrono::hours(1);
  start.update(view);
  CHECK(start.waits());
  view.linked = {peer_that_reports({.misses_peer = true})};
  start.update(view);
  CHECK_FALSE(start.waits());
}

TEST_CASE("the first node of a cluster is ready if no peer runs, and stays so while the next one starts") {
  const AbsentPeers absent =
      GENERATE(AbsentPeers{.some_are_gone = true}, AbsentPeers{.silent = {"balancer:1"}, .closing = {"balancer:1"}});
  EmptyStart start(store::EmptyMark{.never_ready = true});
  start.update({.serves_reads = true, .absent = absent});
  CHECK_FALSE(start.waits());
  start = EmptyStart(start.mark());  // as after a restart
  start.update({.serves_reads = true, .absent = {.silent = {"c:1"}}});
  CHECK_FALSE(start.waits());
}

TEST_CASE("an empty start ends with the copy, not with the link, and for good") {
  EmptyStart start(store::EmptyMark{});
  EmptyStart::View view{.saw_sign = true, .linked = {peer_that_reports({.has_data = true})}};
  view.linked[0].copied = false;
  start.update(view);
  CHECK(start.waits());
  view.linked[0].copied = true;
  start.update(view);
  start.update(view_with_silent_peer());
  CHECK(start.report() == peer::DataReport{.has_data = true});
}

TEST_CASE("an empty start ignores evidence once the node has served together with a peer") {
  const bool served = GENERATE(false, true), had_peer = GENERATE(false, true);
  EmptyStart::View view{.serves_reads = served, .absent = {.silent = {"c:1"}}};
  if (had_peer) view.linked = {peer_that_reports({.misses_peer = true})};
  EmptyStart start(store::EmptyMark{});
  start.update(view);
  start.update(view_with_silent_peer());
  CHECK(start.waits() == !(served && had_peer));
}

TEST_CASE("an empty start claims no data while a linked node misses a peer") {
  EmptyStart start(store::EmptyMark{});
  start.update({.since_start = std::chrono::hours(1), .linked = {peer_that_reports({.misses_peer = true})}});
  CHECK_FALSE(start.report().has_data);
}

TEST_CASE("an empty start gives a peer that is gone a minute to return") {
  const int gone_s = GENERATE(59, 60);
  EmptyStart start(store::EmptyMark{.has_evidence = true});
  start.update({.since_start = std::chrono::seconds(gone_s), .absent = {.some_are_gone = true}});
  CHECK_FALSE(start.waits());
  start.update(view_with_silent_peer());
  CHECK(start.waits() == (gone_s < 60));
}

TEST_CASE("an empty start ignores late evidence, unless the node was idle") {
  EmptyStart::View view = view_with_silent_peer();
  view.since_start = EmptyStart::evidence_time;
  view.refill_complete = GENERATE(false, true);
  EmptyStart start(store::EmptyMark{});
  start.update(view);
  CHECK(start.waits() == !view.refill_complete);
}

TEST_CASE("an empty start tells silent peers from those that are gone") {
  net::PeersStatus status;
  status.addresses.resize(3);
  const auto add = [&](const char* name, net::PeerState state, net::EndCause cause = net::EndCause::other) {
    status.addresses[0].endpoints.push_back({name, state, "", std::nullopt, false, cause});
  };
  add("own", net::PeerState::ourselves);
  add("closed", net::PeerState::unavailable, net::EndCause::connection_refused);
  add("other server", net::PeerState::refused);
  add("has dialed", net::PeerState::unavailable);
  add("timed out", net::PeerState::unavailable);
  add("other secret", net::PeerState::refused, net::EndCause::secret_refused);
  add("old release", net::PeerState::refused, net::EndCause::release_refused);
  status.links.emplace_back().address = "has dialed";
  status.addresses[1] = {"unknown name", net::PeerState::unresolved, "Host not found", {}};
  status.addresses[2] = {"being resolved", net::PeerState::unresolved, "", {}};
  CHECK(absent_peers(status).silent ==
        std::vector<std::string>{"timed out", "other secret", "old release", "being resolved"});
}

TEST_CASE("the report of an empty start is read only if it is whole") {
  const peer::DataReport report{.has_evidence = true};
  const std::string bytes = peer::encode_data_report(report);
  CHECK(peer::decode_data_report(bytes) == report);
  for (std::size_t size = 0; size < bytes.size(); ++size) CHECK_FALSE(peer::decode_data_report(bytes.substr(0, size)));
}

}  // namespace muster::app
