// Goal: the zone `consul` has the names that Consul's users rely on, and hides what `dns.services` hides.
// Method: queries go to the API over a real core, and ldns reads the responses.
#include "proto/model/service_alias.hpp"
#include "tests/unit/api/dns/fixture.hpp"

namespace muster::test {
namespace {

struct ConsulZone : DnsNode {
  ConsulZone() {
    settings.datacenter = "dc1";
    settings.consul_address = model::parse_ip_address("10.0.0.100");
    settings.consul_port = 8500;
    api.reconfigure(settings);
  }

  void show_only(const std::string& pattern) {
    settings.services.emplace().add("register:" + pattern);
    api.reconfigure(settings);
  }
};

}  // namespace

TEST_CASE("a tag may have a value") {
  ConsulZone node;
  node.add("web", "10.0.0.1", 80, {{"consul-tags", "env=prod"}});
  node.add("web", "10.0.0.2", 80, {{"consul-tags", "env=test"}});
  CHECK(node.data("env=prod.web.service.consul", Type::srv) == Texts{"1 25600 80 0a000001.addr.consul."});
}

TEST_CASE("the label service is optional in the names of SRV, and their parents exist") {
  ConsulZone node;
  node.add("web", "10.0.0.1", 80, {{"consul-tags", "blue"}});
  for (const std::string name :
       {"_web._tcp", "_web._blue", "_web._tcp.service", "_web._blue.service", "blue.web.service"})
    for (const char* zone : {".consul", ".dc1.consul", ".dc1.dc.consul"})
      CHECK(node.data(name + zone, Type::srv) == Texts{"1 25600 80 0a000001.addr.consul."});
  for (const std::string name : {"_tcp", "_blue", "_blue.service", "_web._red", "node", "dc", "dc1.dc", "node.dc1"})
    CHECK(node.data(name + ".consul", Type::srv) == Texts{"NODATA"});
  for (const std::string name : {"web", "_other._tcp", "_web._tcp.dc2", "web.service.dc2.dc"})
    CHECK(node.data(name + ".consul", Type::srv) == Texts{"NXDOMAIN"});
}

TEST_CASE("all parents of a tagged name exist if the service has dots") {
  ConsulZone node;
  node.add("a._b.c", "10.0.0.1", 80, {{"consul-tags", "blue"}});
  for (const std::string rest : {"._blue.service.consul", "._blue.consul", "._blue.dc1.consul", "._tcp.consul"}) {
    CHECK(node.data("_a._b.c" + rest, Type::srv) == Texts{"1 25600 80 0a000001.addr.consul."});
    for (const char* parent : {"_b.c", "c"}) CHECK(node.data(parent + rest) == Texts{"NODATA"});
    CHECK(node.data("d" + rest) == Texts{"NXDOMAIN"});
  }
}

TEST_CASE("a tag or a host can be a CNAME, and the tag keeps its SRV records") {
  ConsulZone node;
  node.add("db", "10.0.0.1");
  node.add("db", "db.example.com", 5432, {{"consul-tags", "primary"}, {"consul-node", "managed"}});
  for (const char* name : {"primary.db.service.consul", "managed.node.consul"})
    CHECK(node.data(name) == Texts{"db.example.com."});
  for (const char* name : {"primary.db.service.consul", "_db._primary.service.consul"})
    CHECK(node.data(name, Type::srv) == Texts{"1 25600 5432 db.example.com."});
  CHECK(node.data("db.service.consul", Type::srv).size() == 2);
}

TEST_CASE("the service consul is this node, unless an instance of that name is UP") {
  ConsulZone node;
  CHECK(node.data("consul.service.consul") == Texts{"10.0.0.100"});
  CHECK(node.data("consul.service.consul", Type::aaaa) == Texts{"NODATA"});
  CHECK(node.data("_consul._tcp.service.dc1.consul", Type::srv) == Texts{"1 1 8500 0a000064.addr.consul."});
  node.add("consul", "10.0.0.1");
  CHECK(node.data("consul.service.consul") == Texts{"10.0.0.1"});
  node.drain("consul", "10.0.0.1:80");
  CHECK(node.data("consul.service.consul") == Texts{"10.0.0.100"});
}

TEST_CASE("a host has the names that its instances give it, whatever their status") {
  ConsulZone node;
  node.add_many("many", 600);
  CHECK(node.data("web1.example.node.consul") == Texts{"NXDOMAIN"});
  model::Instance named;
  named.address = "10.0.0.1";
  named.host_name = "Web1.example";
  node.add("web", "1", named);
  node.drain("web", "1");
  node.add("db", "db.example.com", 5432, {{"consul-node", "managed"}});
  for (const char* name : {"web1.example.node.consul", "10.0.0.1.node.dc1.consul"})
    CHECK(node.data(name) == Texts{"10.0.0.1"});
  CHECK(node.data("managed.node.consul") == Texts{"db.example.com."});
  CHECK(node.data("example.node.consul") == Texts{"NODATA"});
  CHECK(node.data("ample.node.consul") == Texts{"NXDOMAIN"});
  node.show_only("db");
  for (const char* name : {"web1.example.node.consul", "example.node.consul"})
    CHECK(node.data(name) == Texts{"NXDOMAIN"});
}

TEST_CASE("an odd name answers under its alias, which the patterns cannot open") {
  ConsulZone node;
  const std::string name = GENERATE(std::string("shop:1.0:"), std::string("shop") + std::string(200, 'x') + ":");
  node.add(name, "10.0.0.1", 80, {{"consul-tags", "blue"}});
  const std::string alias = model::alias_of(name);
  CHECK(node.data("blue." + alias + ".service.consul") == Texts{"10.0.0.1"});
  CHECK(node.data("_" + alias + "._tcp.service.muster", Type::srv) == Texts{"1 25600 80 0a000001.addr.muster."});
  node.show_only("shop*-*");
  CHECK(node.data(alias + ".service.consul") == Texts{"REFUSED"});
  node.add(alias, "10.0.0.2");
  CHECK(node.data(alias + ".service.consul") == Texts{"10.0.0.2"});
}

}  // namespace muster::test
