#include "client/cli/sentences.hpp"

#include <algorithm>

#include "client/cli/history/gaps.hpp"
#include "client/cli/register/port.hpp"
#include "client/cli/selection.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/split/instances.hpp"
#include "client/cli/times.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

std::string reason_text(const Document& instance, const Document& why) {
  const Document cause = why["cause"];
  const std::string since = time_since(why["since"]);
  const std::string node = why["by"] ? "node " + why["by"].text() : "its node";
  if (cause.is("drained") || cause.is("overridden")) return override_text(instance["override"], why["since"]);
  if (cause.is("split")) return no_share_text(instance);
  if (cause.is("reported") && is_disabled(instance))
    return "it registered through Nacos as disabled; `muster enable` puts it online";
  if (cause.is("reported") && instance["check"] && instance["reported_status"].is("DOWN") &&
      api_of(instance) == "Consul") {
    if (instance["metadata"]["consul-node"])
      return joined({"a check was set to critical through Consul's catalog", since}, " ");
    return joined({"its TTL ran out, had no pass yet, or was reported as failed", since}, " ");
  }
  if (cause.is("reported") && instance["metadata"]["muster-stale"] && instance["reported_status"].is("OUT_OF_SERVICE"))
    return "it is a stale copy, which muster-sync keeps out of service while another instance is UP";
  if (cause.is("reported") && instance["metadata"]["kubernetes-state"])
    return joined({"its pod became", instance["metadata"]["kubernetes-state"].text(), since}, " ");
  if (cause.is("reported") && is_copy(instance)) {
    return joined({"it is a copy of the link", instance["metadata"]["muster-origin"].text("-") + ",",
                   "whose original became", instance["reported_status"].text(), since},
                  " ");
  }
  if (cause.is("idle_reserve") && instance["metadata"]["muster-stale"])
    return "it is a stale copy, which gets calls only while no other instance works";
  if (cause.is("idle_reserve"))
    return "it is an idle reserve, which gets calls only while too few preferred instances work";
  if (cause.is("reported")) return joined({"it reported", instance["reported_status"].text(), since}, " ");
  if (cause.is("check_pending")) return "its check has had no result yet";
  if (cause.is("suspected")) return "it may be dead: a newer instance has its address and port, and the same check";
  if (cause.is("late") && instance["check"]) {
    return joined(
        {instance["check"]["kind"].is("ttl") ? "late:" : "not responding:", "its check began to time out", since}, " ");
  }
  if (cause.is("unreachable")) {
    return joined({has_crashed(instance) ? "it crashed" : "it went down", since}, " ") + ": " +
           instance["unreachable"]["reason"].text();
  }
  if (cause.is("late") && is_copy(instance))
    return joined({"late: muster-sync stopped renewing it", since}, " ") + "; see whether the link " +
           instance["metadata"]["muster-origin"].text("-") + " runs";
  if (cause.is("late")) return joined({"late: its heartbeat became overdue at", node, since}, " ");
  if (cause.is("preserved")) {
    return joined({"its lease ran out", since}, " ") + ", but it is preserved, since the network may be at fault";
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
  const std::vector<Document> owned = status_override["drains"].items();
  std::vector<std::string> drains;
  drains.reserve(owned.size());
  for (const Document& drain : owned) drains.push_back(override_text(drain, owned.size() == 1 ? since : Document()));
  if (!drains.empty()) return joined(drains, "; also ");
  const std::string name = status_override["owner"].text();
  const std::string by = status_override["by"].text();
  // A caller owns its drain by default, under its address or its token's name, which the author may follow with a
  // remark.
  const bool is_callers = name.empty() || normal_address(name) || by == name || by.starts_with(name + " ");
  const std::string owner = is_callers ? "" : "(owner: " + name + ")";
  const Document value = status_override["value"];
  const std::string what = value.is("OUT_OF_SERVICE") ? "drained" : "set to " + value.text();
  const std::string end = time_until(status_override["until"]);
  const std::string head = joined({what, time_since(since), by_text(status_override), owner}, " ");
  return joined({joined({head, status_override["reason"].text()}, ": "), end.empty() ? "" : "ends " + end}, "; ");
}

bool has_crashed(const Document& instance) {
  // An instance that is only presumed dead has no node that has found it so.
  return !instance["check"] && std::ranges::any_of(instance["why"].items(), [](const Document& why) {
    return why["cause"].is("unreachable") && why["by"];
  });
}

std::string reason_of(const Document& instance) {
  std::vector<std::string> reasons;
  for (const Document& why : instance["why"].items()) {
    // The nodes call the lease of a crashed instance late before any heartbeat is due.
    if (!instance["unreachable"] || !why["cause"].is("late")) reasons.push_back(reason_text(instance, why));
  }
  const bool in_doubt = instance["status"].is("UP") && !instance["lease"]["state"].is("ok");
  return joined({joined(reasons, "; "), in_doubt ? "callers still get it" : ""}, "; ");
}

Document last_departure(const std::vector<Document>& events) {
  const auto last = std::find_if(events.rbegin(), events.rend(),
                                 [](const Document& event) { return event["old_status"] && !event["new_status"]; });
  if (last == events.rend()) return {};
  // After a restore, an instance can be missing although its last event is a return.
  const auto is_return = [&](const Document& event) {
    return event["id"].is((*last)["id"].text()) && event["new_status"];
  };
  return std::any_of(events.rbegin(), last, is_return) ? Document() : *last;
}

std::string departure_text(const std::vector<Document>& events) {
  const Document left = last_departure(events);
  if (!left) return "";
  Document failure;
  for (const Document& event : events) {
    if (!event["id"].is(left["id"].text())) continue;
    if (is_one_of(event["cause"].text(), {"registered", "reachable_again"}) || event["new_status"].is("UP"))
      failure = {};
    if (event["cause"].is("unreachable")) failure = event;
  }
  const std::string end = joined({"was", event_words(left), time_since(left["at"]), by_text(left)}, " ");
  if (failure)
    return joined({event_words(failure), time_since(failure["at"])}, " ") + ", and " + end + ": " +
           failure["reason"].text();
  if (left["reason"]) return end + ": " + left["reason"].text();
  return end + (is_one_of(left["cause"].text(), {"expired", "preservation_expired"}) && left["old_status"].is("UP")
                    ? ": its heartbeats had stopped"
                    : "");
}

bool is_crash(const Document& event) {
  return event["finding"].is("crashed");
}

bool is_outage_event(const Document& event) {
  return is_one_of(event["cause"].text(), {"outage_began", "outage_ended", "failover_began", "failover_ended"});
}

std::string event_words(const Document& event) {
  const Document cause = event["cause"];
  if (is_crash(event)) return "crashed";
  if (cause.is("unreachable") ||
      (cause.is("changed") && event["new_status"].is("DOWN") && !event["old_status"].is("DOWN")))
    return "went down";
  if (cause.is("cancelled")) return "deregistered";
  if (cause.is("check_failing")) return "check times out";
  if (cause.is("check_passing")) return "check passes again";
  if (cause.is("drained") && event["new_status"].is("UP")) return "put in service";
  if (cause.is("undrained")) return event["old_status"].is("UP") ? "override ended" : "drain ended";
  if (cause.is("outage_began") && event["began_at"]) return "outage goes on";
  if (cause.is("failover_began")) return "failover";
  if (cause.is("failover_ended") && event["finding"].is("reserve_lost")) return "reserve lost";
  if (cause.is("failover_ended") && event["finding"].is("no_own")) return "first own instance";
  if (cause.is("failover_ended")) return "failback";
  if (cause.is("node_left")) return "node shut down";
  if (cause.is("conflict")) return "id in conflict";
  if (cause.is("expired")) return event["finding"].is("cause_unknown") ? "removed" : "evicted";
  if (cause.is("preservation_expired")) return "evicted after preservation";
  if (cause.is("preservation_released")) return "evicted by a release";
  if (cause.is("unknown") && event["old_status"] && !event["new_status"]) return "removed";
  return in_words(cause);
}

std::string gaps_text(const Document& page) {
  if (page["partial"]) return "the node cannot read its stored events at the moment, so older ones are missing";
  history::Gaps gaps;
  history::add_gaps(page, gaps);
  // A gap before the first event that is shown takes nothing away from them.
  const auto events = page["events"].items();
  if (const auto first = events.empty() || !page["previous"] ? std::nullopt : moment_of(events.front()["at"]))
    std::erase_if(gaps, [&](const history::Gap& gap) { return gap.until < first; });
  const std::string lack = history::lack_text(history::credible(gaps));
  return lack.empty() ? "" : lack + "; `muster history` asks the other nodes too";
}

std::string details_of(const Document& event) {
  std::vector<std::string> parts;
  const std::string before = event["old_status"].text();
  const std::string after = event["new_status"].text();
  if (before != after) {
    parts.push_back(before.empty() ? "as " + after : after.empty() ? "was " + before : before + " -> " + after);
  }
  if (event["previous_version"]) {
    parts.push_back("version " + event["previous_version"].text() + " -> " + event["version"].text("none"));
  } else if (event["version"] && (before.empty() || after.empty())) {
    parts.push_back("version " + event["version"].text());
  }
  for (const Document& changed : event["changed"].items()) {
    if (changed.is("weight")) {
      parts.push_back("weight " + event["old_weight"].text("100") + " -> " + event["new_weight"].text("100"));
    } else if (changed.is("check") || changed.is("other")) {
      parts.emplace_back(changed.is("check") ? "a check has changed" : "other fields have changed");
    } else if (!changed.is("status") && !changed.is("drain")) {
      // An update through Consul's API starts an incarnation too, so this need not be a new process.
      parts.push_back(changed.is("incarnation") ? "registered anew" : "new " + changed.text());
    }
  }
  if (event["absent_id"]) parts.emplace_back("while it was not registered");
  parts.push_back(event["reason"].text());
  if (event["served_by"]) parts.push_back("the reserve " + event["served_by"].text() + " gets calls");
  if (event["began_at"]) {
    const bool is_of_outage = is_one_of(event["cause"].text(), {"outage_began", "outage_ended"});
    parts.push_back((is_of_outage ? "the outage began at " : "the failover began at ") +
                    event_time_text(event["began_at"]));
  }
  if (event["away_since"]) parts.push_back("away since " + event_time_text(event["away_since"]));
  if (event["until"]) parts.push_back("until " + event_time_text(event["until"]));
  std::string details = joined(parts, "; ");
  if (details.empty() && event["cause"].is("changed"))
    details = event["changed"].items().empty() ? "the same status, address and metadata" : "its override has changed";
  return joined({event["reserve"] ? "reserve" : "", details}, "; ");
}

std::string by_text(const Document& event_or_override) {
  const std::string author = event_or_override["by"].text();
  return author.empty() || event_or_override["forwarded"] ? author : "by " + author;
}

}  // namespace muster::cli
