#include <algorithm>
#include <ranges>
#include <set>

#include "client/cli/change/batch.hpp"
#include "client/cli/change/commands.hpp"
#include "client/cli/history/period.hpp"
#include "client/cli/output.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

/// The deregistrations that SERVICE, --by and --since select, newest first.
std::vector<Document> read_deregistrations(Session& session, const Arguments& arguments) {
  const auto since = history::period_of(arguments).since;
  Admin::Query query;
  if (arguments.has("SERVICE")) query.emplace_back("service", arguments.text("SERVICE"));
  if (arguments.has("--by")) query.emplace_back("by", arguments.text("--by"));
  const Document list = session.read(session.admin().request({.path = "/v1/deregistrations", .query = query}));
  std::vector<Document> rows = list["instances"].items();
  const auto older = std::erase_if(rows, [&](const Document& row) { return since && moment_of(row["at"]) < since; });
  if (list["truncated"] && older == 0)
    note("warning: the node lists only the newest deregistrations; select by SERVICE or --by to get the others");
  return rows;
}

int list_deregistrations(const Session& session, const std::vector<Document>& rows) {
  if (session.json()) {
    session.print(Document::object({{"instances", rows}}));
  } else {
    Table table({"SERVICE", "ID", "ADDRESS", "DEREGISTERED", "BY", "RETURNS"});
    for (const Document& row : rows) {
      table.add({shown_service(row["service"].text()), row["id"].text(), endpoint_of(row), time_since(row["at"]),
                 row["by"].text("-"), row["checked"] ? "at once" : "with its next heartbeat"});
    }
    table.print();
  }
  note(rows.empty() ? "there is nothing to restore"
                    : "`muster restore SERVICE [ID...]` or `muster restore --by NAME` brings them back");
  return exit_done;
}

[[noreturn]] void nothing_to_restore(const Arguments& arguments, const std::string& what) {
  const bool is_filtered = arguments.has("--by") || arguments.has("--since");
  throw Failure(
      exit_failed,
      "there is no " + std::string(is_filtered ? "such " : "") + "deregistration" + what +
          " to undo; nothing was changed. `muster restore` lists those of the last hour, apart "
          "from restored instances that await their heartbeat. Eureka and Nacos clients return by themselves");
}

/// Leaves only the named instances in the batch. One that is registered is kept, so that the command can be repeated.
void select_named_ids(Session& session, const Arguments& arguments, Batch& batch) {
  const auto named = std::ranges::to<std::set>(arguments.texts("ID"));
  std::vector<std::string> listed(batch.instances.size());
  std::ranges::transform(batch.instances, listed.begin(), [](const Document& row) { return row["id"].text(); });
  std::erase_if(batch.instances, [&](const Document& row) { return !named.contains(row["id"].text()); });
  for (const std::string& id : named) {
    if (std::ranges::contains(listed, id)) continue;
    const auto found = session.admin().instance(arguments.text("SERVICE"), id);
    if (!found && found.error().kind == ErrorKind::refused && found.error().status != 403)
      nothing_to_restore(arguments, " of \"" + id + "\"" + did_you_mean(id, listed));
    batch.kept.push_back(session.read(found));
  }
}

void note_returns(const std::vector<Document>& rows, const std::set<std::string>& restored) {
  std::vector<std::string> checked;
  std::vector<std::string> leased;
  for (const Document& row : rows)
    if (restored.contains(key_of(row))) (row["checked"] ? checked : leased).push_back(name_of(row));
  if (!checked.empty()) note("these are back, and get calls when their check passes: " + first_of(checked));
  if (!leased.empty()) note("these return with their next heartbeat, if they still run: " + first_of(leased));
}

int run_restore(const Arguments& arguments) {
  Session session(arguments);
  Batch batch{.participle = "restored", .instances = read_deregistrations(session, arguments)};
  if (!arguments.has("SERVICE") && !arguments.has("--by")) return list_deregistrations(session, batch.instances);
  if (arguments.has("ID")) select_named_ids(session, arguments, batch);
  if (batch.instances.empty() && batch.kept.empty())
    nothing_to_restore(arguments,
                       arguments.has("SERVICE") ? " in the service \"" + arguments.text("SERVICE") + "\"" : "");
  std::set<std::string> restored;
  batch.write = [&](const std::string& service, const std::string& id) {
    auto response = session.admin().request({.method = "PUT", .path = Admin::instance_path(service, id) + "/restore"});
    if (response) restored.insert(service + "/" + id);
    return response;
  };
  batch.before = [](const Document& row) {
    return row["at"] ? joined({"deregistered", time_since(row["at"]), by_text(row)}, " ") : state_before(row);
  };
  try {
    run_batch(session, arguments, batch);
  } catch (const Failure&) {
    note_returns(batch.instances, restored);
    throw;
  }
  note_returns(batch.instances, restored);
  return exit_done;
}

}  // namespace

Command restore_command() {
  return {.name = "restore",
          .summary = "Undo deregistrations of the last hour",
          .description =
              "Without a SERVICE or --by, it only lists what can be restored. An instance with a check is registered "
              "again at once. One that uses muster's clients or `muster register` returns with its next heartbeat, if "
              "it still runs. Eureka and Nacos clients return by themselves.",
          .parameters = {{.name = "SERVICE", .help = "Only instances of this service"},
                         {.name = "ID", .help = "Only the instance with this id", .repeats = true},
                         {.name = "--by", .value = "NAME", .help = "Only what this token or address has deregistered"},
                         {.name = "--since",
                          .value = "TIME",
                          .help = "Only deregistrations since an age (10m) or a time (03:15)"},
                         dry_run_parameter()},
          .examples = {"muster restore", "muster restore orders o1 o2", "muster restore --by cleanup --since 10m"},
          .run = run_restore};
}

}  // namespace muster::cli
