#include <algorithm>
#include <map>
#include <set>

#include "client/cli/apply/instance_file.hpp"
#include "client/cli/change/batch.hpp"
#include "client/cli/change/commands.hpp"
#include "client/cli/output.hpp"
#include "client/cli/owner.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

/// The metadata key that has the owner of an entry.
constexpr const char* owner_key = "muster-owner";

/// A patch of the metadata changes no owner.
std::string owner_of(const Document& instance) {
  const Document patched = instance["metadata_overrides"][owner_key];
  return (patched ? patched["registered"] : instance["metadata"][owner_key]).text();
}

/// Precondition: a node has accepted the entry, so its metadata is an object or empty.
Document with_owner(const Document& entry, const std::string& owner) {
  return entry.with("metadata", Document::object(entry["metadata"].members()).with(owner_key, owner));
}

/// Errors name the instance.
Result<Admin::Response> put(Session& session, const Document& entry, Admin::Query query) {
  auto response = session.admin().request({.method = "PUT",
                                           .path = Admin::instance_path(entry["service"].text(), entry["id"].text()),
                                           .query = std::move(query),
                                           .body = entry.json()});
  if (response) return response;
  Error error = response.error();
  error.message = name_of(entry) + ": " + error.message;
  return error;
}

/// A node hides what is registered from a token that may not read the service. Such an entry would seem to be new, and
/// to have no owner.
void require_readable(Session& session, const Document& entry) {
  const auto response = session.admin().instance(entry["service"].text(), entry["id"].text());
  if (!response && response.error().status == 403) throw failure_of(response.error());
}

/// Looks into objects too, and names their members as `check.path`.
void add_differences(const Document& before, const Document& after, const std::string& name,
                     std::set<std::string>& out) {
  if (before.json() == after.json()) return;
  if (!before || !after || (before.members().empty() && after.members().empty())) {
    out.insert(name);
    return;
  }
  for (const Document& side : {before, after}) {
    for (const auto& [key, value] : side.members())
      add_differences(before[key], after[key], joined({name, key}, "."), out);
  }
}

/// Many entries may get the same warning, which is shown once.
void note_warnings(const Document& response, std::set<std::string>& shown) {
  for (const Document& warning : response["warnings"].items())
    if (shown.insert(warning.text()).second) note("warning: " + warning.text());
}

/// A node judges every entry before the first is written. Each entry gets `owner`, or else keeps the one that it has.
/// Returns the names of those that would be taken from another owner.
std::vector<std::string> plan_registrations(Session& session, std::vector<Document>& entries, const std::string& owner,
                                            Batch& batch) {
  std::vector<std::string> taken;
  std::set<std::string> seen_services;
  Progress progress;
  for (Document& entry : entries) {
    progress.show("compared " + std::to_string(batch.instances.size() + batch.kept.size()) + " of " +
                  counted(std::ssize(entries), "instance"));
    Document plan = session.read(put(session, entry, {{"dry_run", "true"}}));
    if (!plan["before"] && seen_services.insert(entry["service"].text()).second) require_readable(session, entry);
    const std::string present = owner_of(plan["before"]), in_file = owner_of(plan["after"]);
    if (!owner.empty() && !in_file.empty() && in_file != owner)
      throw Failure(exit_usage, name_of(entry) + " has another " + owner_key + " in its metadata than --owner");
    if (in_file.empty() && !(owner.empty() && present.empty())) {
      entry = with_owner(entry, owner.empty() ? present : owner);
      plan = session.read(put(session, entry, {{"dry_run", "true"}}));
    }
    if (!present.empty() && owner_of(plan["after"]) != present) taken.push_back(name_of(entry) + " (" + present + ")");
    std::set<std::string> fields;
    add_differences(plan["before"], plan["after"], "", fields);
    const Document row = plan["after"].with("service", entry["service"]).with("id", entry["id"]);
    if (!plan["before"]) {
      batch.instances.push_back(row.with("action", "register").with("before", "not registered"));
    } else if (!fields.empty()) {
      batch.instances.push_back(
          row.with("action", "update").with("before", "another " + first_of({fields.begin(), fields.end()})));
    } else if (plan["suspected"]) {
      batch.instances.push_back(row.with("action", "update").with("before", "suspected of having lost its address"));
    } else {
      batch.kept.push_back(row.with("before", "the same"));
      batch.as_wanted.push_back(row);
    }
  }
  return taken;
}

/// Returns the checked instances of the native API that have this owner, or none, and that the file does not name.
std::vector<Document> read_others(Session& session, const std::map<std::string, Document>& wanted,
                                  const std::string& owner) {
  std::vector<Document> others;
  session.read_pages("/v1/instances", {}, [&](const Document& page) {
    for (const Document& row : page["instances"].items()) {
      if (!row["check"] || wanted.contains(key_of(row))) continue;
      // The metadata tells the API.
      const Document whole =
          row["truncated"] ? session.read(session.admin().instance(row["service"].text(), row["id"].text())) : row;
      if (api_of(whole) == "native" && owner_of(whole) == owner) others.push_back(row.with("action", "cancel"));
    }
  });
  return others;
}

std::string refusal_to_prune(const std::vector<Document>& ownerless) {
  std::vector<std::string> names(ownerless.size());
  std::ranges::transform(ownerless, names.begin(), name_of);
  return "these have no owner, and may be from another file or script: " + first_of(names) +
         "; nothing was changed. Add --owner NAME, so that --prune knows this file's instances from now on. "
         "`muster cancel` deregisters one without an owner";
}

int run_apply(const Arguments& arguments) {
  const std::string owner = owner_in(arguments);
  std::vector<Document> entries = read_instance_file(arguments.text("FILE"));
  Session session(arguments);
  Batch batch{.participle = "changed", .stops_at_failure = true};
  if (const auto taken = plan_registrations(session, entries, owner, batch);
      !taken.empty() && !arguments.has("--take-over"))
    batch.refusal =
        "these have another owner: " + first_of(taken) + "; nothing was changed. Add --take-over to change their owner";
  std::map<std::string, Document> wanted;
  for (const Document& entry : entries) wanted[key_of(entry)] = entry;
  const bool prunes = arguments.has("--prune");
  const auto others = prunes || !owner.empty() ? read_others(session, wanted, owner) : std::vector<Document>();
  // Cancels come last, so that a failure leaves the old instances.
  if (prunes) batch.instances.insert(batch.instances.end(), others.begin(), others.end());
  if (prunes && owner.empty() && !others.empty())
    batch.refusal = refusal_to_prune(others);
  else if (entries.empty() && !batch.instances.empty() && !arguments.has("--force"))
    batch.refusal = "the file has no instance; nothing was changed. Add --force to deregister all";
  batch.before = [](const Document& one) { return one["before"].text(state_before(one)); };
  std::set<std::string> warnings;
  batch.write = [&](const std::string& service, const std::string& id) {
    const auto entry = wanted.find(service + "/" + id);
    if (entry == wanted.end()) return session.admin().cancel(service, id);
    auto response = put(session, entry->second, {{"w", "2"}});
    if (response) note_warnings(Document::parse(response->body), warnings);
    return response;
  };
  run_batch(session, arguments, batch);
  if (!others.empty() && !prunes)
    note("--prune would deregister " + counted(std::ssize(others), "checked instance") +
         " that the file does not name");
  return exit_done;
}

}  // namespace

Command apply_command() {
  return {.name = "apply",
          .summary = "Register the checked instances of a file",
          .description =
              "FILE has a JSON array of registrations, each with a service, an id, an address or host_name, and a "
              "check. A node first judges all of them, without resolving names. Then those that differ are written, "
              "and those whose address the nodes suspect another instance to have taken. The first failure ends the "
              "command. Drains and changed weights stay. "
              "Without --owner, entries keep their owner, and --prune refuses to deregister any instance. "
              "It always spares those of Nacos's and Consul's APIs.",
          .parameters = {{.name = "FILE", .help = "The file, or - for standard input", .required = true},
                         {.name = "--owner", .value = "NAME", .help = "The team or file that the entries belong to"},
                         {.name = "--prune", .help = "Then deregister the other checked instances of this owner"},
                         {.name = "--take-over", .help = "Write even entries that have another owner"},
                         {.name = "--force", .help = "Prune even if the file has no instance"},
                         dry_run_parameter()},
          .examples = {"muster apply databases.json --owner payments --prune --dry-run"},
          .run = run_apply};
}

}  // namespace muster::cli
