#include "client/cpp/src/balance/share.hpp"

#include <algorithm>

namespace muster::detail {
namespace {

constexpr std::uint32_t whole_share = 100'00;

std::string_view metadata_of(const Endpoint& endpoint, const std::string& name) {
  const auto found = endpoint.metadata.find(name);
  return found == endpoint.metadata.end() ? std::string_view() : found->second;
}

/// Returns nothing unless the text has one digit, or up to so many.
std::optional<std::uint32_t> digits_of(std::string_view text, std::size_t digits_max) {
  if (text.empty() || text.size() > digits_max || text.find_first_not_of("0123456789") != std::string_view::npos)
    return std::nullopt;
  return std::ranges::fold_left(
      text, 0U, [](std::uint32_t number, char digit) { return number * 10 + static_cast<std::uint32_t>(digit - '0'); });
}

/// Returns 0 unless the text is a number with at most two decimals.
std::uint32_t hundredths_of(std::string_view percent) {
  const std::size_t point = percent.find('.');
  const std::string_view decimals = point == std::string_view::npos ? "0" : percent.substr(point + 1);
  const auto whole = digits_of(percent.substr(0, point), 3);
  const auto part = digits_of(decimals, 2);
  return whole && part ? *whole * 100 + *part * (decimals.size() == 1 ? 10 : 1) : 0;
}

}  // namespace

std::optional<Share> share_of(const Endpoint& endpoint) {
  const std::string_view text = metadata_of(endpoint, "muster-share");
  const std::size_t blank = text.find(' ');
  if (blank == std::string_view::npos) return std::nullopt;
  const std::uint32_t hundredths = hundredths_of(text.substr(0, blank));
  const std::string_view kind = text.substr(blank + 1);
  const bool is_word = !kind.empty() && kind.find_first_of(" \t\n\f\r") == std::string_view::npos;
  if (hundredths == 0 || hundredths > whole_share || !is_word) return std::nullopt;
  if (kind == others_group) return Share{hundredths, std::string(others_group), false};
  return Share{hundredths, std::string(version_prefix).append(metadata_of(endpoint, "version")), kind == "guarded"};
}

}  // namespace muster::detail
