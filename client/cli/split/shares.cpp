#include "client/cli/split/shares.hpp"

#include <algorithm>
#include <charconv>
#include <format>
#include <optional>
#include <ranges>

#include "client/cli/failure.hpp"
#include "client/cli/split/words.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

std::optional<double> parse_percent(std::string_view text) {
  if (text.ends_with('%')) text.remove_suffix(1);
  while (text.ends_with(' ')) text.remove_suffix(1);
  if (text.find_first_not_of("0123456789.") != std::string_view::npos) return std::nullopt;
  double percent = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), percent);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return percent;
}

}  // namespace

Shares parse_shares(const std::vector<std::string>& words) {
  Shares shares;
  for (const std::string& word : words) {
    const std::size_t equals = word.rfind('=');
    if (equals == 0 || equals == std::string::npos)
      throw Failure(exit_usage, "a share must be VERSION=PERCENT, such as 2.0=5, not \"" + word + "\"");
    const std::string version = word.substr(0, equals);
    const std::string number = word.substr(equals + 1);
    const auto percent = parse_percent(number);
    if (!percent) {
      throw Failure(exit_usage, std::format("the share of {} must be a percentage, such as 5, 5% or 0.5, not \"{}\"",
                                            version, number));
    }
    if (!shares.emplace(version, *percent).second)
      throw Failure(exit_usage, "the version " + version + " is named twice");
  }
  return shares;
}

void refuse_mistyped_versions(const Document& earlier, const Shares& named, const Versions& versions) {
  for (const std::string& version : std::views::keys(named)) {
    if (versions.contains(version)) continue;
    if (version == "others" || version == "(others)")
      throw Failure(exit_usage, "name only versions; the others share what is left of 100%");
    if (version == "version" || version.contains('='))
      throw Failure(exit_usage, "write each share as VERSION=PERCENT, with spaces between them, such as 2.0=5 2.1=10");
    for (const Document& group : earlier["versions"].items()) {
      const std::string canary = group["version"].text();
      const bool has_part = !is_kept_out(group) && group["share"].real() < 100;
      if (canary.empty() || !has_part || named.contains(canary) || !versions.contains(canary)) continue;
      throw Failure(exit_failed,
                    std::format("no instance has the version {}, and {} would lose its limit of {}; nothing was "
                                "changed. Did you mean {}? If not, give that version a share too, or add --force",
                                version, canary, percent_text(group["share"]), canary));
    }
  }
}

std::vector<std::string> versions_to_keep_out(const Document& earlier, const Shares& named, const Versions& versions) {
  std::vector<std::string> out;
  for (const Document& group : earlier["versions"].items()) {
    if (group["version"] && is_kept_out(group) && !named.contains(group["version"].text()))
      out.push_back(group["version"].text());
  }
  // After a switch, the old versions are out without being named. They return only if no other takes the rest.
  const auto takes_the_rest = [&](const auto& item) {
    return item.second.gets_calls && !named.contains(item.first) && !std::ranges::contains(out, item.first);
  };
  if (std::ranges::none_of(versions, takes_the_rest)) return out;
  for (const auto& [version, state] : versions) {
    if (state.is_out && !version.empty() && !named.contains(version) && !std::ranges::contains(out, version))
      out.push_back(version);
  }
  return out;
}

std::string known_versions_text(const Versions& versions) {
  auto known = std::ranges::to<std::vector>(std::views::keys(versions));
  std::erase(known, "");
  return known.empty() ? "none has the metadata `version`" : "its versions are " + first_of(known);
}

Document shares_document(const Shares& named, const std::vector<std::string>& kept_out) {
  Document::Members members;
  for (const auto& [version, percent] : named)
    members.emplace_back(version, Document::parse(std::format("{}", percent)));
  for (const std::string& version : kept_out) members.emplace_back(version, Document::whole(0));
  return Document::object(members);
}

}  // namespace muster::cli
