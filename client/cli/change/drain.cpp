#include <algorithm>
#include <iterator>
#include <set>

#include "client/cli/absent_overrides.hpp"
#include "client/cli/change/batch.hpp"
#include "client/cli/change/commands.hpp"
#include "client/cli/change/host_drains.hpp"
#include "client/cli/owner.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/times.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

/// Returns the services that would lose their last instance that is UP.
std::vector<std::string> services_left_without(const Selected& selected) {
  struct Loss {
    std::int64_t own_up = 0;
    std::int64_t reserves_up = 0;
    std::int64_t reserves = 0;
  };
  std::map<std::string, Loss> losses;
  for (const Document& instance : selected.instances) {
    Loss& loss = losses[instance["service"].text()];
    if (instance["status"].is("UP")) ++(is_reserve(instance) ? loss.reserves_up : loss.own_up);
    if (is_reserve(instance)) ++loss.reserves;
  }
  std::vector<std::string> names;
  for (const auto& [name, service] : selected.services) {
    const Loss loss = losses[name];
    if (!loses_last_up(service, loss.own_up, loss.reserves_up)) continue;
    const std::int64_t reserves = service["reserves"]["idle"].number() + service["reserves"]["in_use"].number();
    names.push_back(shown_service(name) + (reserves > loss.reserves ? " (apart from its reserve)" : ""));
  }
  return names;
}

/// Says which instances keep the caller's earlier drain.
void report_kept(const std::vector<Document>& kept, const std::string& owner, const Admin::Drain& drain) {
  if (kept.empty()) return;
  note("your earlier drain was kept on " + counted(std::ssize(kept), "instance") + "; --replace replaces it");
  std::vector<std::string> sooner;
  for (const Document& instance : kept) {
    const auto end = moment_of(drain_of(instance, owner)["until"]);
    if (end && (drain.length.count() == 0 || *end < current_moment() + drain.length))
      sooner.push_back(name_of(instance));
  }
  if (!sooner.empty()) note("warning: these come back before this drain ends: " + first_of(sooner));
}

/// Another procedure may be replacing a process just now. Its instance must not come back when that drain ends.
/// The absent ones are read before and after, so that none is missed that leaves or returns meanwhile.
Selected select_with_absent(Session& session, const Arguments& arguments) {
  std::vector<Document> absent = select_absent(session, arguments).rows;
  Selected selected = select_for_write(session, arguments);
  SelectedAbsent later = select_absent(session, arguments);
  absent.insert(absent.end(), later.rows.begin(), later.rows.end());
  std::set<std::string> seen;
  for (const Document& row : selected.instances) seen.insert(key_of(row));
  for (const Document& row : absent)
    if (seen.insert(key_of(row)).second) selected.instances.push_back(row);
  std::erase_if(later.doubtful, [&](const Document& row) { return seen.contains(key_of(row)); });
  if (!later.doubtful.empty()) note("warning: " + doubtful_text(later.doubtful));
  return selected;
}

/// Whoever drains a host is about to stop it, and must know that the selection may be incomplete.
void warn_of_hidden_instances(Session& session) {
  if (session.reads_only_some_services())
    note("warning: your token reads only some services, so instances of other teams may still get calls there");
}

int run_drain(const Arguments& arguments) {
  Admin::Drain drain{.reason = arguments.text("--reason"), .by = arguments.text("--by"), .owner = owner_in(arguments)};
  if (const auto length = arguments.duration("--for")) {
    if (length->count() == 0 || *length > std::chrono::days(365)) {
      throw Failure(exit_usage, "--for must be more than 0, and at most 365d; without it, the drain has no end");
    }
    drain.length = std::chrono::ceil<std::chrono::seconds>(*length);
  }
  Session session(arguments);
  Selected selected = select_with_absent(session, arguments);
  if (selected.instances.empty()) {
    // A mistyped address must not look like a drained host.
    if (can_cover_new_instances(session, arguments, {})) note("PUT /v1/hosts/drain drains a host without instances");
    nothing_selected(session, arguments);
  }
  keep_own_instances(arguments, selected);
  // A drain of many instances must not shorten one that the same caller has set before.
  const bool keeps_earlier = drain.owner.empty() && !arguments.has("--replace") && !arguments.has("ID");
  const std::string owner = drain.owner.empty() ? default_owner(session, arguments) : drain.owner;
  if (selects_machines(arguments)) drain.owner = owner;
  std::vector<Document> kept;
  if (keeps_earlier) {
    const auto has_own_drain = [&](const Document& instance) { return bool(drain_of(instance, owner)); };
    std::ranges::copy_if(selected.instances, std::back_inserter(kept), has_own_drain);
    std::erase_if(selected.instances, has_own_drain);
  }
  const std::string emptied = first_of(services_left_without(selected));
  std::string refusal;
  if (!emptied.empty() && !arguments.has("--force")) {
    refusal =
        "this would leave no instance UP in " + emptied + "; nothing was changed. Add --force to drain all the same";
  }
  run_batch(session, arguments,
            {.participle = "drained",
             .instances = selected.instances,
             .kept = kept,
             .refusal = refusal,
             .write = [&](const auto& service, const auto& id) { return session.admin().drain(service, id, drain); },
             .before = state_before});
  if (!emptied.empty()) note("warning: this leaves no instance UP in " + emptied);
  cover_new_instances(session, arguments, selected.instances, kept, drain);
  if (!arguments.has("SERVICE")) warn_of_hidden_instances(session);
  if (arguments.has("--host"))
    note("--host knows only the addresses that instances have registered with that name; for others use --address");
  if (!kept.empty() && session.may_lack_writes())
    note("warning: an absent node may have ended a drain that was kept; --replace makes sure that it holds");
  report_kept(kept, owner, drain);
  return exit_done;
}

}  // namespace

Command drain_command() {
  return {.name = "drain",
          .summary = "Take instances out of service, or a whole host",
          .description =
              "The selected instances are listed as OUT_OF_SERVICE, and must keep responding until their "
              "callers know. A drain stays with its id, also if the instance restarts. A drain by --address or --host "
              "alone also covers the instances that register there later. The drain is yours, and is added to those "
              "of others. Your earlier drain of an instance is kept, unless you name the instance or add --replace.",
          .parameters = with_selection(
              {{.name = "--reason", .value = "TEXT", .help = "Why; other operators see it", .required = true},
               {.name = "--for", .value = "TIME", .help = "End the drain after this time, such as 30m"},
               {.name = "--owner", .value = "NAME", .help = "A procedure or team that owns this drain in your place"},
               {.name = "--by", .value = "NAME", .help = "Your name, shown beside that of the token"},
               {.name = "--force", .help = "Drain even the last instance that is UP"},
               {.name = "--replace", .help = "Replace your earlier drains of the selected instances"},
               with_reserves_parameter(),
               dry_run_parameter()}),
          .examples = {"muster drain --address 10.0.0.7 --reason 'kernel update' --for 30m",
                       "muster drain orders o1 --reason 'deploy 42' --dry-run"},
          .run = run_drain};
}

}  // namespace muster::cli
