#include "client/cli/sentences.hpp"

#include "client/cli/selection.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/times.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

std::string reason_text(const Document& instance, const Document& why) {
  const Document cause = why["cause"];
  const std::string since = time_since(why["since"]);
  const std::string node = why["by"] ? "node " + why["by"].text() : "its node";
  if (cause.is("drained") || cause.is("overridden")) return override_text(instance["override"], why["since"]);
  if (cause.is("reported") && is_disabled(instance))
    return "it registered through Nacos as disabled; `muster enable` puts it online";
  if (cause.is("reported") && instance["check"] && instance["reported_status"].is("DOWN") &&
      api_of(instance) == "Consul")
    return joined({"its TTL ran out, had no pass yet, or was reported as failed", since}, " ");
  if (cause.is("reported")) return joined({"it reported", instance["reported_status"].text(), since}, " ");
  if (cause.is("check_pending")) return "its check has had no result yet";
  if (cause.is("suspected")) return "it may be dead: a newer instance has its address and port, and the same check";
  if (cause.is("late") && instance["check"])
    return joined({"its check fails: it stopped getting responses", since}, " ");
  if (cause.is("unreachable")) {
    return joined({instance["check"] ? "marked DOWN" : "found unreachable", since}, " ") + ": " +
           instance["unreachable"]["reason"].text();
  }
  if (cause.is("late")) return joined({"its heartbeat became overdue at", node, since}, " ");
  if (cause.is("preserved")) {
    return joined({"its lease ran out", since}, " ") + ", but the registry preserves it; it last renewed at " + node;
  }
  return joined({in_words(cause), since}, " ");
}

}  // namespace

std::string name_of(const Document& instance) {
  return shown_service(instance["service"].text()) + " " + instance["id"].text();
}

std::string endpoint_of(const Document& instance) {
  std::string address = instance["address"].text(instance["host_name"].text("-"));
  const std::string port = instance["port"].text(instance["secure_port"].text());
  if (port.empty()) return address;
  return (address.find(':') == std::string::npos ? address : "[" + address + "]") + ":" + port;
}

std::string api_of(const Document& instance) {
  if (instance["api"].is("eureka")) return "Eureka";
  if (instance["metadata"]["nacos-name"]) return "Nacos";
  return instance["metadata"]["consul-id"] ? "Consul" : "native";
}

std::string override_text(const Document& status_override, const Document& since) {
  std::vector<std::string> drains;
  for (const Document& drain : status_override["drains"].items()) drains.push_back(override_text(drain, Document()));
  if (!drains.empty()) return joined(drains, "; also ");
  const std::string owner = status_override["owner"] ? "for " + status_override["owner"].text() : "";
  const Document value = status_override["value"];
  const std::string what = value.is("OUT_OF_SERVICE") ? "drained" : "set to " + value.text();
  const std::string by = status_override["by"].text();
  const std::string end = time_until(status_override["until"]);
  const std::string head = joined({what, time_since(since), owner, by_text(by)}, " ");
  return joined({joined({head, status_override["reason"].text()}, ": "), end.empty() ? "" : "ends " + end}, "; ");
}

std::vector<std::string> reasons_of(const Document& instance) {
  std::vector<std::string> reasons;
  for (const Document& why : instance["why"].items()) reasons.push_back(reason_text(instance, why));
  return reasons;
}

std::string details_of(const Document& event) {
  std::vector<std::string> parts;
  const std::string before = event["old_status"].text();
  const std::string after = event["new_status"].text();
  if (before != after) {
    parts.push_back(before.empty() ? "as " + after : after.empty() ? "was " + before : before + " -> " + after);
  }
  for (const Document& changed : event["changed"].items()) {
    if (changed.is("weight")) {
      parts.push_back("weight " + event["old_weight"].text("100") + " -> " + event["new_weight"].text("100"));
    } else if (!changed.is("status") && !changed.is("drain")) {
      parts.push_back("new " + changed.text());
    }
  }
  parts.push_back(event["reason"].text());
  if (event["until"]) parts.push_back("until " + event["until"].text());
  return joined(parts, "; ");
}

std::string by_text(const std::string& author) {
  return author.empty() || author.starts_with("via ") ? author : "by " + author;
}

}  // namespace muster::cli
