#include <strings.h>

#include <algorithm>
#include <set>

#include "client/cli/absent_overrides.hpp"
#include "client/cli/change/batch.hpp"
#include "client/cli/change/commands.hpp"
#include "client/cli/change/host_drains.hpp"
#include "client/cli/owner.hpp"
#include "client/cli/register/port.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

/// Which drains the arguments mean. Without --owner, --reason and --all, they are the caller's own.
class Choice {
 public:
  Choice(Session& session, const Arguments& arguments) : reason_(arguments.text("--reason")) {
    owner_ = owner_in(arguments);
    is_all_ = arguments.has("--all");
    const bool names_drains = !owner_.empty() || arguments.has("--reason");
    if (is_all_ && names_drains) throw Failure(exit_usage, "--all cannot be combined with --owner or --reason");
    if (arguments.has("--reason") && reason_.empty()) throw Failure(exit_usage, "--reason must not be empty");
    is_own_ = !is_all_ && !names_drains;
    if (!is_own_) return;
    own_ = default_owner(session, arguments);
    if (selects_machines(arguments)) kind_ = own_.substr(0, own_.find(':') + 1);
  }

  bool is_own() const { return is_own_; }
  bool is_callers(const Document& drain) const { return drain["owner"].is(is_own_ ? own_ : owner_); }

  /// The query that lets the node choose the drains.
  Admin::Query query() const {
    Admin::Query out;
    if (is_all_) out.emplace_back("all", "true");
    if (!reason_.empty()) out.emplace_back("reason", reason_);
    if (!owner_.empty() || !kind_.empty()) out.emplace_back("owner", is_own_ ? own_ : owner_);
    return out;
  }

  /// The drains of this instance that the request is expected to end. The node has the last word.
  std::vector<Document> meant(const Document& row) const {
    if (is_own_ && drain_of(row, own_)) return {drain_of(row, own_)};
    std::vector<Document> drains = drains_of(row);
    std::erase_if(drains, [&](const Document& drain) { return !is_meant(drain); });
    // The reason of the whole override joins those of its drains, and stands for them all.
    const bool names_all = owner_.empty() && !reason_.empty() && row["override"]["reason"].is(reason_);
    return drains.empty() && names_all ? drains_of(row) : drains;
  }

 private:
  bool is_meant(const Document& drain) const {
    const std::string owner = drain["owner"].text();
    // A caller without a token owns its drains by its address, and may have another by now.
    if (is_own_) return owner.empty() || (owner.starts_with(kind_) && normal_address(owner.substr(kind_.size())));
    return (owner_.empty() || owner == owner_) && (reason_.empty() || drain["reason"].is(reason_));
  }

  std::string owner_, reason_;
  std::string own_;   ///< the caller's default owner for this selection
  std::string kind_;  ///< how it begins, such as "host:". Empty for the drains of instances
  bool is_all_ = false, is_own_ = false;
};

/// Returns the different reasons of the drains, in quotes.
std::vector<std::string> drain_reasons(const std::vector<Document>& drains) {
  std::set<std::string> reasons;
  for (const Document& drain : drains) {
    const std::string reason = drain["reason"].text();
    if (drain["value"].is("OUT_OF_SERVICE")) reasons.insert(reason.empty() ? "none" : "\"" + reason + "\"");
  }
  return {reasons.begin(), reasons.end()};
}

[[noreturn]] void nothing_to_undrain(Session& session, const Arguments& arguments) {
  std::vector<std::string> ids;
  for (const Document& row : absent_overrides(session, arguments)) ids.push_back(row["id"].text());
  nothing_selected(session, arguments, ids);
}

/// Returns the instances that other drains still keep out of service, each with the owners of those.
std::vector<std::string> drained_by_others(const std::vector<Document>& rows, const Choice& choice,
                                           const std::set<std::string>& unchanged) {
  std::vector<std::string> out;
  for (const Document& row : rows) {
    const std::vector<Document> ended = unchanged.contains(key_of(row)) ? std::vector<Document>() : choice.meant(row);
    std::vector<std::string> others;
    for (const Document& drain : drains_of(row)) {
      const auto is_same = [&](const Document& one) { return one["owner"].text() == drain["owner"].text(); };
      if (!drain["value"].is("UP") && std::ranges::none_of(ended, is_same))
        others.push_back(drain["owner"].text("no owner"));
    }
    if (!others.empty()) out.push_back(name_of(row) + " (" + joined(others) + ")");
  }
  return out;
}

/// Says whose drains have ended, apart from the caller's own.
void report_ended_owners(const std::vector<Document>& rows, const Choice& choice, const Arguments& arguments,
                         const std::set<std::string>& unchanged) {
  std::set<std::string> owners;
  for (const Document& row : rows)
    for (const Document& drain : choice.meant(row))
      if (drain["owner"] && !choice.is_callers(drain) && !unchanged.contains(key_of(row)))
        owners.insert(drain["owner"].text());
  if (owners.empty()) return;
  note(std::string(arguments.has("--dry-run") ? "this would end" : "this ended") +
       " the drains of these owners: " + joined(std::vector<std::string>(owners.begin(), owners.end())));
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

/// The absent ones are read before and after, so that none is missed that leaves or returns meanwhile.
SelectedAbsent select_with_absent_drains(Session& session, const Arguments& arguments, const Choice& choice) {
  SelectedAbsent absent = select_absent(session, arguments);
  SelectedAbsent out{select_to_undrain(session, arguments), absent.doubtful};
  absent.rows.append_range(select_absent(session, arguments).rows);
  std::set<std::string> seen;
  for (const Document& row : out.rows) seen.insert(key_of(row));
  for (const Document& row : absent.rows)
    if (seen.insert(key_of(row)).second) out.rows.push_back(row);
  std::erase_if(out.doubtful,
                [&](const Document& row) { return seen.contains(key_of(row)) || choice.meant(row).empty(); });
  return out;
}

/// Sorts the instances into the batch, and refuses it if the caller's drains seem to be of several procedures.
void plan_undrain(const std::vector<Document>& rows, const Choice& choice, const Arguments& arguments, Batch& batch) {
  std::vector<Document> ended;
  for (const Document& row : rows) {
    const std::vector<Document> meant = choice.meant(row);
    const bool ends = !meant.empty() && (is_drained(row) || arguments.has("ID"));
    if (ends) ended.append_range(meant);
    if (row["override"]) (ends ? batch.instances : batch.kept).push_back(row);
    if (meant.empty()) batch.as_wanted.push_back(row);
  }
  const std::vector<std::string> reasons = drain_reasons(ended);
  if (reasons.size() > 1 && choice.is_own() && !arguments.has("--force"))
    batch.refusal = "these drains have different reasons: " + first_of(reasons) +
                    "; nothing was changed. Choose one with --reason, or end them with --force";
}

/// Returns the error for a --reason that no selected drain has, or else nothing.
std::string mismatch_of_reason(const Batch& batch, const Arguments& arguments) {
  if (!arguments.has("--reason") || !batch.instances.empty()) return "";
  std::vector<Document> drains;
  for (const Document& row : batch.kept)
    for (const Document& drain : drains_of(row))
      if (!arguments.has("--owner") || drain["owner"].is(arguments.text("--owner"))) drains.push_back(drain);
  const std::vector<std::string> reasons = drain_reasons(drains);
  return reasons.empty() ? "" : "no selected drain has this reason, only " + first_of(reasons);
}

int run_undrain(const Arguments& arguments) {
  Session session(arguments);
  const Choice choice(session, arguments);
  const auto [rows, doubtful] = select_with_absent_drains(session, arguments, choice);
  std::set<std::string> selected;
  for (const Document& row : rows) selected.insert(key_of(row));
  std::set<std::string> unchanged;
  Batch batch{.participle = "undrained", .before = state_before};
  batch.write = [&](const std::string& service, const std::string& id) {
    Admin::Query query = choice.query();
    query.emplace_back("w", "2");
    auto response = session.admin().request(
        {.method = "DELETE", .path = Admin::instance_path(service, id) + "/drain", .query = std::move(query)});
    if (!response && response.error().problem == "drained-by-others") unchanged.insert(service + "/" + id);
    return response;
  };
  const bool may_lack_drains = session.may_lack_writes();
  if (may_lack_drains) {
    note(
        "warning: a node is absent, and drains that only it knows may remain; check `muster instances --drained` when "
        "it is back");
    for (const Document& row : select_possibly_drained(session, arguments))
      if (!selected.contains(key_of(row))) batch.as_wanted.push_back(row);
  }
  plan_undrain(rows, choice, arguments, batch);
  const std::string mismatch = mismatch_of_reason(batch, arguments);
  if (!mismatch.empty() && !may_lack_drains) batch.refusal = mismatch + "; nothing was changed";

  const bool writes = batch.refusal.empty() && !arguments.has("--dry-run");
  const auto hosts =
      writes ? uncover_new_instances(session, arguments, rows, choice.query()) : std::vector<std::string>();
  if (rows.empty() && batch.as_wanted.empty() && doubtful.empty() && hosts.empty())
    nothing_to_undrain(session, arguments);
  run_batch(session, arguments, batch);
  if (batch.instances.empty() && !hosts.empty()) note("this ended the drain of new instances at " + first_of(hosts));
  if (!mismatch.empty()) throw Failure(exit_failed, "at this node, " + mismatch);
  report_ended_owners(rows, choice, arguments, unchanged);
  report_still_out(rows);
  note_split_instances(rows);
  if (const auto others = drained_by_others(rows, choice, unchanged); !others.empty()) {
    const std::string text = "these stay drained by others: " + first_of(others) +
                             "; --all ends their drains too, and --owner NAME those of one";
    const auto is_unchanged = [&](const Document& row) { return unchanged.contains(key_of(row)); };
    const bool has_ended_none = hosts.empty() && std::ranges::all_of(batch.instances, is_unchanged);
    if (choice.is_own() && has_ended_none) throw Failure(exit_failed, text);
    note(text);
  }
  const auto has_other_status = [](const Document& row) { return !is_drained(row); };
  if (!arguments.has("--owner") && std::ranges::any_of(batch.kept, has_other_status))
    note("`muster undrain SERVICE ID --all` ends an override that was kept");
  if (!doubtful.empty()) throw Failure(exit_failed, doubtful_text(doubtful));
  return exit_done;
}

}  // namespace

Command undrain_command() {
  return {
      .name = "undrain",
      .summary = "End drains",
      .description =
          "It ends your own drains, and names the owners of those that stay. It exits with 1 if only others have "
          "drained the instances, and refuses if your drains have different reasons. Your drains of instances, of "
          "hosts and of zones are "
          "apart, so select them in the way in which you drained them. A status other than OUT_OF_SERVICE that was set "
          "through the Eureka API is "
          "ended only if you name the instance. It covers instances that are not registered now, by SERVICE, ID, "
          "--drained, --address and --host. It exits with 1 if it may have missed one of them.",
      .parameters = with_selection({{.name = "--all", .help = "End the drains of everybody"},
                                    {.name = "--owner", .value = "NAME", .help = "End the drains of this owner"},
                                    {.name = "--reason", .value = "TEXT", .help = "End the drains with this reason"},
                                    {.name = "--force", .help = "End your drains even if their reasons differ"},
                                    with_reserves_parameter(),
                                    dry_run_parameter()}),
      .examples = {"muster undrain --address 10.0.0.7", "muster undrain orders o1"},
      .run = run_undrain};
}

}  // namespace muster::cli
