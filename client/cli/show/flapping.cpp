#include "client/cli/show/flapping.hpp"

#include "client/cli/times.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {

std::string flapping_text(const Document& flapping) {
  const std::string before = flapping["previous_version"] ? flapping["previous_version"].text() + " \u2192" : "version";
  const std::string version = flapping["version"] ? before + " " + flapping["version"].text() : "";
  const std::string verb = flapping["crashes"].number() == flapping["failures"].number() ? "crashing" : "failing";
  const std::string failures = verb + " since " + clock_text(moment_of(flapping["since"]).value_or(Moment())) + ", " +
                               flapping["failures"].text() + " times, last " + time_since(flapping["last_failure"]);
  const Document current = flapping["current_version"];
  return joined({version, failures, current ? "it runs " + current.text() + " now" : ""}, "; ");
}

std::string flapping_of_service(const Document& all, const Document& service) {
  const std::int64_t count = service["flapping"].number();
  for (const Document& one : all.items()) {
    if (!one["service"].is(service["name"].text())) continue;
    return one["id"].text() + (count > 1 ? " and " + std::to_string(count - 1) + " more are" : " is") +
           " flapping: " + flapping_text(one);
  }
  return count > 0 ? counted(count, "instance") + " flapping" : "";
}

}  // namespace muster::cli
