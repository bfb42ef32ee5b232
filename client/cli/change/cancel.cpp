#include "client/cli/change/batch.hpp"
#include "client/cli/change/commands.hpp"
#include "client/cli/own_instances.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/service_rows.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

constexpr const char* after_a_cancel =
    "An application that still runs stays out until it restarts or is restored, if it uses muster's clients or `muster "
    "register`. A "
    "Eureka client registers again. To take a running instance out and back, drain it.";
constexpr const char* undo_of_a_cancel = "For an hour, `muster restore SERVICE ID` undoes a deregistration.";

std::string refusal_to_cancel(Session& session, const Document& instance) {
  if (!instance["status"].is("UP")) return "";
  const std::string service = instance["service"].text();
  const Document row = read_service_row(session, service);
  if (!loses_last_up(row, is_reserve(instance) ? 0 : 1, is_reserve(instance) ? 1 : 0)) return "";
  return "this would leave no instance UP in " + shown_service(service) +
         (row["reserves"] && !is_reserve(instance) ? " (apart from its reserve)" : "") +
         "; nothing was changed. Add --force to deregister all the same";
}

/// A process that a second start has replaced returns after that one has left, and no cancel reaches it until then.
void note_departure(Session& session, const std::string& service, const std::string& id) {
  const auto page = session.admin().events({{"service", service}, {"id", id}, {"limit", "20"}});
  if (!page) return;
  if (const std::string left = departure_text(Document::parse(page->body)["events"].items()); !left.empty())
    note(id + " " + left + ". A process that still runs with this id may return: stop it, or cancel it then.");
}

/// A removal takes effect before it is stored, and only its repetition tells whether it still waits for a disk.
void cancel_unlisted(Session& session, const Arguments& arguments) {
  if (arguments.has("--dry-run")) nothing_selected(session, arguments);
  const std::string service = arguments.text("SERVICE");
  const std::string id = arguments.text("ID");
  auto response = session.admin().cancel(service, id);
  if (!response && response.error().kind == ErrorKind::refused) {
    note_departure(session, service, id);
    nothing_selected(session, arguments);
  }
  run_batch(session, arguments,
            {.participle = "deregistered",
             .instances = std::vector<Document>(1, Document::object({{"service", service}, {"id", id}})),
             .write = [&](const auto&, const auto&) { return response; },
             .before = state_before});
}

int run_cancel(const Arguments& arguments) {
  Session session(arguments);
  const std::string service = arguments.text("SERVICE");
  const auto found = session.admin().instance(service, arguments.text("ID"));
  if (!found && is_one_of(found.error().problem, {"unknown-instance", "unknown-service"})) {
    cancel_unlisted(session, arguments);
    return exit_done;
  }
  // A token may allow the cancel, but no reads.
  const bool blind = !found && found.error().problem == "forbidden" && !arguments.has("--dry-run");
  const Document instance =
      blind ? Document::object({{"service", service}, {"id", arguments.text("ID")}}) : session.read(found);
  run_batch(session, arguments,
            {.participle = "deregistered",
             .instances = std::vector<Document>(1, instance),
             .refusal = arguments.has("--force") ? "" : refusal_to_cancel(session, instance),
             .write = [&](const auto& name, const auto& id) { return session.admin().cancel(name, id); },
             .before = state_before});
  if (blind) note("warning: without the role read, it was not checked whether another instance is UP");
  if (instance["status"].is("UP")) note(after_a_cancel);
  if (!arguments.has("--dry-run")) note(undo_of_a_cancel);
  return exit_done;
}

}  // namespace

Command cancel_command() {
  return {.name = "cancel",
          .summary = "Deregister a dead instance at once",
          .description = joined({after_a_cancel, undo_of_a_cancel}, " "),
          .parameters = {{.name = "SERVICE", .help = "The service", .required = true},
                         {.name = "ID", .help = "The id of the instance", .required = true},
                         {.name = "--force", .help = "Deregister even the last instance of a service that is UP"},
                         dry_run_parameter()},
          .examples = {"muster cancel orders 10.0.0.7:8080"},
          .run = run_cancel};
}

}  // namespace muster::cli
