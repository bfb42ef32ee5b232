#include "tests/sim/cluster/healing/writers/requests.hpp"

#include <algorithm>
#include <map>

#include "tests/sim/cluster/healing/site/site.hpp"

namespace muster::sim::healing {
namespace {

/// Fills in the names between < and >, and turns single quotes into double ones.
std::string filled(std::string text, const Instance& instance, std::int64_t number) {
  const auto value_of = [&](const std::string& name) {
    if (name == "service") return instance.service;
    if (name == "id") return instance.id();
    if (name == "name") return instance.name;
    if (name == "address") return instance.address;
    if (name == "host") return instance.host;
    if (name == "port") return instance.port;
    if (name == "weight") return std::to_string(instance.weight);
    if (name == "factor") return std::to_string(instance.weight / usual_weight);
    return std::to_string(name == "interval" ? interval.count() : name == "lease" ? lease.count() : number);
  };
  for (std::size_t at = 0; (at = text.find('<', at)) != std::string::npos;) {
    const std::size_t length = text.find('>', at) - at;
    text.replace(at, length + 1, value_of(text.substr(at + 1, length - 1)));
  }
  std::ranges::replace(text, '\'', '"');
  return text;
}

Call filled(Call call, const Instance& instance, std::int64_t number) {
  call.target = filled(std::move(call.target), instance, number);
  call.body = filled(std::move(call.body), instance, number);
  call.token = instance.team;
  if (call.target.starts_with("/eureka"))
    call.headers = {{"User-Agent", "Java-EurekaClient/v2.0.5"}, {"Content-Type", "application/json"}};
  return call;
}

const std::string native_path = "/v1/services/<service>/instances/<id>";
const std::string eureka_path = "/eureka/apps/<service>/<id>";

Call nacos_call(const Instance& instance, const char* method, const std::string& route_and_query) {
  return {Port::nacos, method,
          "/nacos/v1/ns/" + route_and_query + "serviceName=<service>&ip=<address>&port=<port>" +
              (instance.is_durable() ? "&ephemeral=false" : "")};
}

Call nacos_grpc_call(const std::string& type) {
  return {Port::grpc, "CALL", "InstanceRequest",
          "{'serviceName':'<service>','type':'" + type +
              "','instance':{'ip':'<address>','port':<port>,'weight':<factor>}}"};
}

Call registration_form(const Instance& instance) {
  const bool is_checked = instance.proof == Proof::check;
  if (instance.proof == Proof::connection) return nacos_grpc_call("registerInstance");
  if (instance.api == Api::nacos) return nacos_call(instance, "POST", "instance?weight=<factor>&");
  if (instance.api == Api::eureka)
    return {Port::main, "POST", "/eureka/apps/<service>",
            "{'instance':{'instanceId':'<id>','app':'<service>','hostName':'<address>','ipAddr':'<address>',"
            "'status':'UP','port':{'$':<port>,'@enabled':true},'dataCenterInfo':{'name':'MyOwn'},"
            "'vipAddress':'<service>',"
            "'leaseInfo':{'renewalIntervalInSecs':<interval>,'durationInSecs':<lease>},"
            "'metadata':{'weight':'<weight>'},'lastDirtyTimestamp':<number>}}"};
  if (instance.api == Api::consul)
    return {Port::consul, "PUT", "/v1/agent/service/register",
            std::string("{'Name':'<service>','ID':'<name>','Address':'<address>','Port':<port>,"
                        "'Weights':{'Passing':<factor>,'Warning':1},'Check':") +
                (is_checked ? "{'HTTP':'http://<address>:<port>/<service>','Interval':'<interval>s','Timeout':'1s'}}"
                            : "{'TTL':'<lease>s'}}")};
  return {Port::main, "PUT", native_path,
          std::string("{'address':'<address>','port':<port>,'metadata':{'weight':'<weight>'},") +
              (is_checked ? "'check':{'kind':'tcp','interval_s':<interval>,'timeout_s':1}}"
                          : "'incarnation':<number>,'lease':{'interval_s':<interval>,'duration_s':<lease>}}")};
}

Call heartbeat_form(const Instance& instance) {
  if (instance.api == Api::nacos) return nacos_call(instance, "PUT", "instance/beat?");
  if (instance.api == Api::eureka) return {Port::main, "PUT", eureka_path + "?status=UP&lastDirtyTimestamp=<number>"};
  if (instance.api == Api::consul) return {Port::consul, "PUT", "/v1/agent/check/pass/service:<name>"};
  return {Port::main, "PUT", native_path + "/renew?incarnation=<number>"};
}

Call deregistration_form(const Instance& instance) {
  if (instance.proof == Proof::connection) return nacos_grpc_call("deregisterInstance");
  if (instance.api == Api::nacos) return nacos_call(instance, "DELETE", "instance?");
  if (instance.api == Api::eureka) return {Port::main, "DELETE", eureka_path};
  if (instance.api == Api::consul) return {Port::consul, "PUT", "/v1/agent/service/deregister/<name>"};
  return {Port::main, "DELETE", native_path + (instance.is_durable() ? "" : "?incarnation=<number>")};
}

Call setting_form(const Instance& instance, Part part, int value) {
  const bool sets = value != unset;
  const std::string owner = part == Part::drain_of_deploy ? "deploy" : "hosts";
  const std::string enable = sets ? "?enable=true" : "?enable=false";
  switch (part) {
    case Part::weight:
      if (sets) return {Port::main, "PATCH", native_path + "/metadata", "{'weight':'<number>'}"};
      return {Port::main, "DELETE", native_path + "/metadata?key=weight"};
    case Part::drain:
      return {Port::main, sets ? "PUT" : "DELETE", native_path + (sets ? "/drain" : "/drain?all=true")};
    case Part::drain_of_deploy:
    case Part::drain_of_hosts:
      if (sets)
        return {Port::main, "PUT", native_path + "/drain",
                "{'owner':'" + owner + (value == for_a_while ? "','ttl_s':<lease>}" : "'}")};
      return {Port::main, "DELETE", native_path + "/drain?owner=" + owner};
    case Part::eureka_status:
      if (sets) return {Port::main, "PUT", eureka_path + "/status?value=OUT_OF_SERVICE"};
      return {Port::main, "DELETE", eureka_path + "/status"};
    case Part::nacos_offline:
      return nacos_call(instance, "PATCH", sets ? "instance?enabled=false&" : "instance?enabled=true&");
    case Part::maintenance:
      return {Port::consul, "PUT", "/v1/agent/service/maintenance/<name>" + enable};
    case Part::host_maintenance:
      break;
  }
  return {Port::consul, "PUT", "/v1/agent/maintenance" + enable};
}

}  // namespace

Call registration_of(const Instance& instance, std::int64_t started_ms) {
  return filled(registration_form(instance), instance, started_ms);
}

Call heartbeat_of(const Instance& instance, std::int64_t started_ms) {
  return filled(heartbeat_form(instance), instance, started_ms);
}

Call deregistration_of(const Instance& instance, std::int64_t started_ms) {
  return filled(deregistration_form(instance), instance, started_ms);
}

Call setting_of(const Instance& instance, Part part, int value) {
  return filled(setting_form(instance, part, value), instance, value);
}

Call lookalike_of(const Instance& instance) {
  return filled(
      Call{Port::main, "PUT", native_path,
           "{'address':'<address>','host_name':'<address>','port':<port>,'status':'DOWN','check':{'kind':'none'},"
           "'metadata':{'consul-id':'<name>','consul-agent':'<host>'}}"},
      instance, 0);
}

Call drain_like_maintenance(const Instance& instance) {
  return filled(Call{Port::main, "PUT", native_path + "/drain",
                     "{'reason':'Consul node maintenance: x','by':'since 0/0 at <host>'}"},
                instance, 0);
}

Call note_for(const Instance& instance, int number) {
  return filled(Call{Port::main, "PATCH", native_path + "/metadata", "{'note':'<number>'}"}, instance, number);
}

}  // namespace muster::sim::healing
