#include "client/cli/split/consequences.hpp"

#include <algorithm>
#include <format>
#include <ranges>

#include "client/cli/service_names.hpp"
#include "client/cli/split/instances.hpp"
#include "client/cli/split/words.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

/// Null if the split does not name the version.
Document group_of_version(const Document& split, const std::string& version) {
  for (const Document& group : split["versions"].items())
    if (group["version"].is(version)) return group;
  return {};
}

void warn_of_unknown_versions(const Document& split, const Shares& named, const Versions& versions) {
  for (const std::string& version : std::views::keys(named)) {
    if (group_of_version(split, version)["instances"].number() > 0) continue;
    note(std::format("warning: no instance of {} has the version {} now; {}", shown_service(split["service"].text()),
                     version, known_versions_text(versions)));
  }
}

void note_earlier_groups(const Document& earlier, const Document& split, const Shares& named) {
  for (const Document& group : split["versions"].items()) {
    const std::string version = group["version"].text();
    if (version.empty() || named.contains(version)) continue;
    const bool was_taken_back = group_of_version(earlier, version)["verdict"].is("taken_back");
    note(std::format("{} stays at 0%{}; name it to give it a share", version,
                     was_taken_back ? ", since the guard has taken it back" : ""));
  }
  for (const Document& group : earlier["versions"].items()) {
    const std::string version = group["version"].text();
    if (version.empty() || group_of_version(split, version) || group["instances"].number() == 0) continue;
    note(std::format("{} had {}, and is now one of the others, which share {}", version, percent_text(group["share"]),
                     percent_text(group_of_version(split, "")["share"])));
  }
}

/// The others get no calls while the named versions have 100%, and no share of 0 remembers that.
void note_returning_versions(const Document& split, const Versions& versions) {
  if (split && is_kept_out(group_of_version(split, ""))) return;
  std::vector<std::string> returning;
  for (const auto& [version, state] : versions)
    if (state.is_out && !version.empty() && !group_of_version(split, version)) returning.push_back(version);
  if (!returning.empty()) note("these versions were out of service, and get calls again: " + first_of(returning));
}

}  // namespace

Versions read_versions(Session& session, const std::string& service) {
  Versions versions;
  session.read_pages("/v1/instances", {{"service", service}}, [&](const Document& page) {
    for (const Document& instance : page["instances"].items()) {
      VersionState& state = versions[instance["metadata"]["version"].text()];
      state.gets_calls |= instance["status"].is("UP");
      state.is_out |= is_out_by_split(instance);
    }
  });
  return versions;
}

void note_consequences(const Document& earlier, const Document& split, const Shares& named, const Versions& versions) {
  warn_of_unknown_versions(split, named, versions);
  note_earlier_groups(earlier, split, named);
  note_returning_versions(split, versions);
  if (std::ranges::none_of(std::views::values(named), [](double percent) { return percent > 0 && percent < 100; }))
    return;
  if (earlier["guard"] && !split["guard"]) note("the guard is off now; add --guard to keep it");
  note("callers that ignore weights, as Spring's default balancer does, follow only a share of 0");
}

void note_end_of_split(const Versions& versions) {
  note_returning_versions({}, versions);
}

}  // namespace muster::cli
