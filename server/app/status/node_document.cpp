#include "server/app/status/node_document.hpp"

#include <chrono>
#include <format>

#include <nlohmann/json.hpp>

#include "config/printable.hpp"
#include "proto/model/version.hpp"
#include "server/app/process/version.hpp"

namespace muster::app {
namespace {

using Json = nlohmann::ordered_json;

Json value_of(const config::Value& value) {
  return std::visit([](const auto& one) { return Json(one); }, value);
}

Json configuration_of(const config::Loaded& loaded) {
  Json out = Json::object();
  for (const config::Key& key : loaded.keys) {
    Json one = Json::object();
    one["value"] = value_of(config::shown(key, key.read(loaded.settings)));
    one["source"] = config::to_string(loaded.sources.find(key.name)->second);
    one["reloadable"] = key.reload == config::Reload::yes;
    out[std::string(key.name)] = std::move(one);
  }
  return out;
}

}  // namespace

std::string node_document(const NodeFacts& facts, const config::Loaded& configuration) {
  Json out = Json::object();
  out["id"] = model::node_name(facts.origin.node);
  out["node_address"] = facts.node_address;
  out["boot"] = facts.origin.boot;
  out["version"] = version();
  out["build"] = build();
  out["state"] = facts.state;
  out["role"] = facts.clustered ? "cluster" : "single";
  out["started"] = std::format("{:%FT%TZ}", std::chrono::sys_seconds(std::chrono::seconds(facts.started_ms / 1000)));
  out["address"] = facts.address;
  out["port"] = facts.port;
  out["warnings"] = Json::array();
  for (const std::string& warning : facts.warnings) out["warnings"].push_back(config::without_passwords(warning));
  out["config"] = configuration_of(configuration);
  if (facts.hides_services) out["config"].erase("dns.services");
  return out.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
}

}  // namespace muster::app
