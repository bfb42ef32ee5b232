#include "client/cli/show/drained_hosts.hpp"

#include <algorithm>
#include <cctype>
#include <cstring>
#include <iterator>
#include <set>

#include "client/cli/owner.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/times.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

/// `Host 10.0.1.4, 17 instances, drained by alice 11m ago, no end: kernel update`.
std::string drained_host_text(const Document& host) {
  const std::int64_t absent = host["absent"].number();
  const std::int64_t all = host["instances"].number() + absent;
  const std::string name = host["host_name"] ? " (" + host["host_name"].text() + ")" : "";
  const std::string place = host["address"] ? host["address"].text() + name : "";
  const std::string subject = all == 1 ? joined({name_of(host["example"]), place}, " on host ")
                                       : "Host " + place + ", " + counted(all, "instance");
  const std::string away = absent == 0 ? "" : (absent == all ? "" : host["absent"].text() + " ") + "not registered now";
  const std::string by = joined(host["by"]);
  const std::int64_t endless = host["endless"].number();
  const std::string end = endless == 0 ? "ends " + time_until(host["until"])
                                       : "no end" + (endless < all ? " for " + std::to_string(endless) : "");
  const std::string drained = joined({"drained", by.empty() ? "" : "by " + by, time_since(host["since"])}, " ");
  return joined({joined({subject, away, drained, end}), joined(host["reasons"])}, ": ");
}

/// Names the instances that were drained only because they registered at a drained host.
std::string advice_for_new_instances(const Document& host) {
  const Document later = host["new_instances"];
  std::vector<std::string> names;
  for (const Document& one : later["drained"].items()) names.push_back(name_of(one));
  if (const std::int64_t more = later["total"].number() - std::ssize(names); more > 0)
    names.push_back(std::to_string(more) + " more");
  if (!names.empty()) return "It has also drained these new instances: " + joined(names) + ".";
  const bool is_empty = host["instances"].number() + host["absent"].number() == 0;
  return later && is_empty ? "Instances that register there are drained." : "";
}

/// The text as one word of a shell. Empty if it has characters that a terminal would not show as they are.
std::string shell_word(const std::string& text) {
  const auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0 || std::strchr("._-:/@", c) != nullptr; };
  if (text.starts_with('-') || escaped(text) != text || text.find('`') != std::string::npos) return "";
  if (std::ranges::all_of(text, is_plain)) return text;
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string(R"('\'')") : std::string(1, c);
  return word + "'";
}

/// The options of `muster undrain` that end the endless drains of these instances, and leave the others. There is one
/// text for each run of the command, and none if a drain cannot be named.
std::set<std::string> options_for_endless_drains(const std::vector<Document>& instances) {
  std::vector<Document> drains;
  for (const Document& instance : instances) std::ranges::copy(drains_of(instance), std::back_inserter(drains));
  const bool are_alike = std::ranges::all_of(drains, [&](const Document& drain) {
    return !drain["until"] && drain["reason"].is(drains.front()["reason"].text()) &&
           drain["owner"].text() == drains.front()["owner"].text();
  });
  if (are_alike) return {" --all"};
  std::set<std::string> options;
  for (const Document& drain : drains) {
    if (drain["until"] || !drain["value"].is("OUT_OF_SERVICE")) continue;
    const auto is_timed_and_of_owner = [&](const Document& other) {
      return other["until"] && other["owner"].text() == drain["owner"].text();
    };
    const bool by_owner = drain["owner"] && std::ranges::none_of(drains, is_timed_and_of_owner);
    const std::string word = shell_word(drain[by_owner ? "owner" : "reason"].text());
    if (word.empty()) return {};
    options.insert((by_owner ? " --owner " : " --reason ") + word);
  }
  return options;
}

std::string advice_for_drains(Session& session, const Document& host) {
  constexpr std::size_t commands_max = 3;
  if (host["endless"].number() == 0 || host["instances"].number() == 0) return "";
  const Document example = host["example"];
  std::string selection = shell_word(shown_service(example["service"].text())) + " " + shell_word(example["id"].text());
  if (selection.starts_with(' ') || selection.ends_with(' ')) selection = "SERVICE ID";
  Admin::Query query{{"service", example["service"].text()}, {"id", example["id"].text()}};
  if (host["address"]) {
    selection = option_for_host(host["address"].text());
    query = {{"host", host["address"].text()}};
  }
  query.insert(query.end(), {{"drained", "true"}, {"limit", "1000"}});
  std::vector<std::string> commands;
  const std::string command = "`muster undrain " + selection;
  const Document page = session.read(session.admin().instances(query));
  for (const std::string& options : options_for_endless_drains(page["instances"].items()))
    commands.push_back(command + options + "`");
  const std::string cure = commands.empty() || commands.size() > commands_max
                               ? "end the drains that `muster instances " + selection + " --drained` lists"
                               : "run " + joined(commands, " and ");
  return "If the work is done, " + cure + "." + (host["forgotten"] ? " [MusterDrainForgotten]" : "");
}

}  // namespace

std::vector<Trouble> drains_in(Session& session, const Document& status) {
  constexpr std::size_t shown_max = 4;
  std::vector<Document> hosts = status["drains"].items();
  hosts.resize(std::min(hosts.size(), shown_max));
  std::vector<Trouble> out;
  out.reserve(hosts.size() + 1);
  for (const Document& host : hosts)
    out.push_back({drained_host_text(host),
                   joined({advice_for_new_instances(host), advice_for_drains(session, host)}, " "),
                   host["forgotten"] ? "warning" : "note"});
  if (const std::int64_t more = status["drains_total"].number() - std::ssize(hosts); more > 0)
    out.push_back({"There are drains on " + counted(more, "further host") + ".", "", "note"});
  return out;
}

}  // namespace muster::cli
