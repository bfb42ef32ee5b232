#include <strings.h>

#include <algorithm>
#include <set>

#include "client/cli/absent_overrides.hpp"
#include "client/cli/change/batch.hpp"
#include "client/cli/change/commands.hpp"
#include "client/cli/owner.hpp"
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

/// Whether the drain has the owner and the reason that the arguments ask for.
bool is_meant(const Document& drain, const Arguments& arguments) {
  return (!arguments.has("--owner") || drain["owner"].is(arguments.text("--owner"))) &&
         (!arguments.has("--reason") || drain["reason"].is(arguments.text("--reason")));
}

bool has_meant_drain(const Document& row, const Arguments& arguments) {
  return is_meant(row["override"], arguments) ||
         std::ranges::any_of(drains_of(row), [&](const Document& drain) { return is_meant(drain, arguments); });
}

/// Says whose drains were ended without --owner, and which drains still keep calls away.
void report_owners(const std::vector<Document>& rows, const Arguments& arguments) {
  std::set<std::string> ended;
  std::vector<std::string> left;
  for (const Document& row : rows) {
    if (!row["override"]["drains"] && !arguments.has("--owner")) continue;
    const std::vector<Document> drains = drains_of(row);
    const auto ends = [&](const Document& drain) { return is_meant(drain, arguments); };
    const bool ends_all = ends(row["override"]) && std::ranges::none_of(drains, ends);
    std::vector<std::string> others;
    for (const Document& drain : drains) {
      if (ends_all || ends(drain)) {
        if (drain["owner"]) ended.insert(drain["owner"].text());
      } else if (!drain["value"].is("UP")) {
        others.push_back(drain["owner"].text("no owner"));
      }
    }
    if (!others.empty()) left.push_back(name_of(row) + " (" + joined(others) + ")");
  }
  if (!ended.empty() && !arguments.has("--owner"))
    note(std::string(arguments.has("--dry-run") ? "this would end" : "this ended") + " the drains of these owners: " +
         joined(std::vector<std::string>(ended.begin(), ended.end())) + "; --owner ends only your own");
  if (!left.empty()) note("these stay drained by others: " + first_of(left));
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

/// The instances that the selection would also have if an absent node had drained them.
std::vector<Document> select_possibly_drained(Session& session, Arguments arguments) {
  constexpr std::size_t instances_max = 1000;  // each costs a write, and --drained alone covers the whole registry
  const std::vector<std::string> statuses = arguments.texts("--status");
  const bool by_status = std::ranges::any_of(
      statuses, [](const std::string& one) { return ::strcasecmp(one.c_str(), "OUT_OF_SERVICE") == 0; });
  if (!by_status && !arguments.has("--drained")) return {};
  arguments.values.erase("--drained");
  if (by_status) arguments.values.erase("--status");
  std::vector<Document> rows;
  read_selection(session, arguments, [&](const Document& row) {
    if (!row["override"] && rows.size() <= instances_max) rows.push_back(row);
  });
  if (rows.size() <= instances_max) return rows;
  note("warning: an absent node may have drained any of more than " + std::to_string(instances_max) +
       " instances; to end such drains, select by SERVICE, --address or --host alone");
  return {};
}

/// Whoever selects drains, and not only instances, means those of reserves too.
std::vector<Document> select_to_undrain(Session& session, const Arguments& arguments) {
  Selected selected = select_for_write(session, arguments);
  const bool selects_drains =
      arguments.has("--drained") || arguments.has("--status") || arguments.has("--owner") || arguments.has("--reason");
  if (!selects_drains && std::ranges::any_of(leave_out_reserves(arguments, selected), is_drained))
    note("the reserve stays drained; --with-reserves includes it");
  return selected.instances;
}

/// Lets the node choose the drains by their owner and reason.
Result<Admin::Response> end_meant_drains(Session& session, const std::string& service, const std::string& id,
                                         const Arguments& arguments) {
  if (!arguments.has("--reason"))
    return arguments.has("--owner") ? session.admin().undrain_as(arguments.text("--owner"), service, id)
                                    : session.admin().undrain(service, id);
  Admin::Query query{{"reason", arguments.text("--reason")}, {"w", "2"}};
  if (arguments.has("--owner")) query.emplace_back("owner", arguments.text("--owner"));
  return session.admin().request(
      {.method = "DELETE", .path = Admin::instance_path(service, id) + "/drain", .query = std::move(query)});
}

int run_undrain(const Arguments& arguments) {
  const std::string owner = owner_in(arguments);
  Session session(arguments);
  Batch batch{.participle = "undrained", .before = state_before};
  batch.write = [&](const auto& service, const auto& id) { return end_meant_drains(session, service, id, arguments); };
  // The absent ones are read before and after, so that none is missed that leaves or returns meanwhile.
  SelectedAbsent absent = select_absent(session, arguments);
  std::vector<Document> rows = select_to_undrain(session, arguments);
  for (const Document& row : select_absent(session, arguments).rows) absent.rows.push_back(row);
  std::set<std::string> seen;
  for (const Document& row : rows) seen.insert(key_of(row));
  for (const Document& row : absent.rows) {
    if (seen.insert(key_of(row)).second) rows.push_back(row);
  }
  std::erase_if(absent.doubtful,
                [&](const Document& row) { return seen.contains(key_of(row)) || !has_meant_drain(row, arguments); });
  const bool may_lack_drains = session.may_lack_writes();
  if (may_lack_drains) {
    note(
        "warning: a node is absent, and drains that only it knows may remain; check `muster instances --drained` when "
        "it is back");
    for (const Document& row : select_possibly_drained(session, arguments))
      if (!seen.contains(key_of(row))) batch.as_wanted.push_back(row);
  }
  if (rows.empty() && batch.as_wanted.empty() && absent.doubtful.empty()) nothing_to_undrain(session, arguments);
  for (const Document& row : rows) {
    const bool ends = row["override"] && has_meant_drain(row, arguments) && (is_drained(row) || arguments.has("ID"));
    if (row["override"]) (ends ? batch.instances : batch.kept).push_back(row);
    if (!row["override"] || !has_meant_drain(row, arguments)) batch.as_wanted.push_back(row);
  }
  const bool chooses = !owner.empty() || arguments.has("--reason");
  // An owner whose drain has already ended has nothing left to do.
  std::vector<Document> mismatched = batch.kept;
  if (!owner.empty()) std::erase_if(mismatched, [&](const Document& row) { return !drain_of(row, owner); });
  std::string mismatch;
  if (const auto reasons = drain_reasons(batch.instances);
      reasons.size() > 1 && !chooses && !arguments.has("--force")) {
    batch.refusal = "these drains have different reasons: " + first_of(reasons) +
                    "; nothing was changed. Choose one with --reason or --owner, or end all with --force";
  } else if (const auto others = drain_reasons(mismatched); batch.instances.empty() && !others.empty()) {
    mismatch = "no selected drain has this reason, only " + first_of(others);
    if (!may_lack_drains) batch.refusal = mismatch + "; nothing was changed";
  }
  run_batch(session, arguments, batch);
  if (!mismatch.empty()) throw Failure(exit_failed, "at this node, " + mismatch);
  report_owners(rows, arguments);
  if (!batch.kept.empty() && owner.empty()) note("`muster undrain SERVICE ID` ends a drain or override that was kept");
  report_still_out(rows);
  if (!absent.doubtful.empty()) throw Failure(exit_failed, doubtful_text(absent.doubtful));
  return exit_done;
}

}  // namespace

Command undrain_command() {
  return {
      .name = "undrain",
      .summary = "End drains",
      .description =
          "With --owner, it ends only the drains of that owner. Without, it ends those of all owners, and names them. "
          "It then refuses if the selected instances show different reasons. Another status that was set through the "
          "Eureka API is ended only if you name the instance. It covers instances that are not registered now, "
          "by SERVICE, ID, --drained, --address and --host. It exits with 1 if it may have missed one of them.",
      .parameters = with_selection({{.name = "--owner", .value = "NAME", .help = "Only drains of this owner"},
                                    {.name = "--reason", .value = "TEXT", .help = "Only drains with this reason"},
                                    {.name = "--force", .help = "End the drains even if their reasons differ"},
                                    with_reserves_parameter(),
                                    dry_run_parameter()}),
      .examples = {"muster undrain --address 10.0.0.7 --owner hosts", "muster undrain orders o1"},
      .run = run_undrain};
}

}  // namespace muster::cli
