// Goal: JSON and XML registrations with the same content have the same result. Method: pairs of one field in both
// formats, in the same registration. Either both give the same instance, or both are refused because of the same field.
#include "proto/model/payload.hpp"
#include "tests/unit/proto/read_support.hpp"

using namespace muster;

namespace {

struct Pair {
  std::string json;
  std::string xml;
};

/// Returns a result as text, to compare it. Contains the packed bytes of the instance.
std::string meaning(const eureka::ReadResult& result) {
  if (const auto* error = std::get_if<eureka::ReadError>(&result)) return "refused: " + error->field;
  const auto& read = std::get<eureka::Registration>(result);
  std::string out = read.app + "|" + read.instance_id + "|" + std::string(model::to_string(read.status)) + "|" +
                    std::string(model::to_string(read.overridden));
  for (const auto& number : {read.lease.interval_s, read.lease.duration_s})
    out += "|" + std::to_string(number.value_or(0));
  out += "|" + (read.dirty_ms ? std::to_string(*read.dirty_ms) : "none");
  out += read.has_data_center ? "|center" : "|";
  out += read.has_data_center_name ? "|named|" : "|";
  return out + std::string(*model::pack(read.instance));
}

/// A text field with this name and value, in both formats.
Pair text_field(const std::string& name, const std::string& value) {
  return {'"' + name + R"(":")" + value + '"', "<" + name + ">" + value + "</" + name + ">"};
}

}  // namespace

TEST_CASE("JSON and XML of the same registration have the same result") {
  std::vector<Pair> pairs = {
      {R"("port":{"$":9000,"@enabled":"false"})", R"(<port enabled="false">9000</port>)"},
      {R"("port":{"port":9000,"enabled":false})", "<port><port>9000</port><enabled>false</enabled></port>"},
      {R"("port":9000,"securePort":9443)", "<port>9000</port><securePort>9443</securePort>"},
      {R"("port":{"@enabled":"true"})", R"(<port enabled="true"/>)"},
      {R"("port":{"@enabled":"false"})", R"(<port enabled="false"/>)"},
      {R"("port":{"$":1,"@enabled":"maybe"})", R"(<port enabled="maybe">1</port>)"},
      {R"("port":{"x":1})", R"(<port x="1"/>)"},
      {R"("port":{})", "<port/>"},
      {R"("metadata":[])", "<metadata/>"},
      {R"("metadata":{"a":"","b":5})", "<metadata><a/><b>5</b></metadata>"},
      {R"("leaseInfo":[])", "<leaseInfo></leaseInfo>"},
      {R"("leaseInfo":{"durationInSecs":[],"x":{"y":1}})", "<leaseInfo><durationInSecs/><x><y>1</y></x></leaseInfo>"},
      {R"("leaseInfo":{"durationInSecs":{"a":1}})", "<leaseInfo><durationInSecs><a>1</a></durationInSecs></leaseInfo>"},
      {R"("dataCenterInfo":{})", "<dataCenterInfo/>"},
      {R"("dataCenterInfo":{"@class":"x.Y"})", R"(<dataCenterInfo class="x.Y"/>)"},
      {R"("dataCenterInfo":{"name":""})", "<dataCenterInfo><name/></dataCenterInfo>"},
      {R"("dataCenterInfo":{"@class":"com.netflix.appinfo.AmazonInfo","metadata":{"ami-id":"a"}})",
       R"(<dataCenterInfo class="com.netflix.appinfo.AmazonInfo"><metadata><ami-id>a</ami-id></metadata></dataCenterInfo>)"},
      {R"("unknown":{"a":"b"})", "<unknown><a>b</a></unknown>"},
  };
  for (const char* name : {"MyOwn", "myown", "Netflix", "Amazon", "aMAZON", "Custom"})
    pairs.push_back({R"("dataCenterInfo":{"name":")" + std::string(name) + "\"}",
                     "<dataCenterInfo><name>" + std::string(name) + "</name></dataCenterInfo>"});
  for (const char* number : {"7", " 7 ", "30.9", "0", "-5", "3e2", "abc", "", "99999999999999999999"})
    pairs.push_back({R"("leaseInfo":{"durationInSecs":")" + std::string(number) + "\"}",
                     "<leaseInfo><durationInSecs>" + std::string(number) + "</durationInSecs></leaseInfo>"});
  for (const char* name : {"instanceId", "hostName", "app", "ipAddr", "sid", "status", "overriddenstatus", "port",
                           "securePort", "countryId", "appGroupName", "homePageUrl", "vipAddress",
                           "isCoordinatingDiscoveryServer", "lastDirtyTimestamp"}) {
    for (const char* value : {"", "x", "5", "true", "UP", "\u7528\u6237"}) pairs.push_back(text_field(name, value));
  }
  // Other text in place of these is an error in JSON, and is ignored in XML.
  for (const char* name : {"dataCenterInfo", "leaseInfo", "metadata"}) pairs.push_back(text_field(name, ""));
  for (const Pair& pair : pairs) {
    INFO(pair.json << "  " << pair.xml);
    CHECK(meaning(eureka::read_json(R"({"instance":{"app":"a","hostName":"h",)" + pair.json + "}}")) ==
          meaning(eureka::read_xml("<instance><app>a</app><hostName>h</hostName>" + pair.xml + "</instance>")));
  }
}
