#include "client/cli/split/split.hpp"

#include <optional>

#include "client/cli/output.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/split/consequences.hpp"
#include "client/cli/split/requests.hpp"
#include "client/cli/split/verdict.hpp"
#include "client/cli/split/words.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

void check_split_options(const Arguments& arguments) {
  for (const std::string name : {"--guard", "--force"}) {
    if (arguments.has(name) && !arguments.has("SHARE"))
      throw Failure(exit_usage, name + " needs a SERVICE and its shares, such as orders 2.0=5");
  }
  for (const std::string name : {"--end", "--wait"})
    if (arguments.has(name) && !arguments.has("SERVICE")) throw Failure(exit_usage, name + " needs a SERVICE");
  if (arguments.has("--end") && (arguments.has("SHARE") || arguments.has("--wait")))
    throw Failure(exit_usage, "--end cannot be combined with shares or --wait");
}

void print_split_result(const Session& session, const Document& split) {
  if (session.json()) {
    session.print(Document::object({{"split", split}}));
  } else if (split) {
    print_split(split);
  }
}

/// A mistyped name must not pass for a service without a split.
void require_known_service(Session& session, const std::string& service) {
  const std::string doubt = session.doubt_about(service);
  if (doubt.empty()) return;
  if (service.contains('=')) throw Failure(exit_usage, "name the SERVICE before its shares, such as orders " + service);
  throw Failure(exit_failed, doubt);
}

void check_split_write(const Admin::Response& response) {
  if (!response.warning.empty()) note("warning: " + response.warning);
  if (response.isolated) {
    throw Failure(exit_failed,
                  "only an isolated node has this change; callers that use other nodes see nothing of it until the "
                  "nodes are connected again");
  }
  if (response.acknowledged.contains("no peer in time"))
    note("warning: no second node confirmed the change in time; see `muster diff`");
}

int list_splits(Session& session) {
  session.prefer_ready_node();
  const std::vector<Document> splits = session.read(session.admin().request({.path = "/v1/alerts"}))["splits"].items();
  if (splits.empty()) note("no service has a split");
  if (session.json()) {
    session.print(Document::object({{"splits", splits}}));
  } else {
    print_splits(splits);
  }
  return exit_done;
}

int end_split(Session& session, const std::string& service) {
  const Document earlier = read_split(session, service);
  if (!earlier) require_known_service(session, service);
  const Versions versions = read_versions(session, service);
  // Also without a split, since an absent node may have one.
  const auto response = session.admin().request({.method = "DELETE", .path = split_path(service)});
  session.read(response);
  print_split_result(session, {});
  if (!session.json())
    print_line(earlier ? "Ended the split of " + shown_service(service) + "."
                       : shown_service(service) + " has no split.");
  note_end_of_split(versions);
  check_split_write(*response);
  return exit_done;
}

int await_split(Session& session, const Document& split, std::chrono::milliseconds timeout) {
  const EndOfWait end = wait_for_verdict(session, split, timeout);
  print_split_result(session, end.split);
  if (!end.failure.empty()) throw Failure(exit_failed, end.failure);
  return exit_done;
}

int show_split(Session& session, const std::string& service, std::optional<std::chrono::milliseconds> timeout) {
  const Document split = read_split(session, service);
  if (!split) require_known_service(session, service);
  if (timeout && has_judged_version(split)) return await_split(session, split, *timeout);
  print_split_result(session, split);
  const std::string name = shown_service(service);
  // Somebody may have rolled the canary back, and then a pipeline must not go on.
  if (timeout) throw Failure(exit_failed, name + (split ? " has no version with a share to judge" : " has no split"));
  if (!split && !session.json()) print_line(name + " has no split.");
  return exit_done;
}

[[noreturn]] void split_refused(Session& session, const std::string& service, const Error& error,
                                const std::vector<std::string>& kept_out, const Versions& versions) {
  const Failure failure = failure_of(error);
  std::string text = failure.what();
  if (error.problem == "no-calls-left") {
    if (const std::string doubt = session.doubt_about(service); !doubt.empty())
      throw Failure(exit_failed, doubt + "; nothing was changed. Add --force to split it before it registers");
    note(shown_service(service) + ": " + known_versions_text(versions));
  }
  if (!kept_out.empty() && is_one_of(error.problem, {"no-calls-left", "invalid-field"}))
    text += " The request kept these at 0%: " + first_of(kept_out) +
            ". Name one to give it a share; --end forgets them all.";
  throw Failure(failure.code(), text);
}

int set_split(Session& session, const Arguments& arguments, const Shares& named,
              std::optional<std::chrono::milliseconds> timeout) {
  const std::string service = arguments.text("SERVICE");
  const Document earlier = read_split(session, service);
  const Versions versions = read_versions(session, service);
  if (!arguments.has("--force")) refuse_mistyped_versions(earlier, named, versions);
  const std::vector<std::string> kept_out = versions_to_keep_out(earlier, named, versions);
  const Document body = Document::object({{"shares", shares_document(named, kept_out)},
                                          {"guard", Document::boolean(arguments.has("--guard"))},
                                          {"force", Document::boolean(arguments.has("--force"))}});
  const auto response = session.admin().request({.method = "PUT", .path = split_path(service), .body = body.json()});
  if (!response) split_refused(session, service, response.error(), kept_out, versions);
  const Document split = session.read(response);
  const bool waits = timeout && has_judged_version(split) && !response->isolated;
  if (!waits) print_split_result(session, split);
  note_consequences(earlier, split, named, versions);
  check_split_write(*response);
  if (!waits) return exit_done;
  note("the split is set; waiting for the verdict");
  return await_split(session, split, *timeout);
}

int run_split(const Arguments& arguments) {
  check_split_options(arguments);
  const Shares named = parse_shares(arguments.texts("SHARE"));
  const auto timeout = arguments.duration("--wait");
  Session session(arguments);
  if (!arguments.has("SERVICE")) return list_splits(session);
  if (arguments.has("--end")) return end_split(session, arguments.text("SERVICE"));
  if (named.empty()) return show_split(session, arguments.text("SERVICE"), timeout);
  return set_split(session, arguments, named, timeout);
}

}  // namespace

Command split_command() {
  return {
      .name = "split",
      .summary = "Give versions of a service their shares of the calls",
      .description =
          "A version is the metadata `version` of an instance. The versions that you do not name share the rest. A "
          "share of 0 takes a version out of service, also its instances that start later; callers that know no "
          "weights can follow no other share. New shares replace the earlier ones, but a version that has 0, or that "
          "the guard has taken back, stays at 0 until you name it or end the split. Without shares, the command shows "
          "the split, and without a service all splits. --wait exits with 0 when each named version with a share has "
          "passed. It exits with 1 if one fails, the split changes or ends, or the time is up, and leaves the split "
          "as it is.",
      .parameters = {{.name = "SERVICE", .help = "The service"},
                     {.name = "SHARE", .help = "VERSION=PERCENT, such as 2.0=5 or 2.0=0.5%", .repeats = true},
                     {.name = "--guard", .help = "Let the nodes take back a version whose calls fail more often"},
                     {.name = "--wait", .value = "TIME", .help = "Wait this long for the verdict. 0 looks only once"},
                     {.name = "--force", .help = "Go on even if a name looks mistyped, or no instance would get calls"},
                     {.name = "--end", .help = "End the split, so that all versions get calls"}},
      .examples = {"muster split orders 2.0=5 --guard --wait 10m", "muster split orders 2.0=0",
                   "muster split orders --end"},
      .run = run_split};
}

}  // namespace muster::cli
