// Goal: a plan follows the rules of copying. Method: the test tells a mirror what both sides hold, and reads its plans.
#include <catch2/catch.hpp>

#include "client/sync/compare/reading.hpp"
#include "client/sync/tests/world.hpp"

namespace muster::sync::test {
namespace {

using Texts = std::vector<std::string>;
const std::string copy_1 = "muster-sync.test.10.0.0.1:80";

struct Compared : Process {
  void other(const std::string& key, const std::optional<std::string>& value) { mirror.other_changed(key, value, {}); }
  void muster(const Item& item) { mirror.muster_changed("shop", item.entry.id, item, false, {}); }
  void import_all() {
    for (const Step& step : mirror.plan(Side::muster, "shop").steps) muster(registered(step.write));
  }
  std::string advice(Side side) {
    std::string all;
    for (const std::string& text : mirror.plan(side, "shop").advice) all += text;
    return all;
  }
  /// Such as "+KEY": + creates, ~ replaces, - removes, and & adds to a list.
  Texts steps(Side side, const std::string& service = "shop") {
    Texts all;
    for (const Step& step : mirror.plan(side, service).steps)
      all.push_back("+~-&"[static_cast<int>(step.write.kind)] + step.write.key);
    return all;
  }
};

}  // namespace

TEST_CASE_METHOD(Compared, "an import follows its original, and is not exported") {
  other("/Shop/1", "10.0.0.1:80");
  CHECK(steps(Side::muster) == Texts{"+" + copy_1});
  import_all();
  CHECK(steps(Side::muster).empty());
  CHECK(steps(Side::other).empty());
  other("/Shop/1", "10.0.0.1:80 down");
  CHECK(steps(Side::muster) == Texts{"~" + copy_1});
  other("/Shop/1", std::nullopt);
  CHECK(steps(Side::muster) == Texts{"-" + copy_1});
  CHECK(mirror.plan(Side::muster, "shop").kept.empty());
}

TEST_CASE_METHOD(Compared, "an import with another lease is registered again, but only once") {
  other("/shop/1", "10.0.0.1:80");
  import_all();
  link.lease_s.muster = GENERATE(10U, 900U);
  const auto send = [this] {
    mirror.set_source(Side::muster, Source::unreachable);  // so that all is compared, and at once
    mirror.set_source(Side::muster, Source::complete);
    return mirror.pace(Side::muster, "shop", mirror.plan(Side::muster, "shop").steps, {});
  };
  const std::vector<Step> sent = send();
  REQUIRE(sent.size() == 1);
  CHECK(registered(sent[0].write).lease_s == link.lease_s.muster);
  mirror.untried(Side::muster, "shop", copy_1);
  CHECK(send().size() == 1);
  CHECK(send().empty());  // although muster still shows the old lease
}

TEST_CASE_METHOD(Compared, "an export that would land in another service is skipped") {
  mirror.set_scope("public@@web@@", {});
  const std::string service = "public@@web@@shop-x@@pay";
  mirror.muster_changed(service, "1", in_muster(service, "10.0.0.1:80"), false, {});
  CHECK(steps(Side::other, service).empty());
  CHECK(mirror.skipped(Side::muster) == 1);
}

TEST_CASE_METHOD(Compared, "originals that a node may have lost keep their copies for one lease") {
  const auto at = [](int seconds) { return Time() + std::chrono::seconds(seconds); };
  const auto original = [](const std::string& address) {
    Item item = in_muster("shop", address);
    item.lease_s = 90;
    return item;
  };
  const auto pass_time = [&](int seconds) {
    while (mirror.next_service(at(seconds))) {
    }
  };
  for (const char* address : {"10.0.0.1:80", "10.0.0.2:80", "10.0.0.3:80"}) muster(original(address));
  for (const Step& step : mirror.plan(Side::other, "shop").steps) other(step.write.key, step.write.value);
  mirror.muster_has_only({}, at(10));
  mirror.muster_listed("shop", {{"10.0.0.2:80", original("10.0.0.2:80")}});
  pass_time(99);
  CHECK(steps(Side::other).empty());
  CHECK(mirror.next_time() == at(100));

  SECTION("a cancel takes effect at once") {
    mirror.muster_changed("shop", "10.0.0.1:80", std::nullopt, true, at(99));
    CHECK(steps(Side::other) == Texts{"-/shop/" + copy_1});
  }
  SECTION("those that have not registered again end") {
    muster(original("10.0.0.3:80"));
    pass_time(100);
    CHECK(steps(Side::other) == Texts{"-/shop/" + copy_1});
  }
  SECTION("after an outage and another loss, the time begins anew") {
    mirror.set_source(Side::muster, Source::unreachable);
    pass_time(200);
    mirror.muster_has_only({}, at(200));
    mirror.set_source(Side::muster, Source::complete);
    pass_time(289);
    CHECK(steps(Side::other).empty());
    pass_time(290);
    CHECK(steps(Side::other).size() == 3);
  }
}

TEST_CASE_METHOD(Compared, "while a side is in doubt, only copies whose originals it has shown are removed") {
  const Time end = Time() + std::chrono::seconds(90);
  const auto key = [](int host) { return "/shop/muster-sync.test.10.0.0." + std::to_string(host) + ":80"; };
  mirror.doubt(Side::muster, end);
  for (const int host : {1, 2, 3, 4}) other(key(host), "10.0.0." + std::to_string(host) + ":80");
  muster(in_muster("shop", "10.0.0.2:80", false));
  muster(in_muster("shop", "10.0.0.3:80"));
  mirror.muster_changed("shop", "10.0.0.3:80", std::nullopt, true, {});
  mirror.ended(Side::muster, "shop", "10.0.0.4:80");
  while (mirror.next_service({})) continue;
  CHECK(steps(Side::other) == Texts{"-" + key(2), "-" + key(3), "-" + key(4)});
  CHECK(mirror.next_time() == end);
  for (const int host : {1, 2, 3, 4}) other(key(host), std::nullopt);
  CHECK(steps(Side::other) == Texts{"+" + key(1)});
  other(key(1), "10.0.0.1:80");
  while (mirror.next_service(end)) continue;
  CHECK(steps(Side::other) == Texts{"-" + key(1)});
}

TEST_CASE_METHOD(Compared, "the imports of a service that may not be read stay until the limit") {
  other("/shop/1", "10.0.0.1:80");
  import_all();
  mirror.other_hidden({GENERATE(as<std::string>(), "/shop", "/shop/1")}, "no permission", {});
  mirror.other_listed({});
  CHECK(mirror.plan(Side::muster, "shop").kept == Texts{copy_1});
  CHECK(mirror.hidden_service_key().starts_with("/shop"));
  CHECK(mirror.skipped(Side::other) == 1);
  SECTION("it becomes readable, and is empty") {
    mirror.other_hidden({}, "", {});
    CHECK(steps(Side::muster) == Texts{"-" + copy_1});
  }
  SECTION("the limit passes") {
    const std::chrono::seconds limit(5);
    CHECK(mirror.give_up_hidden(limit, {}) == Time() + limit);
    CHECK(steps(Side::muster).empty());
    CHECK(mirror.give_up_hidden(limit, Time() + limit) == Time::max());
    CHECK(steps(Side::muster) == Texts{"~" + copy_1});
  }
}

TEST_CASE_METHOD(Compared, "an original that becomes unreadable keeps its copy until its key goes") {
  other("/shop/1", "10.0.0.1:80");
  import_all();
  other("/shop/1", "?");
  CHECK(steps(Side::muster).empty());
  other("/shop/1", std::nullopt);
  CHECK(steps(Side::muster) == Texts{"-" + copy_1});
}

TEST_CASE_METHOD(Compared, "a process that never saw an unreadable original leaves its copy to the lease") {
  other("/shop/1", "10.0.0.1:80");
  import_all();
  mirror.other_listed({{"/shop/2", "?"}}, /*data_lost=*/true);  // so the end of /shop/1 was not seen
  CHECK(steps(Side::muster).empty());
  CHECK(mirror.plan(Side::muster, "shop").kept.empty());
  other("/shop/2", std::nullopt);
  CHECK(steps(Side::muster) == Texts{"-" + copy_1});
}

TEST_CASE_METHOD(Compared, "a note follows the originals, also back to the form that it had at the start") {
  link.notes = "/notes";
  other("/notes/shop", "Shop\n");
  for (const std::string name : {"SHOP", "Shop"}) {
    other("/" + name + "/1", "10.0.0.1:80");
    steps(Side::other);
    CHECK(mirror.forms().take_new_notes() == std::vector<Record>{{"/notes/shop", name + "\n"}});
    other("/" + name + "/1", std::nullopt);
  }
}

TEST_CASE_METHOD(Compared, "a spelling is learned from the last originals, or else from another registration") {
  muster(in_muster("shop", "10.0.0.1:80"));
  muster(in_muster("SHOP", "10.0.0.2:80", false));
  CHECK(steps(Side::other) == Texts{"+/SHOP/" + copy_1});
  other("/Shop/1", "10.0.0.3:80");
  CHECK(steps(Side::other) == Texts{"+/Shop/" + copy_1});
  other("/Shop/1", std::nullopt);
  CHECK(steps(Side::other) == Texts{"+/Shop/" + copy_1});
}

TEST_CASE_METHOD(Compared, "only instances that are up are exported, and an original at the same address wins") {
  muster(in_muster("shop", "10.0.0.1:80"));
  muster(in_muster("shop", "10.0.0.2:80", false));
  CHECK(steps(Side::other) == Texts{"+/shop/" + copy_1});
  other("/shop/" + copy_1, "10.0.0.1:80");
  CHECK(steps(Side::other).empty());
  other("/shop/1", "10.0.0.1:80 down");
  CHECK(steps(Side::other) == Texts{"-/shop/" + copy_1});
  CHECK(steps(Side::muster).empty());
}

TEST_CASE_METHOD(Compared, "copies of another link are neither copied nor removed") {
  other("/shop/muster-sync.test-2.10.0.0.1:80", "10.0.0.1:80");
  CHECK(steps(Side::muster).empty());
  mirror.set_source(Side::muster, Source::ignored);
  CHECK(steps(Side::other).empty());
}

TEST_CASE_METHOD(Compared, "copies stay while their source is unreachable, and lost ones come back") {
  other("/shop/" + copy_1, "10.0.0.1:80");
  mirror.set_source(Side::muster, Source::unreachable);
  CHECK(steps(Side::other).empty());
  mirror.other_listed({});
  CHECK(steps(Side::other) == Texts{"+/shop/" + copy_1});
  other("/shop/" + copy_1, "10.0.0.1:80");

  mirror.set_source(Side::muster, Source::given_up);
  CHECK(steps(Side::other) == Texts{"-/shop/" + copy_1});
  other("/shop/" + copy_1, std::nullopt);
  other("/shop/" + copy_1, "10.0.0.1:80");  // by a process that still reaches muster
  CHECK(steps(Side::other).empty());
}

TEST_CASE_METHOD(Compared, "an export is spelled as the operator says, or else as the originals there") {
  muster(in_muster("shop", "10.0.0.1:80"));
  other("/Shop/1", "10.0.0.2:80");
  CHECK(steps(Side::other) == Texts{"+/Shop/" + copy_1});
  other("/Shop/" + copy_1, "10.0.0.1:80");
  other("/Shop/1", std::nullopt);
  CHECK(steps(Side::other).empty());
  link.spellings["shop"] = "SHOP";
  CHECK(steps(Side::other) == Texts{"+/SHOP/" + copy_1, "-/Shop/" + copy_1});
}

TEST_CASE_METHOD(Compared, "a host name is imported with its address, and outlasts a failure of DNS") {
  other("/shop/1", "shop.example:80");
  CHECK(mirror.take_new_hosts() == Texts{"shop.example"});
  CHECK(steps(Side::muster).empty());
  mirror.resolved("shop.example", "");
  CHECK(steps(Side::muster).empty());
  CHECK(warnings == Texts{"skipped /shop/1: the host shop.example has no address"});
  mirror.resolved("shop.example", "10.0.0.1");
  import_all();
  mirror.resolved("shop.example", "");
  CHECK(steps(Side::muster).empty());
  mirror.resolved("shop.example", "10.0.0.2");
  CHECK(steps(Side::muster) == Texts{"~muster-sync.test.shop.example:80"});
  muster(in_muster("shop", "10.0.0.2:80"));
  CHECK(steps(Side::muster) == Texts{"-muster-sync.test.shop.example:80"});
}

TEST_CASE_METHOD(Compared, "an unreadable entry is reported once, and repaired only if it is a copy") {
  muster(in_muster("shop", "10.0.0.1:80"));
  other("/shop/" + copy_1, "10.0.0.1:80");
  mirror.other_listed({{"/shop/" + copy_1, "?"}, {"/shop/1", "?"}, {"/\xff/1", "10.0.0.2:80"}});
  other("/shop/1", "??");
  CHECK(warnings.size() == 3);
  CHECK(warnings[0] == "skipped /shop/1: no address");
  CHECK(mirror.skipped(Side::other) == 3);
  CHECK(steps(Side::other) == Texts{"~/shop/" + copy_1});
  mirror.other_listed({});
  CHECK(mirror.skipped(Side::other) == 0);
}

TEST_CASE_METHOD(Compared, "a shared list gets each member that it lacks") {
  mirror.muster_listed("listed", {{"a", in_muster("listed", "10.0.0.1:80")}, {"b", in_muster("listed", "b:80")}});
  other("/listed/muster-sync.test.b:80", "b:80");
  other("/listed/" + copy_1, "10.0.0.1:80");
  other("/list", "ab, 10.0.0.1 ,");
  CHECK(steps(Side::other, "listed") == Texts{"&/list"});
  while (mirror.next_service({})) continue;
  other("/list", "ab, 10.0.0.1 ,b");
  CHECK(mirror.next_service({}) == "listed");
  CHECK(steps(Side::other, "listed").empty());
}

TEST_CASE_METHOD(Compared, "a change leads to a comparison of its own service only") {
  for (int i = 0; i < 100; ++i) other("/s" + std::to_string(i) + "/1", "10.0.0.1:80");
  while (mirror.next_service({})) continue;
  other("/S7/2", "10.0.0.2:80");
  CHECK(mirror.next_service({}) == "s7");
  CHECK_FALSE(mirror.next_service({}));
}

TEST_CASE_METHOD(Compared, "a spelling that only the other registry knows is pointed out once") {
  const bool moving = GENERATE(false, true);
  if (moving) muster(in_muster("shop", "10.0.0.1:80"));
  other("/Shop/1", "10.0.0.2:80");
  SECTION("without --spell") {
    CHECK(advice(Side::other).ends_with("add --spell Shop"));
    CHECK(advice(Side::other).empty());
    CHECK(mirror.plan(Side::muster, "shop").steps.at(0).spelled == "Shop");
  }
  SECTION("with it") {
    link.spellings["shop"] = "Shop";
    CHECK(advice(Side::other).empty());
  }
}

TEST_CASE_METHOD(Compared, "another link with the same instances is named, and any other link in a removal") {
  other("/shop/muster-sync.old.10.0.0.1:80", "10.0.0.1:80");
  CHECK(advice(Side::other).empty());
  muster(in_muster("shop", "10.0.0.1:80"));
  CHECK(advice(Side::other).ends_with("only if that link reads the same source at another URL, add --link old"));
  mirror.set_source(Side::muster, Source::ignored);
  CHECK(advice(Side::other).ends_with("to remove them, add --link old"));
}

TEST_CASE_METHOD(Compared, "a dead original gives way to a live one, and a drained one does not") {
  Item original = in_muster("shop", "10.0.0.1:80", false);
  muster(original);
  other("/shop/1", "10.0.0.1:80");
  CHECK(steps(Side::muster).empty());
  original.dead = true;
  muster(original);
  CHECK(steps(Side::muster) == Texts{"+" + copy_1});
  other("/shop/1", "10.0.0.1:80 down");
  CHECK(steps(Side::muster).empty());
}

TEST_CASE_METHOD(Compared, "an instance of weight 0 is exported only while no other one has weight") {
  Item idle = in_muster("shop", "10.0.0.1:80");
  idle.entry.metadata["weight"] = GENERATE("0", "0.0");
  muster(idle);
  CHECK(steps(Side::other) == Texts{"+/shop/" + copy_1});
  other("/shop/1", "10.0.0.2:80");
  CHECK(steps(Side::other).empty());
  other("/shop/1", std::nullopt);
  muster(in_muster("shop", "10.0.0.3:80"));
  CHECK(steps(Side::other) == Texts{"+/shop/muster-sync.test.10.0.0.3:80"});
}

TEST_CASE_METHOD(Compared, "a TLS port that the layout cannot mark is pointed out") {
  Item secure = in_muster("shop", "10.0.0.1:443");
  secure.entry.secure = true;
  muster(secure);
  CHECK(advice(Side::other).starts_with("shop has instances with only a TLS port"));
}

TEST_CASE_METHOD(Compared, "unreadable entries of other services are not reported") {
  link.patterns = {"shop"};
  mirror.other_listed({{"/mail/shop", "?"}, {"/Shop/1", "?"}});
  CHECK(warnings == Texts{"skipped /Shop/1: no address"});
  CHECK(mirror.skipped(Side::other) == 1);
}

TEST_CASE_METHOD(Compared, "a step that was not sent is due again at once") {
  other("/shop/1", "10.0.0.1:80");
  const auto due = [&] {
    return mirror.pace(Side::muster, "shop", mirror.plan(Side::muster, "shop").steps, {}).size();
  };
  CHECK(due() == 1);
  CHECK(due() == 0);
  mirror.untried(Side::muster, "shop", copy_1);
  CHECK(due() == 1);
}

TEST_CASE("a star in a pattern stands for any text") {
  const Link link{.patterns = {"shop-*", "a*b*b", "mail"}};
  for (const char* name : {"shop-", "shop-eu", "abb", "axbxb", "mail"}) CHECK(covers(link, name));
  for (const char* name : {"shop", "ab", "mails", "gmail"}) CHECK_FALSE(covers(link, name));
}

}  // namespace muster::sync::test
