#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>

#include "client/cli/change/batch.hpp"
#include "client/cli/change/commands.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/split/instances.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

/// SERVICE and ID are optional, so the parser may have taken the weight for one of them.
Arguments with_weight_last(Arguments arguments) {
  if (arguments.has("--reset")) {
    if (arguments.has("N")) throw Failure(exit_usage, "give either a weight or --reset");
    return arguments;
  }
  for (const char* name : {"N", "ID", "SERVICE"}) {
    if (!arguments.has(name)) continue;
    const std::string weight = arguments.text(name);
    arguments.values.erase(name);
    arguments.values["N"] = {weight};
    return arguments;
  }
  throw Failure(exit_usage, "give a weight from 0 to 10000, or --reset");
}

/// In `weight orders 2`, the weight may be an id after which the weight was forgotten.
void refuse_id_as_weight(Session& session, const Arguments& arguments) {
  if (!arguments.has("N") || !arguments.has("SERVICE") || arguments.has("ID") || arguments.has("--force")) return;
  const std::string service = arguments.text("SERVICE");
  const std::string word = arguments.text("N");
  const Document page = session.read(session.admin().instances({{"service", service}, {"id", word}, {"limit", "0"}}));
  if (page["total"].number() == 0) return;
  throw Failure(exit_usage, word + " is also an id of " + service +
                                "; add the weight for that instance, or --force to give all the weight " + word);
}

bool is_zero_weight(const std::string& weight) {
  char* end = nullptr;
  return std::strtod(weight.c_str(), &end) <= 0 && !weight.empty() && *end == '\0';
}

bool gets_calls(const Document& instance) {
  return instance["status"].is("UP") && !is_zero_weight(own_weight(instance));
}

/// Returns the services in which no instance that is UP would keep a weight above 0.
std::vector<std::string> services_left_weightless(Session& session, const Arguments& arguments,
                                                  const Selected& selected) {
  std::map<std::string, std::set<std::string>> zeroed;
  std::set<std::string> served;
  for (const Document& one : selected.instances) {
    const Document change = one["metadata_overrides"]["weight"];
    const std::string registered = change ? change["registered"].text() : own_weight(one);
    if (!is_zero_weight(arguments.has("N") ? arguments.text("N") : registered)) {
      if (one["status"].is("UP")) served.insert(one["service"].text());
    } else if (gets_calls(one)) {
      zeroed[one["service"].text()].insert(one["id"].text());
    }
  }
  std::vector<std::string> names;
  for (const auto& service : zeroed) {
    // A reserve that gets calls does not make up for the last own instance.
    const bool needs_own = std::ranges::any_of(selected.instances, [&](const Document& one) {
      return one["service"].is(service.first) && gets_calls(one) && !is_reserve(one);
    });
    bool has_other = served.contains(service.first);
    session.read_pages("/v1/instances", {{"service", service.first}, {"status", "UP"}}, [&](const Document& page) {
      for (const Document& one : page["instances"].items()) {
        has_other = has_other ||
                    (gets_calls(one) && !service.second.contains(one["id"].text()) && !(needs_own && is_reserve(one)));
      }
    });
    if (!has_other) names.push_back(shown_service(service.first));
  }
  return names;
}

int run_weight(const Arguments& typed) {
  const Arguments arguments = with_weight_last(typed);
  const auto weight = arguments.number("N", 0, 10'000);
  Session session(arguments);
  refuse_id_as_weight(session, arguments);
  Selected selected = select_for_write(session, arguments);
  if (selected.instances.empty()) nothing_selected(session, arguments);
  keep_own_instances(arguments, selected);
  const std::string emptied =
      arguments.has("--force") ? "" : first_of(services_left_weightless(session, arguments, selected));
  const auto write = [&](const std::string& service, const std::string& id) {
    Admin& admin = session.admin();
    return weight ? admin.set_weight(service, id, static_cast<int>(*weight)) : admin.reset_weight(service, id);
  };
  run_batch(session, arguments,
            {.participle = weight ? "set to weight " + std::to_string(*weight) : "reset to the registered weight",
             .instances = selected.instances,
             .refusal = emptied.empty() ? ""
                                        : "this would leave no instance UP with a weight above 0 in " + emptied +
                                              "; nothing was changed. Add --force to do it all the same",
             .write = write,
             .before = [](const Document& instance) { return "weight " + own_weight(instance); }});
  if (weight > 0) note("Eureka callers ignore weights by default, apart from 0");
  return exit_done;
}

}  // namespace

Command weight_command() {
  return {.name = "weight",
          .summary = "Change the share of calls that instances get",
          .description =
              "The weight holds until --reset, or until the instance is removed. The weight 0 stops the calls "
              "while another instance can take them. Eureka callers ignore other weights by default. While the service "
              "has a split, a weight counts within the instance's version.",
          .parameters = with_selection(
              {{.name = "N", .help = "The weight, from 0 to 10000; 100 is usual"},
               {.name = "--reset", .help = "Instead of N: go back to the registered weight"},
               {.name = "--force",
                .help = "Go on even if no instance that is UP keeps a weight above 0, or N is also an id"},
               with_reserves_parameter(),
               dry_run_parameter()}),
          .examples = {"muster weight orders o1 10", "muster weight orders --meta version=2 --reset"},
          .run = run_weight};
}

}  // namespace muster::cli
