#include "proto/v1/write.hpp"

#include "proto/model/hex.hpp"

namespace muster::v1 {
namespace {

void text_if_any(JsonWriter& out, std::string_view name, std::string_view value) {
  if (!value.empty()) out.text(name, value);
}

/// Writes the port that clients should use, or null. A disabled port has its own field, so that no client uses it by
/// mistake.
void write_port(JsonWriter& out, std::string_view name, std::string_view disabled_name, model::Port port) {
  out.key(name);
  if (port.enabled && port.number != 0) {
    out.count(port.number);
  } else {
    out.null();
  }
  if (!port.enabled && port.number != 0) out.count(disabled_name, port.number);
}

void write_metadata(JsonWriter& out, std::string_view name,
                    std::span<const std::pair<std::string_view, std::string_view>> metadata) {
  out.key(name).open_object();
  for (const auto& [key, value] : metadata) out.text(key, value);
  out.close_object();
}

void write_metadata_overrides(JsonWriter& out, std::span<const MetadataOverrideOut> overrides) {
  const auto write_value = [&](std::string_view name, std::optional<std::string_view> value) {
    value ? out.text(name, *value) : out.key(name).null();
  };
  out.key("metadata_overrides").open_object();
  for (const MetadataOverrideOut& each : overrides) {
    out.key(each.key).open_object();
    write_value("value", each.value);
    write_value("registered", each.registered);
    out.time("since", each.since_ms).close_object();
  }
  out.close_object();
}

void write_payload(JsonWriter& out, const model::PayloadView& payload, std::string_view zone) {
  out.text_or_null("address", payload.address);
  out.text_or_null("host_name", payload.host_name);
  write_port(out, "port", "disabled_port", payload.port);
  write_port(out, "secure_port", "disabled_secure_port", payload.secure_port);
  out.text_or_null("zone", zone);
  text_if_any(out, "vip_address", payload.vip_address);
  text_if_any(out, "secure_vip_address", payload.secure_vip_address);
  text_if_any(out, "home_page_url", payload.home_page_url);
  text_if_any(out, "status_page_url", payload.status_page_url);
  text_if_any(out, "health_check_url", payload.health_check_url);
  text_if_any(out, "secure_health_check_url", payload.secure_health_check_url);
  text_if_any(out, "app_group", payload.app_group);
  text_if_any(out, "asg_name", payload.asg_name);
  text_if_any(out, "sid", payload.sid);
  out.number("country_id", payload.country_id);
  out.key("data_center").open_object().text("name", payload.data_center);
  if (!payload.data_center_metadata.empty()) write_metadata(out, "metadata", payload.data_center_metadata);
  out.close_object();
}

void write_lease(JsonWriter& out, const InstanceOut& instance) {
  out.key("lease").open_object();
  out.count("interval_s", instance.lease.interval_s).count("duration_s", instance.lease.duration_s);
  out.text("state", instance.lease_state);
  if (instance.evidence) out.text("evidence", instance.evidence->name).text("reason", instance.evidence->reason);
  if (!instance.successor_id.empty())
    out.key("successor")
        .open_object()
        .text("service", instance.successor_service)
        .text("id", instance.successor_id)
        .close_object();
  if (instance.live) {
    out.time("renewed_at", instance.live->renewed_ms);
    out.time("expires_at", instance.live->expires_ms);
    out.number("expires_in_ms", instance.live->expires_ms - instance.live->now_ms);
  }
  out.close_object();
}

/// Consul shows nobody the URL of a check, so its users may put a secret into the query.
std::string shown_path(const model::Check& check) {
  const std::size_t query = check.path.find('?');
  if (check.id.empty() || query == std::string::npos) return check.path;
  return check.path.substr(0, query) + "?***";
}

void write_check(JsonWriter& out, const model::Check& check, const LastCheckOut* last, bool warns = false) {
  out.key("check").open_object().text("kind", model::to_string(check.kind));
  text_if_any(out, check.kind == model::CheckKind::grpc ? "service" : "path", shown_path(check));
  if (check.port != 0) out.count("port", check.port);
  out.count("interval_s", check.interval_s).count("timeout_s", check.timeout_s).boolean("resolve", check.resolve);
  const bool is_grpc_with_tls = check.kind == model::CheckKind::grpc && (check.tls || check.id.empty());
  if ((check.kind == model::CheckKind::https || is_grpc_with_tls) && check.options.verifies)
    out.boolean("verify", true);
  if (warns) out.boolean("warning", true);
  if (last != nullptr) {
    out.key("last").open_object().text("result", model::to_string(last->result.outcome));
    out.text("detail", model::describe(last->result)).time("at", last->at_ms).text("node", last->node);
    out.text_or_null("confirmed_by", last->confirmed_by).close_object();
  }
  out.close_object();
}

/// Returns the version of the last write as text, so that operators can compare nodes.
std::string version_text(const model::Version& version) {
  constexpr std::size_t digits_max = 16;
  std::string text;
  text.reserve(3 * (digits_max + 1));
  model::append_hex(text, version.clock, digits_max);
  for (const std::uint64_t number : {version.origin.node, version.origin.boot}) {
    text.push_back('-');
    model::append_hex(text, number);
  }
  return text;
}

}  // namespace

void write_registration(JsonWriter& out, std::string_view packed_payload, model::Status reported) {
  model::PayloadView payload = model::unpacked(packed_payload);
  if (payload.checks.first().resolve) payload.address = {};
  out.open_object().text("status", model::to_string(reported));
  write_payload(out, payload, model::effective_zone(payload));
  write_metadata(out, "metadata", payload.metadata);
  if (!payload.checks.empty()) write_check(out, payload.checks.first(), nullptr);
  out.close_object();
}

void write_override(JsonWriter& out, const OverrideOut& override_) {
  out.text("value", model::to_string(override_.value));
  out.text("reason", override_.reason).text("by", override_.by).time_or_null("until", override_.until_ms);
  if (override_.forwarded) out.boolean("forwarded", true);
  if (override_.drains.empty()) return;
  out.key("drains").open_array();
  for (const DrainOut& drain : override_.drains) {
    out.open_object().text_or_null("owner", drain.owner);
    write_override(out, {drain.value, drain.reason, drain.by, drain.until_ms, {}, drain.forwarded});
    out.close_object();
  }
  out.close_array();
}

void write_instance(JsonWriter& out, const InstanceOut& instance) {
  out.open_object();
  write_instance_members(out, instance);
  out.close_object();
}

void write_instance_members(JsonWriter& out, const InstanceOut& instance) {
  out.text("service", instance.service).text("id", instance.id);
  out.text("status", model::to_string(instance.visible)).text("reported_status", model::to_string(instance.reported));
  out.key("override");
  if (instance.override_) {
    out.open_object();
    write_override(out, *instance.override_);
    out.close_object();
  } else {
    out.null();
  }
  if (instance.unreachable) {
    out.key("unreachable").open_object();
    out.time("since", instance.unreachable->since_ms).text("reason", instance.unreachable->reason).close_object();
  }
  if (instance.not_probed) {
    out.key("not_probed").open_object();
    out.time_or_null("since", instance.not_probed->since_ms).text("reason", instance.not_probed->reason).close_object();
  }
  if (instance.fails_open) out.boolean("fails_open", true);
  if (instance.share) {
    out.key("share").open_object().key("percent").raw(model::percent_text(instance.share->share));
    out.count("own_weight", instance.share->own_weight).boolean("drained", instance.share->is_drained).close_object();
  }
  write_payload(out, *instance.payload, instance.zone);
  write_metadata(out, "metadata", instance.metadata);
  if (!instance.metadata_overrides.empty()) write_metadata_overrides(out, instance.metadata_overrides);
  write_lease(out, instance);
  if (!instance.payload->checks.empty())
    write_check(out, instance.payload->checks.first(), instance.last_check,
                model::has_check_that_warns(*instance.payload));
  out.count("incarnation", instance.incarnation);
  out.time("registered_at", instance.registered_ms).time("updated_at", instance.updated_ms);
  out.time_or_null("up_since", instance.up_since_ms);
  if (instance.live) out.text("version", version_text(instance.live->version));
  if (!instance.warnings.empty()) {
    out.key("warnings").open_array();
    for (const std::string& warning : instance.warnings) out.text(warning);
    out.close_array();
  }
}

}  // namespace muster::v1
