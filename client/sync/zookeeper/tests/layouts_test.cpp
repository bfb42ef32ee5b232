// Goal: the layouts read what Spring and Dubbo write, and find their own copies again. Method: keys and values only.
#include "client/sync/zookeeper/layouts.hpp"

#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "client/sync/zookeeper/record_shape.hpp"

namespace muster::sync::zookeeper {
namespace {

constexpr const char* provider_key =
    "/dubbo/a.Greeter/providers/dubbo%3A%2F%2Fme%3Asecret%4010.0.0.5%3A20880%2Fa.Greeter%3Fapplication%3DShop"
    "%26group%3Dx%2Fy%26interface%3Da.Greeter%26methods%3Da%2Cb%26note%3Done+two%26version%3D1.0";
constexpr const char* dubbo_application = R"({"address":"10.0.0.5","port":20880,"payload":{"@class":
  "org.apache.dubbo.registry.zookeeper.ZookeeperInstance","metadata":{"dubbo.metadata.revision":"7"}}})";

std::optional<Entry> read_from(const Layout& layout, const std::string& key, const std::string& value) {
  auto found = layout.read(key, value);
  REQUIRE(found);
  return *found;
}

std::vector<Record> records_of(const Layout& layout, Entry entry) {
  entry.id = copy_id("test", entry);
  entry.metadata[origin_key] = "test";
  auto records = layout.write(entry);
  REQUIRE(records);
  return *records;
}

TEST_CASE("curator reads the secure port, the status and the metadata") {
  const auto layout = *make_curator("");
  const auto entry = read_from(*layout, "/services/Shop/1", R"({"address":"::1","port":80,"sslPort":443,
    "payload":{"metadata":{"instance_status":"OUT_OF_SERVICE","a":"b","n":1,"none":null}}})");
  CHECK(entry == Entry{"Shop", "1", "::1", 443, true, false, {{"a", "b"}, {"n", "1"}}, ""});
  CHECK(read_from(*layout, "/services/Shop/1", R"({"address":"h","port":80,"payload":null})").value().up);
  CHECK(!read_from(*layout, "/services/Shop/1", R"({"address":"h","port":80,"enabled":false})").value().up);
  CHECK(!read_from(*layout, "/services/Shop", ""));
  CHECK(!read_from(*layout, "/services2/Shop", ""));
}

TEST_CASE("curator points out a path that is that of one service") {
  const auto found = (*make_curator("/services/Shop"))->read("/services/Shop/1", R"({"address":"h","port":80})");
  REQUIRE_FALSE(found);
  CHECK(found.error().problem == above_services);
  CHECK(found.error().message.ends_with("end the URL with /services"));
}

TEST_CASE("curator refuses values without a usable address") {
  const auto layout = *make_curator("");
  for (const char* value : {"", "[]", "{", R"({"port":80})", R"({"address":"h"})", R"({"address":"","port":80})",
                            R"({"address":"h","port":65536})", R"({"address":"h","port":-1})",
                            R"({"address":"h/x","port":80})", R"({"address":"h","port":"80"})"}) {
    CAPTURE(value);
    CHECK(!layout->read("/services/Shop/1", value));
  }
}

TEST_CASE("curator finds its copy again") {
  const auto layout = *make_curator("/a/b");
  const auto records = records_of(*layout, {.service = "订单", .host = "::1", .port = 443, .secure = true});
  REQUIRE(records.size() == 1);
  CHECK(records[0].key == "/a/b/订单/muster-sync.test.::1:443");
  CHECK(read_from(*layout, records[0].key, records[0].value) ==
        Entry{"订单", "muster-sync.test.::1:443", "::1", 443, true, true, {{origin_key, "test"}}, ""});
}

TEST_CASE("curator gives a copy the ports and the URI that the callers of its neighbours use") {
  const auto layout = *make_curator("");
  const auto beside = [&](const std::string& fields, Entry copy) {
    copy.service = "a";
    copy.shape = layout->shape("/services/a/1", R"({"address":"old","port":80,)" + fields + "}");
    const auto node = nlohmann::json::parse(records_of(*layout, copy).at(0).value);
    return node["sslPort"].dump() + " " + uri_of_node(node);
  };
  const auto with_uri = [](const std::string& uri) { return R"("uriSpec":)" + uri_spec_of(uri).dump(); };
  const Entry plain{.host = "new", .port = 81};
  const Entry both{.host = "new", .port = 81, .tls_port = 444};
  CHECK(beside(R"("uriSpec":null)", both) == "null ");
  CHECK(beside(R"("sslPort":443)", both) == "444 {scheme}://{address}:{ssl-port}");
  CHECK(beside(with_uri("grpc://old:80/old:80"), plain) == "null grpc://{address}:{port}/old:80");
  CHECK(beside(with_uri("{scheme}://{address}:{ssl-port}/v2"), plain) == "null {scheme}://{address}:{port}/v2");
  CHECK(beside(with_uri("http://{address}:{port}"), {.host = "new", .port = 444, .secure = true}) == "444 ");
  for (const std::string place : {"old.example:80", "{address}", "[{address}]:{port}", "{address}:9090"})
    CHECK(beside(with_uri("http://" + place + "/v2"), plain) == "null http://{address}:{port}/v2");
  Entry named{.service = "a", .host = "10.0.0.1", .port = 444, .secure = true, .tls_name = "new.example"};
  CHECK(nlohmann::json::parse(records_of(*layout, named).at(0).value)["address"] == "new.example");
  for (const std::string host : {"10.0.0.2", "old.example"}) {
    named.shape = layout->shape("/services/a/1", R"({"sslPort":443,"address":")" + host + "\"}");
    const Record copy = records_of(*layout, named).at(0);
    CHECK(read_from(*layout, copy.key, copy.value).value().host == (host[0] == 'o' ? "new.example" : "10.0.0.1"));
  }
  const std::string https = R"({"address":"h","port":443,)" + with_uri("https://{address}:{port}") + "}";
  CHECK(read_from(*layout, "/services/a/1", https).value().secure);
}

TEST_CASE("curator writes no payload if one neighbour has none, and dubbo then writes nothing") {
  const auto layout = *make_curator("");
  const std::string bare = R"({"address":"h","port":80,"payload":null})";
  Entry copy{.service = "a", .host = "h", .port = 81};
  const Record usual = records_of(*layout, copy).at(0);
  CHECK(layout->shape(usual.key, usual.value).empty());
  copy.shape = layout->common_shape({"", layout->shape("/services/a/1", bare)});
  CHECK(nlohmann::json::parse(records_of(*layout, copy).at(0).value)["payload"].is_null());
  CHECK((*make_dubbo(""))->obstacle("/services/a/1", bare));
}

TEST_CASE("dubbo falls back on the default version and group of a provider") {
  const auto layout = *make_dubbo("");
  const std::string key = "/dubbo/a/providers/dubbo%3A%2F%2Fh%3A1%2Fa%3Fdefault.group%3Deu%26default.version%3D1";
  CHECK(read_from(*layout, key, "").value().service == "providers:a:1:eu");
  CHECK(read_from(*layout, key + "%26version%3D2", "").value().service == "providers:a:2:eu");
  CHECK(layout->services_at(key) == std::vector<std::string>{"providers:a:*"});
}

TEST_CASE("the short names of an old Dubbo are exported, and imported by its own layout") {
  const auto layout = *make_dubbo("");
  const auto old = *make_old_dubbo("");
  Entry provider{.service = "providers:a:1", .host = "h", .port = 1};
  provider.metadata = {{"protocol", "dubbo"}, {"path", "a"}, {"default.version", "1"}};
  for (const auto* writer : {layout.get(), old.get()}) {
    const Record copy = records_of(*writer, provider).at(0);
    CHECK(copy.key.starts_with("/dubbo/a/providers/dubbo%3A"));
    CHECK(read_from(*writer, copy.key, copy.value).value().service == provider.service);
  }
  provider.metadata["release"] = "3.2.0";  // which has the long name too
  CHECK(records_of(*layout, provider).empty());
  CHECK(read_from(*old, "/dubbo/a/providers/dubbo%3A%2F%2Fh%3A1%2Fa%3Fgroup%3Deu", "")->service == "providers:a:eu");
  CHECK(old->services_at("/dubbo/a") == std::vector<std::string>{"providers:a:*", "providers:a"});
  CHECK((*make_old_dubbo("/prod"))->nacos_group().empty());
}

TEST_CASE("names that ZooKeeper does not allow are refused") {
  for (const char* name : {"a/b", ".", "..", "a\tb", "😀", "\xff"}) {
    CAPTURE(name);
    CHECK(!(*make_curator(""))->write({.service = name, .id = "1", .host = "h", .port = 80}));
  }
  CHECK(!make_curator("/a//b"));
  CHECK(!make_dubbo("/.."));
}

TEST_CASE("dubbo gives a provider the form that it has in Nacos, and writes it back with its mapping") {
  const auto layout = *make_dubbo("");
  auto entry = read_from(*layout, provider_key, "").value();
  CHECK(entry.service == "providers:a.Greeter:1.0:x%2Fy");
  CHECK(address_of(entry) == "10.0.0.5:20880");
  CHECK(entry.metadata.at("protocol") == "dubbo");
  CHECK(entry.metadata.at("path") == "a.Greeter");
  CHECK(entry.metadata.at("note") == "one two");

  auto expected = entry;
  expected.metadata[origin_key] = "test";
  entry.metadata["text"] = "a&version=2";
  entry.service = "providers:a.greeter:1.0:x%2fy";
  const auto records = records_of(*layout, entry);
  REQUIRE(records.size() == 2);
  CHECK(records[0].key.starts_with("/dubbo/a.Greeter/providers/dubbo%3A%2F%2F10.0.0.5%3A20880%2Fa.Greeter%3F"));
  CHECK(read_from(*layout, records[0].key, records[0].value) == expected);
  CHECK(records[1] == Record{"/dubbo/mapping/a.Greeter", "Shop", true});
  CHECK(layout->follows(records[0].key));
  CHECK(layout->follows(records[1].key));
  CHECK(!read_from(*layout, records[1].key, records[1].value));
}

TEST_CASE("the metadata of a provider adds no parameter to its URL, and hides none") {
  const auto layout = *make_dubbo("");
  const auto provider = read_from(*layout, provider_key, "").value();
  for (const char* key : {"protocol", "path"}) {
    Entry entry = provider;
    entry.metadata["interface"] = "a.Greeter";
    entry.metadata[key] += "?group=pay&";
    CHECK(!layout->write(entry));
  }
  Entry entry = provider;
  entry.metadata.insert({{" group", "pay"}, {"a", "#"}, {"b#", ""}});
  CHECK(records_of(*layout, entry) == records_of(*layout, provider));
}

TEST_CASE("dubbo reports a name that is no URL, and does not follow consumers or configuration") {
  for (const std::string root : {"/dubbo", "/group"}) {
    const auto layout = *make_dubbo(root);
    for (const char* name : {"x", "%", "dubbo%3A%2F%2Fh%2Fa", "dubbo%3A%2F%2Fh%3A1"}) {
      CHECK(!layout->read(root + "/a/providers/" + name, ""));
    }
    for (const char* key : {"/a/consumers", "/config", "/metadata"}) CHECK(!layout->follows(root + key));
    CHECK(!read_from(*layout, root + "/a/providers", ""));
  }
}

TEST_CASE("each layout leaves the instances of the other framework alone") {
  const auto curator = *make_curator("");
  const auto dubbo = *make_dubbo("");
  CHECK(!read_from(*curator, "/services/Shop/10.0.0.5:20880", dubbo_application));
  CHECK(!read_from(*dubbo, "/services/Shop/1", R"({"address":"h","port":80})"));
  const auto application = read_from(*dubbo, "/services/Shop/10.0.0.5:20880", dubbo_application).value();
  CHECK(records_of(*curator, application).empty());
  CHECK(records_of(*curator, read_from(*dubbo, provider_key, "").value()).empty());
  CHECK(records_of(*dubbo, {.service = "Shop", .host = "h", .port = 80}).empty());
  CHECK(records_of(*dubbo, application).at(0).key == "/services/Shop/muster-sync.test.10.0.0.5:20880");
  CHECK(records_of(**make_dubbo("/group"), application).at(0).key == "/group/Shop/muster-sync.test.10.0.0.5:20880");
}

TEST_CASE("a payload of another class is an obstacle, and of two links only Spring's gives way") {
  const auto curator = *make_curator("");
  const auto dubbo = *make_dubbo("");
  const auto spring = records_of(*curator, {.service = "Shop", .host = "h", .port = 80}).at(0);
  const std::string key = "/services/Shop/1";
  for (const auto* layout : {curator.get(), dubbo.get()}) {
    for (const char* value : {R"({"payload":{"@class":"a.Own"}})", R"({"payload":"text"})", R"({"payload":{}})"})
      CHECK(layout->obstacle(key, value).value().service == "Shop");
    for (const char* value : {"", "{", "[]", "{}", R"({"payload":null})"}) CHECK(!layout->obstacle(key, value));
  }
  CHECK(curator->obstacle(key, dubbo_application));
  CHECK(!curator->obstacle(key, spring.value));
  CHECK(dubbo->obstacle(key, spring.value));
  CHECK(!dubbo->obstacle(key, dubbo_application));
  CHECK(curator->obstacle(spring.key, dubbo_application));
  CHECK(!dubbo->obstacle(spring.key, spring.value));
}

}  // namespace
}  // namespace muster::sync::zookeeper
