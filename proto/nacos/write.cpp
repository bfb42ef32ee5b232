#include "proto/nacos/write.hpp"

#include <array>
#include <charconv>

namespace muster::nacos {
namespace {

std::pair<std::uint64_t, std::string_view> result_code(const Failure& failure) {
  switch (failure.detail) {
    case Detail::missing_parameter:
      return {10'000, "parameter missing"};
    case Detail::weight:
      return {21'001, "weight error"};
    case Detail::instance:
      return {21'004, "instance error"};
    case Detail::unknown_service:
      return {21'008, "service not exist"};
    case Detail::service_in_use:
      return {21'009, "service delete failure"};
    case Detail::none:
      break;
  }
  if (failure.code == Code::invalid) return {20'002, "parameter validate error"};
  if (failure.code == Code::forbidden) return {10'001, "access denied"};
  if (failure.code == Code::not_found) return {20'004, "resource not found"};
  return {30'000, "server error"};
}

/// Nacos repeats some metadata in fields, with its defaults. It names the default generator only without metadata.
void write_derived_fields(v1::JsonWriter& out, const HostOut& host) {
  std::uint32_t interval_ms = 5'000, timeout_ms = 15'000, removal_ms = 30'000;
  std::string_view generator = host.metadata.empty() ? "simple" : "";
  for (const auto& [key, value] : host.metadata) {
    const char* const end = value.data() + value.size();
    if (key == beat_interval_key) std::from_chars(value.data(), end, interval_ms);
    if (key == beat_timeout_key) std::from_chars(value.data(), end, timeout_ms);
    if (key == delete_timeout_key) std::from_chars(value.data(), end, removal_ms);
    if (key == "preserved.instance.id.generator") generator = value;
  }
  out.count("instanceHeartBeatInterval", interval_ms).count("instanceHeartBeatTimeOut", timeout_ms);
  out.count("ipDeleteTimeout", removal_ms);
  if (!generator.empty()) out.text("instanceIdGenerator", generator);
}

}  // namespace

std::string weight_text(double weight) {
  std::array<char, 32> digits{};
  std::string out(digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), weight).ptr);
  if (out.find_first_of(".e") == std::string::npos) out += ".0";
  return out;
}

std::string grouped_name(const Names& names) {
  return std::string(names.group).append(separator).append(names.service);
}

void open_host(v1::JsonWriter& out, const HostOut& host, std::string_view grouped) {
  out.open_object().text("instanceId", host.id).text("ip", host.ip).count("port", host.port);
  out.key("weight").raw(weight_text(host.weight));
  out.boolean("healthy", host.healthy).boolean("enabled", host.enabled).boolean("ephemeral", host.checks.empty());
  out.text("clusterName", host.cluster).text("serviceName", grouped).key("metadata").open_object();
  for (const auto& [key, value] : host.metadata) out.text(key, value);
  write_derived_fields(out.close_object(), host);
}

void write_host(v1::JsonWriter& out, const HostOut& host, std::string_view grouped) {
  open_host(out, host, grouped);
  out.close_object();
}

std::string failed_result(const Failure& failure) {
  const auto [code, name] = result_code(failure);
  std::string text;
  v1::JsonWriter(text)
      .open_object()
      .count("code", code)
      .text("message", name)
      .text("data", failure.message)
      .close_object();
  return text;
}

void open_response(v1::JsonWriter& out, std::string_view request_id, const Failure* failure) {
  if (failure == nullptr) {
    out.raw(R"({"resultCode":200,"errorCode":0,"success":true,"message":"")");
  } else {
    out.raw(R"({"resultCode":500,"success":false)");
    out.count("errorCode", static_cast<std::uint64_t>(failure->code)).text("message", failure->message);
  }
  out.text("requestId", request_id);
}

void open_request(v1::JsonWriter& out, std::uint64_t request_id) {
  out.raw(R"({"headers":{})").text("requestId", std::to_string(request_id));
}

void open_service_info(v1::JsonWriter& out, std::string_view name, std::string_view group, std::string_view clusters,
                       std::int64_t time_ms) {
  out.raw(R"({"checksum":"","allIPs":false,"reachProtectionThreshold":false,"valid":true)");
  out.text("name", name).text("groupName", group).text("clusters", clusters);
  out.number("cacheMillis", poll_period_ms).number("lastRefTime", time_ms).key("hosts");
}

}  // namespace muster::nacos
