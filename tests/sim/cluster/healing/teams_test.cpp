#include <catch2/catch.hpp>

#include "tests/sim/cluster/healing/scene.hpp"

// Goal: a token changes only its own services, also through what passes between instances. Method: two teams and an
// administrator share one host and three nodes.
namespace muster::sim::healing {
namespace {

Instance of_team(const std::string& team, const std::string& name) {
  return {.api = Api::consul, .proof = Proof::ttl, .service = team + "-" + name, .name = name, .team = team};
}

Instance by_admin(Instance instance) {
  instance.team = "admin";
  return instance;
}

struct TwoTeams : Scene {
  TwoTeams()
      : Scene(usual_options(), {.roles_by_token = {{"shop", "register:shop-* operate:shop-* register:muster-*"},
                                                   {"pay", "register:pay-*"},
                                                   {"admin", "register:* operate"}}}) {}

  bool is_drained(const Instance& instance) {
    healed(instance);
    REQUIRE(send(0, heartbeat_of(instance, 0)).ok());  // a failing TTL would hide the drain
    return healed(instance) != "UP 100";
  }
  bool begins_drained(const Instance& instance) {
    add(1, instance);
    return is_drained(instance);
  }

  Instance cart = of_team("shop", "cart"), search = of_team("shop", "search"), api = of_team("pay", "api");
};

}  // namespace

TEST_CASE_METHOD(TwoTeams, "a team's maintenance of a host passes to its own services, and it can end that") {
  cart.address = GENERATE("10.0.1.1", "10.0.3.3");
  add(0, cart);
  set(0, cart, Part::host_maintenance);
  if (GENERATE(false, true)) set(0, by_admin(cart), Part::maintenance);
  if (GENERATE(false, true)) remove(0, cart);
  CHECK_FALSE(begins_drained(api));
  CHECK(begins_drained(search));
  set(0, api, Part::host_maintenance, unset);
  CHECK(is_drained(search));
  set(0, cart, Part::host_maintenance, unset);
  CHECK_FALSE(is_drained(search));
}

TEST_CASE_METHOD(TwoTeams, "an administrator's maintenance passes to all teams, and each can end only its share") {
  cart.address = GENERATE("10.0.1.1", "10.0.3.3");
  add(0, cart);
  set(0, by_admin(cart), Part::host_maintenance);
  if (GENERATE(false, true)) set(0, cart, Part::maintenance);
  CHECK(begins_drained(api));
  set(0, cart, Part::host_maintenance, unset);
  CHECK(is_drained(api));
  set(0, by_admin(cart), Part::host_maintenance, unset);
  CHECK_FALSE(is_drained(api));
}

TEST_CASE_METHOD(TwoTeams, "an administrator's maintenance goes on when the only team on the host ends its share") {
  cart.address = GENERATE("10.0.1.1", "10.0.3.3");
  const bool is_unseen = GENERATE(false, true), has_left = GENERATE(false, true);
  add(0, cart);
  run_for(1s);
  if (is_unseen) cut_off(2);
  set(0, by_admin(cart), Part::host_maintenance);
  if (has_left) remove(0, cart);
  run_for(1s);
  set(2, cart, Part::host_maintenance, unset);
  healed(cart);
  CHECK_FALSE(begins_drained(cart));
  SECTION("also after a restart of all nodes") {
    for (const std::size_t node : site.cluster().members()) site.kill(node);
    for (const std::size_t node : site.cluster().members()) site.start(node);
    run_for(5s);
    CHECK(begins_drained(api));
  }
  SECTION("until the administrator ends it") {
    set(1, by_admin(cart), Part::host_maintenance, unset);
    CHECK_FALSE(begins_drained(api));
    CHECK(site.cluster().node(0).orphaned_overrides().empty());
  }
}

TEST_CASE_METHOD(TwoTeams, "a team cannot begin the maintenance of a host on which another has instances") {
  add(0, cart);
  add(0, api);
  CHECK(send(0, setting_of(cart, Part::host_maintenance, 1)).status == 403);
  CHECK_FALSE(is_drained(cart));
}

TEST_CASE_METHOD(TwoTeams, "metadata does not keep another team from its maintenance") {
  add(0, api);
  Client other_host(site, "10.0.1.2");
  other_host.send(lookalike_of(cart), [](const Reply& reply) { CHECK(reply.ok()); });
  run_for(1s);
  set(0, api, Part::host_maintenance);
  CHECK(is_drained(api));
}

TEST_CASE_METHOD(TwoTeams, "metadata and a reason drain no other team") {
  REQUIRE(send(0, lookalike_of(cart)).ok());
  REQUIRE(send(0, drain_like_maintenance(cart)).ok());
  CHECK_FALSE(begins_drained(api));
  CHECK_FALSE(begins_drained(search));
}

TEST_CASE_METHOD(TwoTeams, "an instance does not take an administrator's maintenance to another host") {
  cart.address = GENERATE("10.0.1.1", "10.0.1.2");
  add(0, cart);
  set(0, by_admin(cart), Part::host_maintenance);
  api.host = api.address = cart.host = "10.0.1.2";
  REQUIRE(send(0, lookalike_of(cart)).ok());
  Client other_host(site, api.host);
  other_host.send(registration_of(api, 0), [](const Reply& reply) { CHECK(reply.ok()); });
  CHECK_FALSE(is_drained(api));
}

TEST_CASE_METHOD(TwoTeams, "a team's end of a maintenance reaches services that only the other side knew") {
  add(0, cart);
  set(0, cart, Part::host_maintenance);
  cut_off(2);
  add(2, search);
  set(0, cart, Part::host_maintenance, unset);
  CHECK_FALSE(is_drained(search));
}

TEST_CASE_METHOD(TwoTeams, "a team's deregistration of an unknown id removes only its own instance when that arrives") {
  cut_off(2);
  add(0, cart);
  Instance asked = cart;
  asked.team = GENERATE("shop", "pay");
  remove(2, asked);
  CHECK(healed(cart).starts_with("DOWN") == (asked.team == "pay"));
}

TEST_CASE_METHOD(TwoTeams, "an external service gets no drain or weight from another team's instance with its id") {
  cart.name = api.name;
  cart.host = "node db";
  cart.address = "10.0.3.3";
  REQUIRE(send(0, lookalike_of(cart)).ok());
  set(0, cart, GENERATE(Part::drain, Part::drain_of_deploy, Part::weight), 0);
  REQUIRE(send(0, {Port::consul,
                   "PUT",
                   "/v1/catalog/register",
                   R"({"Node":"db","Address":"10.0.1.1","Service":{"Service":"pay-api","ID":"api","Port":80}})",
                   {},
                   GENERATE("admin", "pay")})
              .ok());
  CHECK(healed(api) == "UP 100");
}

TEST_CASE_METHOD(TwoTeams, "no pattern covers the services in which the nodes keep their notes") {
  Instance note{.proof = Proof::check,
                .service = GENERATE("muster-consul-deregistrations", "muster-retirements"),
                .team = "shop"};
  CHECK(send(0, registration_of(note, 0)).status == 403);
  CHECK(send(0, deregistration_of(note, 0)).status == 403);
  note.service = "muster-sync";
  add(0, note);
}

}  // namespace muster::sim::healing
