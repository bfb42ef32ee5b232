#include <set>

#include "client/cli/absent_overrides.hpp"
#include "client/cli/change/batch.hpp"
#include "client/cli/change/commands.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

/// Returns the different reasons of the drains, in quotes.
std::vector<std::string> drain_reasons(const std::vector<Document>& instances) {
  std::set<std::string> reasons;
  for (const Document& instance : instances) {
    const std::string reason = instance["override"]["reason"].text();
    if (is_drained(instance)) reasons.insert(reason.empty() ? "none" : "\"" + reason + "\"");
  }
  return {reasons.begin(), reasons.end()};
}

[[noreturn]] void nothing_to_undrain(Session& session, const Arguments& arguments) {
  std::vector<std::string> ids;
  for (const Document& row : absent_overrides(session, arguments)) ids.push_back(row["id"].text());
  nothing_selected(session, arguments, ids);
}

bool has_reason(const Document& row, const Arguments& arguments) {
  return !arguments.has("--reason") || row["override"]["reason"].is(arguments.text("--reason"));
}

/// Names the selected instances that get no calls all the same, since they say so themselves.
void report_still_out(const std::vector<Document>& rows) {
  std::vector<std::string> disabled;
  std::vector<std::string> others;
  for (const Document& row : rows) {
    if (!row["reported_status"] || row["reported_status"].is("UP") || row["status"].is("UP")) continue;
    (is_disabled(row) ? disabled : others).push_back(name_of(row));
  }
  if (!others.empty()) note("these do not report UP themselves, so they still get no calls: " + first_of(others));
  if (!disabled.empty())
    note("these registered through Nacos as disabled; `muster enable` puts them online: " + first_of(disabled));
}

int run_undrain(const Arguments& arguments) {
  Session session(arguments);
  Batch batch{.participle = "undrained",
              .write = [&](const auto& service, const auto& id) { return session.admin().undrain(service, id); },
              .before = state_before};
  // The absent ones are read before and after, so that none is missed that leaves or returns meanwhile.
  SelectedAbsent absent = select_absent(session, arguments);
  std::vector<Document> rows = select_for_write(session, arguments).instances;
  for (const Document& row : select_absent(session, arguments).rows) absent.rows.push_back(row);
  std::set<std::string> seen;
  for (const Document& row : rows) seen.insert(key_of(row));
  for (const Document& row : absent.rows) {
    if (seen.insert(key_of(row)).second) rows.push_back(row);
  }
  std::erase_if(absent.doubtful,
                [&](const Document& row) { return seen.contains(key_of(row)) || !has_reason(row, arguments); });
  if (rows.empty() && absent.doubtful.empty()) nothing_to_undrain(session, arguments);
  for (const Document& row : rows) {
    if (!row["override"]) {
      // The write would also end an unseen drain with another reason.
      if (!arguments.has("--reason")) batch.as_wanted.push_back(row);
      continue;
    }
    const bool ends = has_reason(row, arguments) && (is_drained(row) || arguments.has("ID"));
    (ends ? batch.instances : batch.kept).push_back(row);
  }
  if (const auto reasons = drain_reasons(batch.instances); reasons.size() > 1 && !arguments.has("--force")) {
    batch.refusal = "these drains have different reasons: " + first_of(reasons) +
                    "; nothing was changed. Choose one with --reason, or end all with --force";
  } else if (const auto others = drain_reasons(batch.kept); batch.instances.empty() && !others.empty()) {
    batch.refusal = "no selected drain has this reason, only " + first_of(others) + "; nothing was changed";
  }
  run_batch(session, arguments, batch);
  if (!batch.kept.empty()) note("`muster undrain SERVICE ID` ends a drain or override that was kept");
  report_still_out(rows);
  if (!absent.doubtful.empty()) throw Failure(exit_failed, doubtful_text(absent.doubtful));
  return exit_done;
}

}  // namespace

Command undrain_command() {
  return {.name = "undrain",
          .summary = "End drains",
          .description =
              "Refuses if the selected drains have different reasons. Another status that was set through the Eureka "
              "API is ended only if you name the instance. It covers instances that are not registered now, "
              "by SERVICE, ID, --drained, --address and --host. It exits with 1 if it may have missed one of them.",
          .parameters = with_selection({{.name = "--reason", .value = "TEXT", .help = "Only drains with this reason"},
                                        {.name = "--force", .help = "End the drains even if their reasons differ"},
                                        dry_run_parameter()}),
          .examples = {"muster undrain --address 10.0.0.7 --reason 'kernel update'", "muster undrain orders o1"},
          .run = run_undrain};
}

}  // namespace muster::cli
