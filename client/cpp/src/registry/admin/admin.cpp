#include "muster/admin.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "client/cpp/src/registry/admin/channel.hpp"
#include "client/cpp/src/registry/admin/stream.hpp"
#include "client/cpp/src/registry/complete_settings.hpp"
#include "client/cpp/src/registry/json.hpp"
#include "client/cpp/src/registry/names.hpp"

namespace muster {

namespace {

constexpr int admin_weight_max = 10'000;

Result<void> check_request(const Admin::Request& request) {
  const std::string& method = request.method;
  if (method != "GET" && method != "PUT" && method != "POST" && method != "PATCH" && method != "DELETE") {
    return Error(ErrorKind::invalid, "the method must be GET, PUT, POST, PATCH or DELETE");
  }
  const std::string& path = request.path;
  const auto fits = [](char one) { return one > ' ' && one <= '~' && one != '?' && one != '#'; };
  // With an empty name, the path could be that of another resource.
  const bool lacks_name = path.find("//") != std::string::npos || path.ends_with('/');
  if (!path.starts_with('/') || lacks_name || !std::all_of(path.begin(), path.end(), fits)) {
    return Error(ErrorKind::invalid, "\"" + registry::printable(path) +
                                         "\" is not a path of the API; it must begin with a slash, be percent-encoded, "
                                         "and have no query and no empty name");
  }
  if (request.node.empty()) return {};
  const auto url = registry::node_url(request.node);
  if (!url) return url.error();
  if (*url != request.node) return Error(ErrorKind::invalid, "the URL of the node must not end with a slash");
  return {};
}

Admin::Request confirmed_write(const char* method, std::string path, std::optional<std::string> body = {}) {
  return {.method = method, .path = std::move(path), .query = {{"w", "2"}}, .body = std::move(body)};
}

}  // namespace

Admin::Watch::Watch(std::unique_ptr<registry::AdminStream> stream) : stream_(std::move(stream)) {}
Admin::Watch::Watch(Watch&& other) noexcept = default;
Admin::Watch& Admin::Watch::operator=(Watch&& other) noexcept = default;
Admin::Watch::~Watch() = default;

Result<std::vector<Admin::Event>> Admin::Watch::next(std::chrono::milliseconds limit) {
  return stream_->next(limit);
}

Result<Admin> Admin::create(Settings settings) {
  auto complete = registry::complete(std::move(settings));
  if (!complete) return complete.error();
  if (const auto usable = registry::check_certificates(*complete); !usable) return usable.error();
  return Admin(std::make_unique<registry::AdminChannel>(*std::move(complete)));
}

Admin::Admin(std::unique_ptr<registry::AdminChannel> channel) : channel_(std::move(channel)) {}
Admin::Admin(Admin&& other) noexcept = default;
Admin& Admin::operator=(Admin&& other) noexcept = default;
Admin::~Admin() = default;

void Admin::use_only_configured_nodes() {
  channel_->learns_nodes = false;
}

Result<Admin::Response> Admin::request(const Request& request) {
  if (const auto valid = check_request(request); !valid) return valid.error();
  return channel_->send(request);
}

std::string Admin::instance_path(std::string_view service, std::string_view id) {
  return "/v1/services/" + registry::escaped(service) + "/instances/" + registry::escaped(id);
}

Admin::Watch Admin::watch(const std::vector<std::string>& services) {
  return Watch(std::make_unique<registry::AdminStream>(*channel_, services));
}

Result<Admin::Response> Admin::summary() {
  return request({.path = "/v1/summary"});
}

Result<Admin::Response> Admin::whoami() {
  return request({.path = "/v1/whoami"});
}

Result<Admin::Response> Admin::peers() {
  return request({.path = "/v1/peers"});
}

Result<Admin::Response> Admin::diff() {
  return request({.path = "/v1/diff"});
}

Result<Admin::Response> Admin::overrides() {
  return request({.path = "/v1/overrides"});
}

Result<Admin::Response> Admin::self_preservation() {
  return request({.path = "/v1/self-preservation"});
}

Result<Admin::Response> Admin::services(const Query& query) {
  return request({.path = "/v1/services", .query = query});
}

Result<Admin::Response> Admin::instances(const Query& query) {
  return request({.path = "/v1/instances", .query = query});
}

Result<Admin::Response> Admin::instance(std::string_view service, std::string_view id) {
  return request({.path = instance_path(service, id)});
}

Result<Admin::Response> Admin::events(const Query& query) {
  return request({.path = "/v1/events", .query = query});
}

Result<Admin::Response> Admin::watchers(std::string_view service) {
  return request({.path = "/v1/watchers", .query = {{"service", std::string(service)}, {"limit", "1000"}}});
}

Result<Admin::Response> Admin::drain(std::string_view service, std::string_view id, const Drain& drain) {
  registry::Json body = registry::Json::object();
  if (!drain.reason.empty()) body["reason"] = drain.reason;
  if (!drain.by.empty()) body["by"] = drain.by;
  if (!drain.owner.empty()) body["owner"] = drain.owner;
  if (drain.length.count() != 0) body["ttl_s"] = drain.length.count();
  return request(confirmed_write("PUT", instance_path(service, id) + "/drain", registry::compact(body)));
}

Result<Admin::Response> Admin::undrain(std::string_view service, std::string_view id) {
  return request(confirmed_write("DELETE", instance_path(service, id) + "/drain"));
}

Result<Admin::Response> Admin::undrain_as(std::string_view owner, std::string_view service, std::string_view id) {
  Request end = confirmed_write("DELETE", instance_path(service, id) + "/drain");
  end.query.emplace_back("owner", owner);
  return request(end);
}

Result<Admin::Response> Admin::set_weight(std::string_view service, std::string_view id, int weight) {
  if (weight < 0 || weight > admin_weight_max) return Error(ErrorKind::invalid, "a weight must be from 0 to 10000");
  const std::string body = R"({"weight":")" + std::to_string(weight) + R"("})";
  return request(confirmed_write("PATCH", instance_path(service, id) + "/metadata", body));
}

Result<Admin::Response> Admin::reset_weight(std::string_view service, std::string_view id) {
  Request undo = confirmed_write("DELETE", instance_path(service, id) + "/metadata");
  undo.query.emplace_back("key", "weight");
  return request(undo);
}

Result<Admin::Response> Admin::cancel(std::string_view service, std::string_view id) {
  return request(confirmed_write("DELETE", instance_path(service, id)));
}

Result<Admin::Response> Admin::release(std::string_view kind, std::string_view name) {
  std::string path = "/v1/self-preservation/" + registry::escaped(kind);
  if (!name.empty()) path += "/" + registry::escaped(name);
  return request({.method = "DELETE", .path = path});
}

}  // namespace muster
