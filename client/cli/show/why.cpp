#include <algorithm>

#include "client/cli/absent_overrides.hpp"
#include "client/cli/history/event_pages.hpp"
#include "client/cli/output.hpp"
#include "client/cli/selection.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/service_rows.hpp"
#include "client/cli/session.hpp"
#include "client/cli/show/callers.hpp"
#include "client/cli/show/commands.hpp"
#include "client/cli/show/flapping.hpp"
#include "client/cli/show/refusals.hpp"
#include "client/cli/show/releases.hpp"
#include "client/cli/show/states.hpp"
#include "client/cli/split/words.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/times.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

/// A check of Consul's catalog that has only a status is stored as a TTL of one year.
constexpr std::int64_t endless_ttl_s = 31'536'000;

std::string place_of_renewals(const Document& instance) {
  const Document java = instance["renews_at"];
  if (!java) return instance["home_node"].text("its node");
  return java.is("unknown") || java.is("server") ? "a Eureka server" : "the Eureka server " + java.text();
}

void add_check(Table& table, const Document& check) {
  if (check["kind"].is("none")) return table.add({"Check", "none; it stays until it is deregistered"});
  if (check["kind"].is("ttl") && check["interval_s"].number() == endless_ttl_s)
    return table.add({"Check", "it keeps its status until the next one is sent"});
  const std::string port = check["port"] ? "at port " + check["port"].text() : "";
  table.add({"Check", joined({check["kind"].text(), check["path"].text(check["service"].text()), port,
                              "every " + check["interval_s"].text() + "s"},
                             " ")});
  if (check["verify"] || check["kind"].is("https"))
    table.add({"Certificate", check["verify"] ? "is verified" : "is not verified"});
  if (const Document last = check["last"]) {
    const std::string witness = last["confirmed_by"] ? "confirmed by " + last["confirmed_by"].text() : "";
    table.add({"Last result", joined({last["detail"].text(),
                                      "seen by " + last["node"].text() + " " + time_since(last["at"]), witness})});
  }
}

/// When callers stop getting an instance that is UP without a sign of life. None if the node does not tell.
std::optional<Moment> end_of_patience(Session& session, const Document& instance) {
  if (session.isolated()) return std::nullopt;
  std::optional<Moment> end;
  if (instance["check"]) {
    const auto node = session.admin().request({.path = "/v1/node"});
    if (!node || !instance["lease"]["evidence"].is("service_short")) return end;
    const Document limit = Document::parse(node->body)["config"]["self_preservation.preserve_max_infrastructure_s"];
    for (const Document& why : instance["why"].items()) {
      const auto since = moment_of(why["since"]);
      if (limit && since && why["cause"].is("late")) end = *since + std::chrono::seconds(limit["value"].number());
    }
  } else if (instance["lease"]["state"].is("preserved")) {
    for (const Document& scope : session.read(session.admin().self_preservation())["scopes"].items()) {
      for (const Document& key : scope["preserved"].items())
        if (name_of(key) == name_of(instance)) end = std::max(end, moment_of(scope["until"]));
    }
  }
  return end;
}

/// Continues "callers still get it" with how long, and why.
std::string patience_text(Session& session, const Document& instance) {
  if (!instance["status"].is("UP") || instance["lease"]["state"].is("ok")) return "";
  std::string text;
  if (const auto end = end_of_patience(session, instance); end && *end > current_moment())
    text = " until " + clock_text(*end) + " (" + time_until(time_text(*end)) + ")";
  const Document evidence = instance["lease"]["evidence"];
  if (evidence.is("service_short")) text += ", because too few other instances work";
  if (evidence.is("port_open")) text += ", because its port is open";
  return text;
}

void add_notes(Table& table, const Document& instance) {
  const Document metadata = instance["metadata"];
  if (metadata["muster-stale"]) {
    table.add({"Stale", "the link " + metadata["muster-origin"].text("-") +
                            " cannot read its source, so the original may be gone; see the log of muster-sync"});
  } else if (const Document blind = instance["not_probed"]) {
    table.add({"Note", "a crash would not be detected: " + blind["reason"].text()});
  }
  if (metadata["muster-warning"]) table.add({"Note", "a check of its original warns"});
  if (api_of(instance) == "Consul" && !is_copy(instance) && instance["reported_status"].is("DOWN")) {
    table.add({"Note", "GET /v1/health/checks/" + instance["service"].text() +
                           " at the port of Consul's API shows the name and output of each check"});
  }
}

/// Continues the advice to deregister the instance.
std::string cost_of_cancel(Session& session, const Document& instance) {
  if (!instance["status"].is("UP")) return "";
  const Document service = read_service_row(session, instance["service"].text());
  if (!loses_last_up(service, is_reserve(instance) ? 0 : 1, is_reserve(instance) ? 1 : 0)) return "";
  const bool has_reserve = service["reserves"]["idle"].number() > 0 || (service["reserves"] && !is_reserve(instance));
  const std::string outcome = has_reserve ? "get the reserve" : "find none";
  return " (it is the last one that is UP, so that needs --force, and callers then " + outcome + ")";
}

void add_state(Table& table, Session& session, const Document& instance) {
  if (does_not_respond(instance)) table.add({"Problem", "it does not respond"});
  table.add({"Status", status_with_state(instance)});
  if (const std::string reason = reason_of(instance); !reason.empty())
    table.add({"Why", reason + patience_text(session, instance)});
  const std::string zone = instance["zone"] ? "zone " + instance["zone"].text() : "";
  const std::string host = instance["host_name"].is(instance["address"].text()) ? "" : instance["host_name"].text();
  table.add({"Address", joined({endpoint_of(instance), host, zone})});
  const Document lease = instance["lease"];
  if (instance["check"]) {
    add_check(table, instance["check"]);
  } else {
    const std::string state = has_crashed(instance) ? "" : lease["state"].text() + "; ";
    table.add({"Lease", state + "lasts " + lease["duration_s"].text() + "s, to be renewed every " +
                            lease["interval_s"].text() + "s at " + place_of_renewals(instance)});
  }
  if (lease["successor"]) table.add({"Successor", name_of(lease["successor"])});
  if (std::ranges::any_of(instance["why"].items(), [](const Document& why) { return why["cause"].is("suspected"); })) {
    if (!lease["successor"]) table.add({"Successor", "an instance of a service that this token may not read"});
    table.add({"Cure", "if " + instance["id"].text() + " is dead, deregister it with `muster cancel " +
                           name_of(instance) + "`" + cost_of_cancel(session, instance) +
                           "; if it still runs, register it again"});
  }
  table.add({"Registered", time_since(instance["registered_at"]) + ", through the " + api_of(instance) + " API"});
  for (const auto& [key, change] : instance["metadata_overrides"].members()) {
    table.add({"Override", key + " was " + (change["value"] ? "set to " + change["value"].text() : "removed") + ", " +
                               time_since(change["since"]) + "; registered: " + change["registered"].text("nothing")});
  }
  add_notes(table, instance);
}

/// What callers say about the instance and its service, and how the service is split.
void add_release(Table& table, const Document& found, const std::string& id) {
  std::vector<Document> avoided = found["avoided"].items();
  std::ranges::stable_partition(avoided, [&](const Document& one) { return one["id"].is(id); });
  if (!avoided.empty()) table.add({"Avoided", avoided_text(avoided)});
  const Document split = found["split"];
  if (!split) return;
  table.add({"Split", shares_text(split) + "; " + origin_of_split(split)});
  for (const Document& sentence : split["notes"].items()) table.add({"", sentence.text()});
}

void print_why(Session& session, const Document& found, const std::string& service, const std::string& id) {
  const auto events = found["events"].items();
  Table state({"", ""});
  // The rows of an only instance that does not respond say all there is to say, with the time of its first timeout.
  const bool is_told_below =
      found["service"]["instances"].is("1") && does_not_respond(found["instance"]) && !found["service"]["own"];
  if (const std::string text = state_text(found["service"]); !text.empty() && !is_told_below)
    state.add({"Service", text});
  state.add({"Instance", shown_service(service) + " " + id});
  if (const Document flapping = found["flapping"]) {
    state.add({"Flapping",
               flapping_text(flapping) + "; without a further failure, this ends " + time_until(flapping["until"])});
  }
  if (const auto others = found["other_flapping"].items(); !others.empty() && !found["flapping"])
    state.add({"Flapping", "another instance, " + others.front()["id"].text() + ": " + flapping_text(others.front())});
  if (const auto refusals = found["refused_registrations"].items(); !refusals.empty())
    state.add({"Refused", refusals_text(refusals)});
  if (const auto parts = nacos_parts(service); !parts.empty()) {
    state.add({"Namespace", parts[0]});
    state.add({"Group", parts[1]});
  }
  if (found["instance"]) {
    add_state(state, session, found["instance"]);
  } else {
    state.add({"Status", "not registered"});
    const Document left = last_departure(events);
    if (left) state.add({"Why", "it " + departure_text(events)});
    const std::string host = left["host_name"].is(left["address"].text()) ? "" : left["host_name"].text();
    if (left["address"]) state.add({"Last address", joined({left["address"].text(), host})});
    if (found["override"]) state.add({"If it returns", "it is still " + override_text(found["override"])});
  }
  add_release(state, found, id);
  state.print();
  print_line();
  print_calls(found["calls"], found["troubled_callees"].items());
  Table table({"TIME", "EVENT", "BY", "DETAILS"});
  for (const Document& event : events) {
    table.add({event_time_text(event["at"]), event_words(event), event["by"].text("-"), details_of(event)});
  }
  table.print();
  if (found["previous"]) {
    print_line("These are its last 20 events; `muster events` has more.");
  } else if (const auto since = moment_of(found["kept_since"]);
             since && !found["partial"] && !history::is_ahead(*since)) {
    print_line("The node's events reach back to " + event_time_text(found["kept_since"]) + ".");
  }
}

/// A failed instance that is no longer registered would otherwise hide behind a healthy one.
void note_recent_failure(Session& session, const std::string& service) {
  const Document page = session.read(session.admin().events({{"service", service}, {"limit", "20"}}));
  std::vector<Document> events = page["events"].items();
  std::erase_if(events,
                [](const Document& one) { return one["reserve"] || (one["cause"].is("cancelled") && !one["remark"]); });
  if (const Document left = last_departure(events))
    note("another instance, " + left["id"].text() + ", " + departure_text(events));
}

/// Returns the id of the instance that flaps most, among those that are no better off than `worst`, or an empty text.
/// So one that has left is chosen only if the service has no instances, and `worst` is null.
std::string flapping_id(Session& session, const std::string& service, const std::vector<Document>& flapping,
                        const Document& worst) {
  constexpr std::size_t asked_max = 10;
  for (std::size_t at = 0; at < std::min(flapping.size(), asked_max); ++at) {
    std::string id = flapping[at]["id"].text();
    if (!worst) return id;
    const auto rows = session.read(session.admin().instances({{"service", service}, {"id", id}}))["instances"].items();
    if (!rows.empty() && rows.front()["health"].is(worst["health"].text())) return id;
  }
  return "";
}

/// Says why the first instance of this page was chosen, if the service has others.
void note_choice(const Document& service, const Document& page) {
  const std::int64_t idle = service["reserves"]["idle"].number();
  const std::int64_t own = page["total"].number();
  const std::int64_t all = service["instances"].number();
  const Document first = page["instances"].items().front();
  const bool is_well = first["health"].is("ok") && (first["why"].items().empty() || is_reserve(first));
  const std::string counted_own = counted(own, own < all ? "own instance" : "instance");
  const std::string rest = ", and this is the first; `muster history` tells of earlier trouble";
  if (is_well && idle > 0 && own_up(service) + idle == all && all > 1)
    note("all " + counted(all, "instance") + " are up or idle reserves" + rest);
  else if (is_well && own > 1)
    note("all " + counted_own + " are up" + rest);
  else if (own > 1)
    note("the service has " + counted_own + ", and this one needs attention first; `muster instances` lists all");
}

/// The own instance that is worst off, or else the last that has left. One that callers avoid is worse off than
/// any that does not fail. Among equals, one that flaps comes first.
std::string id_to_explain(Session& session, const std::string& service, const Document& row,
                          const std::vector<Document>& flapping, const std::vector<Document>& avoided,
                          const std::vector<Document>& refusals) {
  Admin::Query query = own_scope(row.with("name", service));
  query.insert(query.end(), {{"order", "health"}, {"limit", "1"}});
  const Document page = session.read(session.admin().instances(query));
  const auto rows = page["instances"].items();
  if (!avoided.empty() && !rows.empty() && !rows.front()["health"].is("failing")) return avoided.front()["id"].text();
  if (std::string id = flapping_id(session, service, flapping, rows.empty() ? Document() : rows.front()); !id.empty()) {
    note(flapping.size() == 1 ? "this instance is flapping; `muster instances` lists all"
                              : counted(std::ssize(flapping), "instance") + " are flapping, and this one " +
                                    (flapping.front()["id"].is(id) ? "most" : "too"));
    return id;
  }
  if (!rows.empty()) {
    note_choice(row, page);
    if (rows.front()["why"].items().empty()) note_recent_failure(session, service);
    return rows.front()["id"].text();
  }
  if (row["own"]) {
    if (const Document left = last_own_departure(session, service)) return left["id"].text();
    const auto reserves =
        session.read(session.admin().instances({{"service", service}, {"limit", "1"}}))["instances"].items();
    if (!reserves.empty()) return reserves.front()["id"].text();
  }
  std::string id;
  const Document last = history::last_events(session, {{"service", service}}, 20);
  for (const Document& event : last["events"].items()) {
    if (event["old_status"] && !event["new_status"]) id = event["id"].text();
  }
  if (!id.empty()) return id;
  if (!refusals.empty()) throw Failure(exit_failed, "the service has no instances: " + refusals_text(refusals));
  if (last["partial"]) throw Failure(exit_failed, "the service has no instances, and " + gaps_text(last));
  const std::string doubt = doubt_in(page, service);
  const std::string why =
      doubt.empty() ? "its last instance left before the events of " + session.node() + " begin" : doubt;
  throw Failure(exit_failed, why + watched_by_text(session, service));
}

int show_why(const Arguments& arguments) {
  Session session(arguments);
  const std::string service = arguments.text("SERVICE");
  const Document alerts = try_to_read_alerts(session);
  const std::vector<Document> avoided = items_about(alerts["avoided"], service);
  const std::vector<Document> splits = items_about(alerts["splits"], service);
  std::vector<Document> flapping = items_about(alerts["flapping"], service);
  std::vector<Document> refusals = items_about(alerts["refused_registrations"], service);
  const Document row = read_service_row(session, service);
  const std::string id =
      arguments.has("ID") ? arguments.text("ID") : id_to_explain(session, service, row, flapping, avoided, refusals);
  const auto has_id = [&](const Document& one) { return one["id"].is(id); };
  if (arguments.has("ID")) std::erase_if(refusals, [&](const Document& one) { return one["id"] && !has_id(one); });
  const auto own = std::ranges::find_if(flapping, has_id);
  const Document flaps = own == flapping.end() ? Document() : *own;
  std::erase_if(flapping, [&](const Document& one) { return arguments.has("ID") || has_id(one); });
  const Document page = session.read(session.admin().instances({{"service", service}, {"id", id}}));
  const Document events =
      history::last_events(session, {{"service", service}, {"id", id}}, 20, /*with_opt_in_events=*/!session.json());
  Document instance;
  Document orphaned;
  if (const auto rows = page["instances"].items(); !rows.empty()) {
    instance = rows.front();
    // The single document has what rows lack. The instance may have left meanwhile.
    if (const auto single = session.admin().instance(service, id)) {
      for (const auto& [name, value] : Document::parse(single->body).members()) instance = instance.with(name, value);
    }
  } else {
    for (const Document& one : absent_overrides(session, arguments)) {
      if (one["id"].is(id)) orphaned = one["override"];
    }
  }
  if (!instance && !orphaned && !flaps && events["events"].items().empty()) {
    if (!refusals.empty()) throw Failure(exit_failed, "it is not registered: " + refusals_text(refusals));
    if (events["partial"]) throw Failure(exit_failed, "it is not registered, and " + gaps_text(events));
    throw Failure(exit_failed, joined({session.doubt_about(service, id), "the node has no events of this id"}, "; "));
  }
  const Document calls = read_calls(session, service);
  const Document found = Document::object({{"instance", instance},
                                           {"service", row},
                                           {"override", orphaned},
                                           {"flapping", flaps},
                                           {"other_flapping", flapping},
                                           {"avoided", avoided},
                                           {"split", splits.empty() ? Document() : splits.front()},
                                           {"refused_registrations", refusals},
                                           {"events", events["events"]},
                                           {"previous", events["previous"]},
                                           {"calls", calls},
                                           {"troubled_callees", read_troubled_callees(session, calls)},
                                           {"partial", events["partial"]},
                                           {"kept_since", events["kept_since"]}});
  if (session.json()) {
    session.print(found);
  } else {
    print_why(session, found, service, id);
    if (const std::string gaps = gaps_text(events); !gaps.empty()) note(gaps);
  }
  return exit_done;
}

}  // namespace

Command why_command() {
  return {
      .name = "why",
      .summary = "Explain the state of an instance, also after it left",
      .description =
          "Shows its status, each cause with its time and who decided, the callers of its service, and its last 20 "
          "events. It says when the service is on its reserve, and marks those that it calls and that are in trouble.",
      .parameters =
          {{.name = "SERVICE", .help = "The service", .required = true},
           {.name = "ID",
            .help =
                "The id of the instance; without it, the own one that is worst off, is avoided, flaps or left last"}},
      .examples = {"muster why orders", "muster why orders 10.0.0.7:8080"},
      .run = show_why};
}

}  // namespace muster::cli
