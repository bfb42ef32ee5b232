#include "client/cli/split/shares.hpp"

#include <charconv>
#include <format>
#include <optional>

#include "client/cli/failure.hpp"
#include "client/cli/split/words.hpp"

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

std::vector<std::string> versions_to_keep_out(const Document& earlier, const Shares& named) {
  std::vector<std::string> versions;
  for (const Document& group : earlier["versions"].items()) {
    if (group["version"] && is_kept_out(group) && !named.contains(group["version"].text()))
      versions.push_back(group["version"].text());
  }
  return versions;
}

Document shares_document(const Shares& named, const std::vector<std::string>& kept_out) {
  Document::Members members;
  for (const auto& [version, percent] : named)
    members.emplace_back(version, Document::parse(std::format("{}", percent)));
  for (const std::string& version : kept_out) members.emplace_back(version, Document::whole(0));
  return Document::object(members);
}

}  // namespace muster::cli
