#include "client/cli/change/batch.hpp"

#include <optional>
#include <utility>

#include "client/cli/output.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/split/instances.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

struct BatchResult {
  std::vector<Document> rows;
  std::optional<Error> error;  ///< The one that stopped the batch, or else the last.
  bool stopped = false;
  std::int64_t done = 0;
  std::int64_t unconfirmed = 0;
  std::int64_t isolated = 0;
  std::string last_warning;
};

void note_warning(const Admin::Response& response, BatchResult& result) {
  if (!response.warning.empty() && std::exchange(result.last_warning, response.warning) != response.warning)
    note("warning: " + response.warning);
}

/// On a shared host, a token with operate:PATTERN must still reach all instances of its own team.
bool is_of_other_team(const Error& error) {
  return error.role.starts_with("operate:");
}

void reaffirm(Session& session, const Batch& batch, BatchResult& result) {
  if (batch.as_wanted.empty() || !session.may_lack_writes()) return;
  for (const Document& instance : batch.as_wanted) {
    const auto response = batch.write(instance["service"].text(), instance["id"].text());
    if (response) {
      note_warning(*response, result);
    } else if (!is_one_of(response.error().problem, {"unknown-instance", "cancelled", "drained-by-others"}) &&
               !is_of_other_team(response.error())) {
      result.error = response.error();
      return;
    }
  }
}

Document write_one(Session& session, const Batch& batch, const Document& row, BatchResult& result) {
  const auto response = batch.write(row["service"].text(), row["id"].text());
  if (!response) {
    const Error& error = response.error();
    if (error.problem == "drained-by-others") return row.with("result", "kept");
    // One that has left meanwhile gets no calls, and needs no weight.
    if (batch.instances.size() > 1 && is_one_of(error.problem, {"unknown-instance", "cancelled"})) {
      return row.with("result", "gone");
    }
    result.error = error;
    result.stopped = batch.stops_at_failure || error.kind != ErrorKind::refused || error.status == 400 ||
                     error.status == 401 || (error.status == 403 && !is_of_other_team(error));
    // Without a response, nobody knows whether the node has done it.
    return row.with("result", error.kind == ErrorKind::unavailable ? "unknown" : "failed").with("error", error.message);
  }
  session.heard(response->node, response->isolated);
  ++result.done;
  note_warning(*response, result);
  if (response->isolated) ++result.isolated;
  if (response->acknowledged.find("no peer in time") != std::string::npos) ++result.unconfirmed;
  return row.with("result", "done")
      .with("acknowledged", response->acknowledged)
      .with("instance", Document::parse(response->body));
}

void print_batch(const Batch& batch, const BatchResult& result, bool dry_run) {
  Table table({"SERVICE", "ID", "ADDRESS", "RESULT", "BEFORE"});
  for (std::size_t at = 0; at < result.rows.size(); ++at) {
    const Document& instance = batch.instances[at];
    table.add({shown_service(instance["service"].text()), instance["id"].text(), endpoint_of(instance),
               joined({instance["action"].text(), in_words(result.rows[at]["result"])}, ": "), batch.before(instance)});
  }
  for (const Document& one : batch.kept) {
    table.add({shown_service(one["service"].text()), one["id"].text(), endpoint_of(one), "kept", batch.before(one)});
  }
  table.print();
  const std::string all = counted(std::ssize(result.rows), "instance");
  const std::string end = batch.kept.empty() ? "." : "; " + std::to_string(batch.kept.size()) + " kept as before.";
  if (!batch.refusal.empty()) return print_line("Dry run: this plan would be refused.");
  if (dry_run) return print_line("Dry run: " + all + " would be " + batch.participle + end);
  const bool complete = result.done == std::ssize(result.rows);
  print_line((complete ? all : std::to_string(result.done) + " of " + all) + " " + batch.participle + end);
}

}  // namespace

void nothing_selected(Session& session, const Arguments& arguments, std::vector<std::string> other_ids) {
  std::string doubt;
  if (arguments.has("ID")) {
    doubt = session.doubt_about(arguments.text("SERVICE"), arguments.text("ID"), std::move(other_ids));
  } else if (arguments.has("SERVICE")) {
    doubt = session.doubt_about(arguments.text("SERVICE"));
  }
  throw Failure(exit_failed, (doubt.empty() ? "no instance matches" : doubt) + "; nothing was changed");
}

std::string state_before(const Document& instance) {
  return instance["override"] ? override_text(instance["override"])
                              : instance["status"].text("-") + (is_out_by_split(instance) ? " (split)" : "");
}

void note_split_instances(const std::vector<Document>& instances) {
  std::vector<std::string> names;
  for (const Document& instance : instances)
    if (has_no_share(instance)) names.push_back(name_of(instance));
  if (names.empty()) return;
  note("these stay out of service, since a split gives their version no calls: " + first_of(names) +
       "; `muster split` shows and changes it");
}

void run_batch(Session& session, const Arguments& arguments, const Batch& batch) {
  const bool dry_run = arguments.has("--dry-run");
  if (!dry_run && !batch.refusal.empty()) throw Failure(exit_failed, batch.refusal);
  BatchResult result;
  Progress progress;
  for (const Document& instance : batch.instances) {
    progress.show(std::to_string(result.done) + " of " + counted(std::ssize(batch.instances), "instance") + " " +
                  batch.participle);
    Document row = Document::object(
        {{"service", instance["service"]}, {"id", instance["id"]}, {"result", dry_run ? "planned" : "not_tried"}});
    if (instance["action"]) row = row.with("action", instance["action"]);
    result.rows.push_back(dry_run || result.stopped ? row : write_one(session, batch, row, result));
  }
  if (!dry_run && !result.stopped) reaffirm(session, batch, result);
  progress.clear();
  if (session.json()) {
    for (const Document& one : batch.kept) {
      result.rows.push_back(Document::object(
          {{"service", one["service"]}, {"id", one["id"]}, {"result", "kept"}, {"override", one["override"]}}));
    }
    session.print(Document::object({{"dry_run", Document::boolean(dry_run)}, {"results", result.rows}}));
  } else {
    print_batch(batch, result, dry_run);
  }
  if (!batch.refusal.empty()) throw Failure(exit_failed, batch.refusal);
  if (result.error) throw failure_of(*result.error);
  if (result.isolated > 0) {
    throw Failure(exit_failed,
                  "only an isolated node has " + counted(result.isolated, "change") +
                      "; callers that use other nodes see nothing of it until the nodes are connected again");
  }
  if (result.unconfirmed > 0) {
    note("warning: no second node confirmed " + counted(result.unconfirmed, "change") + " in time; see `muster diff`");
  }
}

}  // namespace muster::cli
