#include "tests/sim/cluster/healing/readers/nacos.hpp"

namespace muster::sim::healing {

NacosReader::NacosReader(Site& site, const std::string& address, const std::string& followed, Kind kind)
    : Reader(site, address,
             kind == Kind::http   ? "Nacos over HTTP"
             : kind == Kind::java ? "Nacos for Java"
                                  : "Nacos for Go",
             Api::nacos, followed),
      kind_(kind),
      connection_(client, kind == Kind::java ? "Nacos-Java-Client:v2.5.1" : "Nacos-Go-Client:v2.3.2") {
  if (kind == Kind::http) {
    poll();
    return;
  }
  connection_.on_push = [this](const JsonValue& service_info) {
    if (drops_update()) return false;
    take(service_info);
    return true;
  };
  connection_.open(
      {Port::grpc, "CALL", "SubscribeServiceRequest", R"({"subscribe":true,"serviceName":")" + service + "\"}"},
      [this](const Reply& reply) {
        if (kind_ == Kind::go || time_of_list_ == 0) take(Json(reply.body)["serviceInfo"]);
      });
}

/// A node repeats an unconfirmed push within 10 s.
std::optional<Time> NacosReader::healing_time() const {
  return kind_ == Kind::http ? Reader::healing_time() : 10s + Client::usual_timeout;
}

void NacosReader::poll() {
  const std::string target = "/nacos/v1/ns/instance/list?udpPort=5000&serviceName=" + service;
  client.send({Port::nacos, "GET", target, {}, {{"User-Agent", "Nacos-Java-Client:v1.4.8"}}},
              [this](const Reply& reply) {
                if (reply.ok()) take(Json(reply.body).root());
                client.after(1s, [this] { poll(); });
              });
}

void NacosReader::take(const JsonValue& service_info) {
  const double time = service_info["lastRefTime"].number();
  if (kind_ == Kind::go && time <= time_of_list_) return tell("ignores an older list");
  time_of_list_ = time;
  List hosts;
  for (const JsonValue* item : service_info["hosts"].items())
    if (const JsonValue& host = *item; host["healthy"].raw == "true" && host["enabled"].raw == "true")
      hosts.insert({service, host["ip"].text() + ':' + host["port"].text(), host["weight"].number()});
  keep(std::move(hosts));
}

}  // namespace muster::sim::healing
