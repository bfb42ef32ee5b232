#include "proto/model/check.hpp"

#include <catch2/catch.hpp>
#include <initializer_list>

#include "proto/model/payload.hpp"

// Goal: a check goes only where `checks.allow` says, and a new address changes nothing else of an instance.
// Method: tables of addresses and networks; and payloads that are compared with freshly packed ones.
namespace muster::model {
namespace {

bool is_allowed(std::string_view address, std::initializer_list<std::string_view> allow) {
  std::vector<IpNetwork> networks;
  for (const std::string_view each : allow) networks.push_back(parse_ip_network(each).value());
  return may_check(parse_ip_address(address).value(), networks);
}

}  // namespace

TEST_CASE("a check may go only to the listed networks") {
  CHECK(!is_allowed("10.0.0.1", {}));
  CHECK(is_allowed("10.0.0.0", {"192.0.2.0/24", "10.0.0.0/23"}));
  CHECK(is_allowed("10.0.1.255", {"10.0.0.0/23"}));
  CHECK(!is_allowed("10.0.2.0", {"10.0.0.0/23"}));
  CHECK(is_allowed("::ffff:10.0.0.1", {"10.0.0.1"}));
  CHECK(is_allowed("2001:db8::1", {"2001:db8::/32"}));
  CHECK(!is_allowed("2001:db9::1", {"2001:db8::/32"}));
}

TEST_CASE("a network of one IP version allows no check in the other") {
  CHECK(is_allowed("10.0.0.1", {"0.0.0.0/0"}));
  CHECK(is_allowed("2001:db8::1", {"::/0"}));
  CHECK(!is_allowed("2001:db8::1", {"0.0.0.0/0"}));
  CHECK(!is_allowed("10.0.0.1", {"::/0"}));
  CHECK(!is_allowed("::ffff:10.0.0.1", {"::/64"}));
}

TEST_CASE("loopback and link-local addresses need an entry within their own range") {
  const auto [address, own, wider] = GENERATE(table<std::string_view, std::string_view, std::string_view>({
      {"127.0.0.1", "127.0.0.0/8", "126.0.0.0/7"},
      {"127.9.9.9", "127.9.9.9", "127.0.0.1"},
      {"::ffff:127.0.0.1", "127.0.0.0/24", "::ffff:0:0/96"},
      {"169.254.1.1", "169.254.0.0/16", "169.254.0.0/15"},
      {"::1", "::1", "::/127"},
      {"fe80::1", "fe80::/10", "fe00::/8"},
  }));
  CAPTURE(address);
  CHECK(is_allowed(address, {own}));
  CHECK(!is_allowed(address, {wider, "0.0.0.0/0", "::/0"}));
}

TEST_CASE("no entry allows a check of an address that is not one host") {
  for (const char* address :
       {"0.0.0.0", "0.1.2.3", "::", "::ffff:0.0.0.0", "224.0.0.1", "255.255.255.255", "ff02::1"}) {
    CAPTURE(address);
    CHECK(!is_allowed(address, {address, "0.0.0.0/0", "::/0"}));
  }
}

TEST_CASE("a payload with another address equals one that was packed with it") {
  const std::vector<std::string> addresses{"", "10.0.0.1", "2001:db8::1234:5678", std::string(200, 'a')};
  Instance instance;
  if (GENERATE(false, true)) {
    instance.host_name = "10.0.0.1";
    instance.zone = instance.vip_address = "db";
    instance.metadata = {{"address", "10.0.0.1"}};
    instance.checks = {{.kind = CheckKind::tcp, .resolve = true}};
  }
  for (const std::string& before : addresses) {
    for (const std::string& after : addresses) {
      CAPTURE(before, after);
      instance.address = before;
      const Payload moved = with_address(*pack(instance), after);
      instance.address = after;
      CHECK(*moved == *pack(instance));
    }
  }
}

TEST_CASE("what a later release has added to a payload survives a change of its checks or its address") {
  const std::string later_checks = "udp 10 2 53 0  id=dns payload=x\nttl 10 2 0 0  id=app jitter=3";
  const std::string later_field = "\x7f\x04rack";
  Instance instance;
  instance.address = "10.0.0.1";
  instance.checks = read_stored_checks(later_checks);
  const std::string bytes = std::string(*pack(instance)) + later_field;

  std::vector<Check> checks = checks_in(bytes);
  REQUIRE(checks.size() == 2);
  CHECK(checks[0].kind == CheckKind::unknown);
  CHECK(checks[0].id == "dns");
  CHECK(*with_checks(bytes, checks) == bytes);
  CHECK(*with_unknown_fields(*pack(instance), bytes) == bytes);
  checks[1].state = CheckState::warning;
  const Payload changed = with_address(*with_checks(bytes, checks), "10.0.0.2");
  CHECK((*changed).ends_with("udp 10 2 53 0  id=dns payload=x\nttl 10 2 0 0  id=app state=1 jitter=3" + later_field));
  PayloadView view;
  CHECK(!unpack(bytes.substr(0, bytes.size() - 1), view));
}

}  // namespace muster::model
