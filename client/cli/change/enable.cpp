#include <algorithm>

#include "client/cli/change/batch.hpp"
#include "client/cli/change/commands.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/split/instances.hpp"
#include "client/cli/terminal_text.hpp"

namespace muster::cli {
namespace {

/// Whether the instance is out of service only because a preferred one works.
bool is_only_idle(const Document& instance) {
  return is_reserve(instance) && instance["status"].is("OUT_OF_SERVICE") && !instance["override"] &&
         instance["reported_status"].is("UP");
}

/// Whether it is out of service for a reason that this command cannot end.
bool is_beyond_enable(const Document& instance) {
  return is_only_idle(instance) || (is_out_by_split(instance) && !is_disabled(instance));
}

/// Explains why an instance that the caller has named gets no calls, although nothing has disabled it.
void note_unchanged(const Document& instance) {
  if (is_out_by_split(instance)) return;  // note_split_instances tells
  if (is_only_idle(instance)) {
    note(name_of(instance) + " is an idle reserve, and stays so while a preferred instance of its service works");
  } else if (!instance["status"].is("UP")) {
    note(name_of(instance) + " is not disabled, and stays " + instance["status"].text() +
         (is_copy(instance) ? " until its original is UP" : "; `muster why` tells the cause"));
  }
}

int run_enable(const Arguments& arguments) {
  Session session(arguments);
  const auto enable = [&](const std::string& service, const std::string& id) {
    return session.admin().request(
        {.method = "PUT", .path = Admin::instance_path(service, id) + "/enable", .query = {{"w", "2"}}});
  };
  Batch batch{.participle = "enabled", .write = enable, .before = state_before};
  const std::vector<Document> selected = select_for_write(session, arguments).instances;
  if (selected.empty()) nothing_selected(session, arguments);
  for (const Document& one : selected) {
    if (!one["status"].is("OUT_OF_SERVICE") || is_beyond_enable(one)) {
      if (arguments.has("ID")) note_unchanged(one);
      if (is_beyond_enable(one)) batch.kept.push_back(one);
      const bool is_enabled =
          !one["override"] || (one["reported_status"].is("OUT_OF_SERVICE") && one["status"].is("UP"));
      if (arguments.has("ID") && is_enabled) batch.as_wanted.push_back(one);
      continue;
    }
    const bool is_meant = arguments.has("ID") || (is_disabled(one) && !one["override"]);
    const auto is_of_other = [&](const Document& drain) {
      return drain["owner"] && !drain["owner"].is(session.whoami()["drain_owner"].text());
    };
    if (is_meant && std::ranges::any_of(one["override"]["drains"].items(), is_of_other))
      note("warning: " + name_of(one) + " stays out of service until its owners end their drains");
    if (is_meant && is_reserve(one))
      note(name_of(one) + " is a reserve, so it gets calls only while too few preferred instances work");
    (is_meant ? batch.instances : batch.kept).push_back(one);
  }
  run_batch(session, arguments, batch);
  note_split_instances(selected);
  if (!std::ranges::all_of(batch.kept, is_beyond_enable))
    note("`muster enable SERVICE ID` also ends your own drain, and a status that was set through another API");
  return exit_done;
}

}  // namespace

Command enable_command() {
  return {.name = "enable",
          .summary = "Put instances online that registered through Nacos as disabled",
          .description =
              "They then get calls, also after they reconnect; `muster undrain SERVICE ID` takes that back. An "
              "instance that is out of service for another reason is kept, unless you name it.",
          .parameters = with_selection({dry_run_parameter()}),
          .examples = {"muster enable orders 10.0.0.7:8080"},
          .run = run_enable};
}

}  // namespace muster::cli
